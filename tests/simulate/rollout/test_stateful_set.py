"""StatefulSet rollouts."""

from typing import Any

import pytest

from tests.simulate.rollout.rolling import changed, outcome, workload


@pytest.mark.parametrize(
    ("policy", "change", "updated", "stuck"),
    [
        ("OrderedReady", {}, "210", False),
        ("OrderedReady", {"partition": 1}, "21", False),
        ("OrderedReady", {"partition": 5}, "", False),
        ("OrderedReady", {"maxUnavailable": 2}, "120", False),
        ("OrderedReady", {"cpu": 2}, "21", True),
        ("OrderedReady", {"cpu": 9, "maxUnavailable": 2}, "1", True),
        ("OrderedReady", {"replicas": 4}, "3210", False),
        ("OrderedReady", {"replicas": 6}, "34", True),
        ("Parallel", {"cpu": 9, "maxUnavailable": 2}, "12", True),
    ],
)
def test_order_of_new_pods(policy: str, change: dict[str, Any], updated: str, stuck: bool) -> None:
    old = workload("StatefulSet", "old", podManagementPolicy=policy)
    result = outcome(changed(old, workload("StatefulSet", "new", podManagementPolicy=policy, **change), [4]))
    assert ("".join(decision.pod[-1] for decision in result.decisions), bool(result.stuck)) == (updated, stuck)


@pytest.mark.parametrize(("policy", "counts"), [("OrderedReady", (3, 0, 0)), ("Parallel", (0, 3, 0))])
def test_only_parallel_replaces_pending_pods(policy: str, counts: tuple[int, int, int]) -> None:
    old = workload("StatefulSet", "old", 9, podManagementPolicy=policy)
    assert outcome(changed(old, workload("StatefulSet", "new", podManagementPolicy=policy), [4])).counts == counts


@pytest.mark.parametrize(("strategy", "counts"), [("RollingUpdate", (2, 0, 1)), ("Recreate", (0, 0, 1))])
def test_recreate_leaves_no_old_pod_when_the_new_ones_do_not_fit(strategy: str, counts: tuple[int, int, int]) -> None:
    old, new = workload("StatefulSet", "old"), workload("StatefulSet", "new", 9, type=strategy)
    assert outcome(changed(old, new, [4])).counts == counts


def test_recreate_starts_the_new_pods_in_order() -> None:
    result = outcome(changed(workload("StatefulSet", "old"), workload("StatefulSet", "new", type="Recreate"), [4]))
    assert ("".join(decision.pod[-1] for decision in result.decisions), bool(result.stuck)) == ("012", False)
