"""Decoding and defaulting of the admission kinds."""

from typing import Any

import pytest

from scheduler.api.admission import ADMISSION_KINDS, LimitRange
from scheduler.api.decode import DecodeError, decode_as
from scheduler.api.defaults import apply_defaults
from scheduler.assembly.build import LOOKED_UP


def test_container_defaults_come_from_max_then_min() -> None:
    item = {"type": "Container", "max": {"cpu": 2}, "min": {"cpu": 0.5, "memory": "1Mi"}}
    manifest = {"apiVersion": "v1", "kind": "LimitRange", "spec": {"limits": [item, {**item, "type": "Pod"}]}}
    container, pod = decode_as(LimitRange, apply_defaults(manifest)).spec.limits
    assert (container.default, container.default_request) == ({"cpu": "2"}, {"cpu": "2", "memory": "1Mi"})
    assert (pod.default, pod.min["cpu"]) == ({}, "500m")


@pytest.mark.parametrize(
    "manifest",
    [
        {"apiVersion": "v1", "kind": "LimitRange", "spec": {"limits": [{"max": {"cpu": "lots"}}]}},
        {"apiVersion": "v1", "kind": "ResourceQuota", "spec": {"hard": {"cpu": "lots"}}},
        {"apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass", "overhead": {"podFixed": {"cpu": "lots"}}},
    ],
)
def test_invalid_quantities_are_rejected(manifest: dict[str, Any]) -> None:
    with pytest.raises(DecodeError, match=r"\.cpu: quantities must match"):
        apply_defaults(manifest)


def test_the_scheduler_does_not_watch_them() -> None:
    assert {resource.type for resource in LOOKED_UP}.isdisjoint(ADMISSION_KINDS)
