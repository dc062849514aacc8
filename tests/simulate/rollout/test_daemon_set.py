"""DaemonSet rollouts."""

from typing import Any

import pytest

from tests.simulate.rollout.rolling import changed, outcome, workload


@pytest.mark.parametrize(
    ("cpus", "change", "counts"),
    [
        ([1, 1, 1], {}, (0, 3, 0)),
        ([2, 1, 2], {"cpu": 2}, (1, 1, 1)),
        ([2, 1, 2], {"cpu": 2, "maxUnavailable": "34%"}, (0, 2, 1)),
        ([2, 2, 2], {"maxSurge": 1, "maxUnavailable": 0}, (0, 3, 0)),
        ([2, 1, 2], {"maxSurge": 1, "maxUnavailable": 0}, (2, 1, 1)),
        ([2, 1, 2], {"maxSurge": 2, "maxUnavailable": 0}, (1, 2, 1)),
        ([1, 0, 1], {}, (2, 0, 1)),
    ],
)
def test_final_pods(cpus: list[int], change: dict[str, Any], counts: tuple[int, int, int]) -> None:
    result = outcome(changed(workload("DaemonSet", "old"), workload("DaemonSet", "new", **change), cpus))
    assert (result.counts, bool(result.stuck)) == (counts, counts[2] > 0)
