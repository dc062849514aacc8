"""Volcano's units, tolerance and treatment of missing names."""

from __future__ import annotations

from scheduler.volcano.model.resource import EMPTY, Resource

GPU = "nvidia.com/gpu"


def test_units() -> None:
    parsed = Resource.parse({"cpu": "2", "memory": "1Ki", "pods": "3", GPU: "1", "count/pods": "3", "limits.cpu": "9"})
    assert parsed == Resource({"cpu": 2000, "memory": 1024, "pods": 3, GPU: 1000})
    assert {parsed} == {Resource.from_counts({"cpu": 2000, "memory": 1024, "pods": 3, GPU: 1})}


def test_arithmetic_leaves_operands_unchanged() -> None:
    a, b = Resource({"cpu": 3}), Resource({"cpu": 1, GPU: 2})
    assert a + b == Resource.total([a, b]) == Resource({"cpu": 4, GPU: 2})
    assert a - b == Resource({"cpu": 2, GPU: -2})
    assert a.excess(b) == Resource({"cpu": 2})
    assert a.at_least(b) == Resource({"cpu": 3, GPU: 2})
    assert b.capped(a) == b
    assert b.capped(a, missing=0) == Resource({"cpu": 1, GPU: 0})
    assert a == Resource({"cpu": 3})


def test_comparisons_tolerate_less_than_a_tenth() -> None:
    assert Resource({"cpu": 0.09}).fits(EMPTY)
    assert Resource({"cpu": 0.1, GPU: 1}).exceeding(EMPTY) == ["cpu", GPU]


def test_pods_count_for_shares_but_not_as_a_request() -> None:
    pod = Resource({"pods": 1})
    assert pod.is_empty()
    assert (pod.requested(), pod.names()) == ([], ["pods"])
    assert pod.share_of(Resource({"cpu": 1, "pods": 4})) == 0.25


def test_huge_amounts_saturate() -> None:
    parsed = Resource.parse({"cpu": "1e16", "memory": "1e16", "pods": "-1e400", GPU: "1e400"})
    assert parsed == Resource({"cpu": 2**63, "memory": 1e16, "pods": -(2**63), GPU: 2**63})
