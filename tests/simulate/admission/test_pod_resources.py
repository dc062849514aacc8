"""Defaults of pod-level resources."""

from __future__ import annotations

from tests.simulate.admission.objects import limit_range, new_pod, outcome


def test_pod_level_resources_include_limit_range_defaults():
    pod = outcome(new_pod(resources={"requests": {"cpu": 2}}), limit_range(default={"cpu": 1, "memory": "1Gi"}))
    assert pod.spec.resources.requests == pod.spec.resources.limits == {"cpu": "2", "memory": "1Gi"}


def test_pod_level_limit_is_defaulted_only_if_every_container_has_one():
    pod = new_pod(limits={"cpu": 1}, resources={"requests": {"cpu": 2}}, initContainers=[{"name": "i"}])
    assert outcome(pod).spec.resources.limits == {}
