"""Deployment rollouts."""

from typing import Any

import pytest

from tests.simulate.rollout.rolling import changed, outcome, workload


@pytest.mark.parametrize(
    ("cpu", "change", "counts"),
    [
        (4, {}, (0, 3, 0)),
        (3, {}, (3, 0, 1)),
        (3, {"maxSurge": "100%"}, (3, 0, 3)),
        (3, {"maxUnavailable": 1}, (0, 3, 0)),
        (3, {"maxSurge": 0, "maxUnavailable": "1%"}, (0, 3, 0)),
        (3, {"type": "Recreate"}, (0, 3, 0)),
        (3, {"type": "Recreate", "cpu": 2}, (0, 1, 2)),
        (5, {"cpu": 2}, (2, 1, 1)),
        (3, {"replicas": 2}, (0, 2, 0)),
        (3, {"replicas": 0}, (0, 0, 0)),
        (4, {"replicas": 4, "maxUnavailable": 0}, (4, 0, 1)),
        (50, {"replicas": 49, "maxSurge": 1, "maxUnavailable": 0}, (0, 49, 0)),
    ],
)
def test_final_pods(cpu: int, change: dict[str, Any], counts: tuple[int, int, int]) -> None:
    result = outcome(changed(workload("Deployment", "old"), workload("Deployment", "new", **change), [cpu]))
    assert (result.counts, bool(result.stuck)) == (counts, counts[2] > 0)


def test_pending_old_pods_are_replaced_and_leave_no_decision() -> None:
    result = outcome(changed(workload("Deployment", "old", 9), workload("Deployment", "new"), [3]))
    assert result.counts == (0, 3, 0)
    assert [decision.node for decision in result.decisions] == ["n0"] * 3


@pytest.mark.parametrize(("unavailable", "counts"), [(0, (3, 0, 1)), (1, (0, 3, 0))])
def test_anti_affinity_needs_an_unavailable_pod(unavailable: int, counts: tuple[int, int, int]) -> None:
    term = {"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "web"}}}
    pod = {"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}}
    old, new = (workload("Deployment", image, pod=pod, maxUnavailable=unavailable) for image in ("old", "new"))
    assert outcome(changed(old, new, [9, 9, 9])).counts == counts
