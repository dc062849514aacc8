"""Tests for the detection of misspelt, misplaced and unrendered fields."""

from __future__ import annotations

from typing import Any

import pytest
from kubernetes_asyncio.client import models

from scheduler.api.resources import RESOURCES
from scheduler.simulate.inputs.field_checks import WorkloadFields, field_problems
from scheduler.simulate.workloads import API_VERSIONS

TYPES = {resource.kind: resource.type for resource in RESOURCES} | dict.fromkeys(API_VERSIONS, WorkloadFields)


def complete(type_name: str) -> Any:
    """Return a value with every field of the API's OpenAPI schema."""
    if type_name.lower().startswith("list["):
        return [complete(type_name[5:-1])]
    model = getattr(models, type_name, None)
    return model and {model.attribute_map[name]: complete(each) for name, each in model.openapi_types.items()}


@pytest.mark.parametrize("kind", TYPES)
def test_no_valid_field_is_reported(kind: str) -> None:
    value = complete(f"V1{kind}") or complete(f"ResourceV1{kind}") or complete(f"V1alpha3{kind}")
    assert field_problems(TYPES[kind], value | {"kind": kind}) == []


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        ({"replica": 3}, 'spec.replica is ignored; did you mean "replicas"?'),
        ({"nodeSelector": {}}, "spec.nodeSelector is ignored; it does not belong at this level"),
        ({"template": {"spec": {"nodeselector": {}}}}, 'did you mean "nodeSelector"?'),
        ({"template": {"spec": {"containers": [{"resources": {"request": {}}}]}}}, "containers[0].resources.request "),
        ({"template": {"spec": {"containers": [{"resources": {"cpu": 1}}]}}}, "resources.cpu is ignored"),
        ({"jobTemplate": {"spec": {"paralelism": 2}}}, 'did you mean "parallelism"?'),
        ({"template": {"spec": {"nodeSelector": {"zone": "${ZONE}"}}}}, "[zone] looks like an unrendered template"),
    ],
)
def test_suspect_field_is_reported(spec: dict[str, Any], expected: str) -> None:
    (problem,) = field_problems(WorkloadFields, {"spec": spec})
    assert expected in problem


def test_placeholders_in_free_text_are_allowed() -> None:
    template = {"metadata": {"annotations": {"a": "{{ x }}"}}, "spec": {"containers": [{"args": ["$(HOME)"]}]}}
    assert field_problems(WorkloadFields, {"spec": {"template": template}}) == []
