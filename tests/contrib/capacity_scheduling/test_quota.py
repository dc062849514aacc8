"""Comparisons with a quota's limits."""

import pytest

from scheduler.contrib.capacity_scheduling.quota import ELASTIC_QUOTAS, Quota, above
from tests.contrib.capacity_scheduling.quotas import quota

GPU, DISK = "example.com/gpu", "ephemeral-storage"


@pytest.mark.parametrize(
    ("maximum", "used", "wanted", "exceeded"),
    [
        (None, {"cpu": 2**70}, {"cpu": 1, GPU: 1}, []),
        ({"cpu": "3"}, {"cpu": 2000}, {"cpu": 1000}, []),
        ({"cpu": "3"}, {"cpu": 2000}, {"cpu": 1001}, ["cpu"]),
        ({"cpu": "3"}, {"cpu": 4000}, {}, ["cpu"]),
        ({"cpu": "3"}, {}, {"memory": 1, DISK: 1, GPU: 9}, ["memory", DISK]),
        ({}, {}, {"cpu": 1}, ["cpu"]),
        ({GPU: 2}, {GPU: 2}, {GPU: 1}, [GPU]),
        ({GPU: 2, "cpu": 1, "pods": 0}, {GPU: 3}, {"cpu": 1}, []),
    ],
)
def test_maximum(maximum, used, wanted, exceeded):
    limits = Quota(ELASTIC_QUOTAS.read(quota("a", None, maximum)))
    assert [one.resource for one in limits.above_max(used, wanted)] == exceeded


def test_a_resource_without_a_minimum_is_not_guaranteed():
    assert above({"cpu": 5}, {"cpu": 4}, {"cpu": 1, GPU: 1}) == [(GPU, 0, 1, 0)]


def test_an_extended_resource_that_is_not_wanted_counts_only_on_request():
    assert above({}, {GPU: 1}, {}) == []
    assert above({}, {GPU: 1}, {}, every_used=True) == [(GPU, 1, 0, 0)]
