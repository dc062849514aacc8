"""Applying a manifest over a stored workload."""

from __future__ import annotations

import json
from typing import Any

import pytest

from scheduler.simulate.controllers.apply import apply_workload
from tests.simulate.controllers.workloads import (
    CREATED,
    applied,
    findings,
    images,
    running,
    template,
    workload,
)


def last_applied(**spec: Any) -> dict[str, Any]:
    text = json.dumps({"spec": {"template": template(), **spec}})
    return {"creationTimestamp": CREATED, "annotations": {"kubectl.kubernetes.io/last-applied-configuration": text}}


@pytest.mark.parametrize(("spec", "replicas"), [({}, 7), ({"replicas": 3}, 1)])
def test_omitted_replicas_stay_unless_they_were_applied(spec: dict[str, int], replicas: int) -> None:
    old = workload("Deployment", last_applied(**spec), replicas=7)
    assert apply_workload(old, workload("Deployment")).replicas == replicas


@pytest.mark.parametrize(("live", "changed"), [(template(subdomain="added"), False), (template("app:2"), True)])
def test_added_fields_stay_and_overwritten_ones_are_reverted(live: dict[str, Any], changed: bool) -> None:
    old = workload("Deployment", last_applied(), template=live)
    assert apply_workload(old, workload("Deployment")).changed == changed


def test_an_earlier_restart_is_no_change() -> None:
    live = template()
    live["metadata"]["annotations"] = {"kubectl.kubernetes.io/restartedAt": CREATED}
    assert not apply_workload(workload("Deployment", template=live), workload("Deployment")).changed


@pytest.mark.parametrize(
    ("kind", "spec"),
    [
        ("Job", {"template": template("app:2")}),
        ("Deployment", {"selector": {"matchLabels": {"a": "b"}}}),
        ("StatefulSet", {"podManagementPolicy": "Parallel"}),
    ],
)
def test_a_change_to_an_immutable_field_is_reported(kind: str, spec: dict[str, Any]) -> None:
    result = applied(running(workload(kind)), workload(kind, replicas=2, **spec))
    assert (images(result), findings(result)) == (["app:1"], [("NotCreated", 0)])
