"""A few of the gang scenarios that were recorded with kube-scheduler. `make gangs` runs them all."""

from __future__ import annotations

import copy
from typing import TYPE_CHECKING

import pytest

from e2e.gangs import cluster, recordings
from e2e.gangs.scenarios import THEMES, UNREACHABLE, theme

if TYPE_CHECKING:
    from collections.abc import Iterator

    from e2e.gangs.lane import Lane

pytestmark = pytest.mark.timeout(600)

SAMPLES = (4, 8, 34)
CONTROL = 3


@pytest.fixture(scope="module")
def gang_cluster(helm: object) -> Iterator[cluster.Cluster]:
    with cluster.started() as running:
        yield running


@pytest.fixture(scope="module")
def differences(gang_cluster: cluster.Cluster) -> dict[int, list[str]]:
    """The differences of each sample, and of the control, whose gangs need only one member."""

    def replay(lane: Lane, seed: int) -> list[str]:
        steps = recordings.load(seed)
        return recordings.replay(lane, without_gangs(steps) if seed == CONTROL else steps)

    gates = {seed: theme(seed).gates for seed in (*SAMPLES, CONTROL)}
    return gang_cluster.run(cluster.BERTH, replay, gates, lanes=len(gates))


def without_gangs(steps: list[recordings.Step]) -> list[recordings.Step]:
    """Lower every minCount to 1, except one that only holds a group back."""
    steps = copy.deepcopy(steps)
    for step in steps:
        for _, _, arguments in step.writes:
            if 0 < arguments.get("count", 0) < UNREACHABLE:
                arguments["count"] = 1
    return steps


@pytest.mark.parametrize("seed", SAMPLES)
def test_berth_reaches_the_states_of_kube_scheduler(differences: dict[int, list[str]], seed: int):
    assert not differences[seed], "\n".join(differences[seed])


def test_a_partly_bound_gang_is_a_difference(differences: dict[int, list[str]]):
    assert any(" node\n    expected None\n    actual   n" in line for line in differences[CONTROL])


def test_every_theme_is_recorded_several_times():
    themes = [theme(seed) for seed in recordings.seeds()]
    assert min(map(themes.count, THEMES)) >= 4
