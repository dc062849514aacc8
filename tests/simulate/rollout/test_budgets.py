"""Disruption budgets that block a drain."""

from typing import Any

import pytest

from scheduler.api.decode import decode_as
from scheduler.api.objects import PodDisruptionBudget
from scheduler.simulate.findings import FindingKind
from scheduler.simulate.rollout.budgets import blocked_drains
from scheduler.simulate.world import World
from tests.builders import pod


def budget(name: str = "web", **spec: Any) -> PodDisruptionBudget:
    spec = {"selector": {"matchLabels": {"app": "web"}}, **spec}
    return decode_as(PodDisruptionBudget, {"metadata": {"name": name}, "spec": spec})


def blocked(*budgets: PodDisruptionBudget, replaced: int = 2, owner: str = "ReplicaSet", ready: str = "True") -> int:
    """Return the blocked evictions when two of three pods are drained and `replaced` of them find a node."""
    pods = [pod(f"web-{i}").label(app="web") for i in range(3)]
    pods = [each.owned_by(owner, "web") for each in pods] if owner else pods
    world = World(budgets)
    world.evicted = [each.on("a").set("status.phase", "Running").condition("Ready", ready).build() for each in pods[1:]]
    final = [(each.on("b") if i <= replaced else each).build() for i, each in enumerate(pods)]
    return sum(each.pods for each in blocked_drains(world, final) if each.kind is FindingKind.BLOCKED_DRAIN)


@pytest.mark.parametrize(
    ("spec", "situation", "count"),
    [
        ({"maxUnavailable": 1}, {}, 0),
        ({"maxUnavailable": "1%"}, {}, 0),
        ({"maxUnavailable": 0}, {}, 2),
        ({"minAvailable": 3}, {}, 2),
        ({"minAvailable": "67%"}, {}, 2),
        ({"minAvailable": "66%"}, {}, 0),
        ({"maxUnavailable": 1}, {"replaced": 1}, 0),
        ({"maxUnavailable": 1}, {"replaced": 0}, 1),
        ({"minAvailable": 2}, {"owner": ""}, 1),
        ({"maxUnavailable": 2}, {"owner": ""}, 2),
        ({"maxUnavailable": 2}, {"owner": "Job"}, 2),
        ({"minAvailable": 1}, {"ready": "False"}, 0),
        ({"minAvailable": 2}, {"ready": "False"}, 2),
        ({"minAvailable": 2, "unhealthyPodEvictionPolicy": "AlwaysAllow"}, {"ready": "False"}, 0),
        ({"maxUnavailable": 0, "selector": {}}, {}, 2),
        ({"maxUnavailable": 0, "selector": None}, {}, 0),
        ({}, {}, 2),
    ],
)
def test_blocked_evictions(spec: dict[str, Any], situation: dict[str, Any], count: int) -> None:
    assert blocked(budget(**spec), **situation) == count


def test_pods_with_two_budgets_cannot_be_evicted() -> None:
    assert blocked(budget("a", minAvailable=0), budget("b", minAvailable=0)) == 4


def test_invalid_budget_is_reported() -> None:
    world = World([budget(minAvailable="half")])
    world.evicted = [pod("web").label(app="web").on("a").set("status.phase", "Running").build()]
    assert [each.kind for each in blocked_drains(world, [])] == [FindingKind.NOT_SIMULATED]
