"""Which rollouts run, and how they are reported."""

from typing import Any

import pytest

from scheduler.api.decode import decode_as
from scheduler.api.objects import PodDisruptionBudget
from scheduler.simulate.findings import FindingKind
from scheduler.simulate.whatif.nodes import Drain
from tests.simulate.rollout.rolling import changed, outcome, workload

OLD = workload("Deployment", "old")


@pytest.mark.parametrize(
    ("kind", "image", "change"),
    [
        ("Deployment", "old", {}),
        ("StatefulSet", "old", {}),
        ("DaemonSet", "old", {}),
        ("Deployment", "new", {"paused": True}),
        ("StatefulSet", "new", {"type": "OnDelete"}),
        ("DaemonSet", "new", {"type": "OnDelete"}),
    ],
)
def test_no_pod_is_replaced(kind: str, image: str, change: dict[str, Any]) -> None:
    result = outcome(changed(workload(kind, "old"), workload(kind, image, **change), [9] * 3))
    assert (result.counts, result.decisions, result.findings) == ((3, 0, 0), [], [])


def test_stuck_rollout_names_its_limits_and_cause() -> None:
    stuck = outcome(changed(OLD, workload("Deployment", "new"), [3])).stuck
    assert "default/web: the rollout stops with 0 of 3 pods done, 3 old left (maxSurge 1, maxUnavailable 0)" in stuck
    assert "Insufficient cpu" in stuck


def test_world_can_be_simulated_twice() -> None:
    world = changed(OLD, workload("Deployment", "new"), [4, 4])
    before, first = world.objects(), outcome(world)
    assert [finding.kind for finding in first.findings] == [FindingKind.NOTE]
    assert (outcome(world).decisions, world.objects()) == (first.decisions, before)


@pytest.mark.parametrize("pod", [{"schedulerName": "other"}, {"schedulingGates": [{"name": "wait"}]}])
def test_rollout_that_depends_on_another_component_is_not_simulated(pod: dict[str, Any]) -> None:
    config = {"profiles": [{"schedulerName": "default-scheduler"}]}
    result = outcome(changed(OLD, workload("Deployment", "new", pod=pod), [9]), takes_all=False, config=config)
    assert [finding.kind for finding in result.findings] == [FindingKind.NOT_SIMULATED]


@pytest.mark.parametrize("image", ["old", "new"])
@pytest.mark.parametrize("unavailable", [0, 1])
def test_drain_is_checked_with_and_without_a_rollout(image: str, unavailable: int) -> None:
    spec = {"selector": {}, "maxUnavailable": unavailable}
    budget = decode_as(PodDisruptionBudget, {"metadata": {"name": "web"}, "spec": spec})
    world = changed(OLD, workload("Deployment", image), [9, 9], budget)
    Drain("n0").apply(world)
    failures = [finding.kind for finding in outcome(world).findings if finding.is_failure]
    assert failures == ([] if unavailable else [FindingKind.BLOCKED_DRAIN])
