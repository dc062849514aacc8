"""Devices are freed and prepared while pods are scheduled."""

from __future__ import annotations

from tests.simulate.devices.gpus import BASE, Result, gpu_node, manifest, pod, running


def test_a_preempted_pod_frees_its_device() -> None:
    urgent = pod("urgent", cpu=8, priority=9, resourceClaims=[])
    result = Result([*BASE, *gpu_node("a"), *running("old", "a"), urgent, pod("p", cpu=0)])
    assert result.decisions["urgent"]["victims"] == ["default/old"]
    assert result.nodes == {"urgent": "a", "p": "a"}


def test_binding_conditions_are_assumed_to_be_met() -> None:
    conditions = {"bindingConditions": ["example.com/attached"], "bindingFailureConditions": ["example.com/failed"]}
    result = Result([*BASE, *gpu_node("a", **conditions), pod("p")])
    assert result.nodes == {"p": "a"}
    assert result.findings == [
        "Note driver gpu.example.com: its binding conditions (example.com/attached) are assumed to be met at once"
    ]


def test_a_preempted_pod_releases_the_quota_on_claims() -> None:
    quota = manifest("ResourceQuota", "q", {"hard": {"count/resourceclaims.resource.k8s.io": "1"}}, "v1")
    urgent = pod("urgent", cpu=8, priority=9, resourceClaims=[])
    objects = [*BASE, *gpu_node("a"), quota, *running("old", "a"), pod("p", cpu=0)]
    assert Result(objects).nodes == {"p": None}
    assert Result([*objects, urgent]).nodes == {"urgent": "a", "p": "a"}
