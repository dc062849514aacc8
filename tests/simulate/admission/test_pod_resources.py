"""Defaults of pod-level resources."""

from __future__ import annotations

from tests.simulate.admission.objects import limit_range, new_pod, outcome


def test_they_include_limit_range_defaults():
    pod = outcome(new_pod(resources={"requests": {"cpu": 2}}), limit_range(default={"cpu": 1, "memory": "1Gi"}))
    assert pod.spec.resources.requests == pod.spec.resources.limits == {"cpu": "2", "memory": "1Gi"}


def test_a_limit_needs_one_on_every_container():
    pod = new_pod(limits={"cpu": 1}, resources={"requests": {"cpu": 2}}, initContainers=[{"name": "i"}])
    assert outcome(pod).spec.resources.limits == {}
