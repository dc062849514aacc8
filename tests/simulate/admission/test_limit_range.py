"""LimitRange defaults and bounds."""

from __future__ import annotations

import pytest

from tests.simulate.admission.objects import applied, limit_range, new_claim, new_pod, outcome


def test_defaults_fill_only_what_is_missing():
    spec = outcome(new_pod(limits={"cpu": 3}, initContainers=[{"name": "i"}]), limit_range(default={"cpu": 1})).spec
    assert [each.resources.requests["cpu"] for each in spec.containers + spec.init_containers] == ["3", "1"]


def test_other_namespaces_are_unaffected():
    assert (
        outcome(new_pod(meta={"namespace": "b"}), limit_range(max={"cpu": 1})).spec.containers
        == new_pod().spec.containers
    )


@pytest.mark.parametrize(
    ("item", "bounds", "message"),
    [
        (new_pod(requests={"cpu": 1}), {"min": {"cpu": 2}}, "minimum cpu usage per Container is 2, but request is 1"),
        (new_pod(limits={"cpu": 3}), {"max": {"cpu": 2}}, "maximum cpu usage per Container is 2, but limit is 3"),
        (new_pod(), {"type": "Pod", "max": {"cpu": 2}}, "per Pod is 2.  No limit is specified"),
        (new_pod("p", {"cpu": 1}, {"cpu": 3}), {"maxLimitRequestRatio": {"cpu": 2}}, "ratio is 3.000000"),
        (new_pod(requests={"cpu": 3}), {"default": {"cpu": 2}}, "less than or equal to cpu limit of 2"),
        (new_claim(), {"type": "PersistentVolumeClaim", "max": {"storage": "1Gi"}}, "is 1Gi, but request is 2Gi"),
    ],
)
def test_violations(item, bounds, message):
    assert outcome(item, limit_range(**bounds)).message.endswith(message)


def test_bounds_are_inclusive():
    assert applied(new_pod(), limit_range(min={"cpu": 1}, max={"cpu": 1}, maxLimitRequestRatio={"cpu": 1})).pods
