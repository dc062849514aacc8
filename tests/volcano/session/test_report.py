"""Conditions and messages after a session."""

from typing import Any

import pytest

from tests.volcano.engine_harness import Bench, member, names


def test_a_gang_that_does_not_fit_gets_volcanos_message() -> None:
    bench = Bench(1)
    bench.group("a", 2, member("a-w-0"), member("a-w-1"))
    job = bench.run().jobs["default/a"]
    assert job.condition is not None
    assert job.condition.message == (
        "1/2 tasks in gang unschedulable: pod group is not ready, 2 Pending, 2 minAvailable; Pending: 1 Schedulable, "
        "1 Unschedulable. Origin reason is a-w-1: 0/1 nodes are unavailable: 1 Insufficient cpu."
    )
    assert [task.node for task in job.waiting] == ["n0", ""]


@pytest.mark.parametrize(
    "spec",
    [
        {"networkTopology": {"mode": "x"}},
        {"subGroupPolicy": [{"subGroupSize": "2"}]},
        {"minResources": {"cpu": "-1"}},
        {"minTaskMember": {"w": -1}},
    ],
)
def test_an_invalid_group_is_held_with_the_field_name(spec: dict[str, Any]) -> None:
    bench = Bench(2)
    bench.group("a", 1, member("a0"), **spec)
    bench.group("b", 1, member("b0"))
    result = bench.run()
    assert (names(result.binds), result.jobs["default/a"].phase) == (["b0"], "Pending")
    assert next(iter(spec)) in result.jobs["default/a"].waiting[0].message


@pytest.mark.parametrize("name", ["cpu", "memory", "nvidia.com/gpu"])
@pytest.mark.parametrize("amount", ["1e400", "-1e400", "1e19", "8Ei", str(2**64 + 1)])
def test_min_resources_that_overflow_are_invalid(name: str, amount: str) -> None:
    bench = Bench(2)
    bench.group("a", 1, member("a0"), minResources={name: amount})
    result = bench.run()
    assert (result.binds, result.jobs["default/a"].phase) == ({}, "Pending")
    assert "spec.minResources" in result.jobs["default/a"].waiting[0].message
