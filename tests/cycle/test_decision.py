"""The result of a decision."""

import numpy as np
import pytest

from scheduler.cycle.decision import Decision
from scheduler.framework.cycle import Cycle
from tests.builders import info, node, pod, state


@pytest.fixture
def decision():
    cluster = state([node(name) for name in "abcde"])
    decision = Decision(Cycle(info(pod("p"), cluster), cluster, "p"), start=4, percentage=None)
    decision.feasible = np.array([4, 0, 2])
    decision.rejections.evaluated[decision.feasible] = True
    decision.take_scores(np.array([7, 3, 7]))
    return decision


def test_all_nodes_with_the_highest_total_are_selected(decision):
    assert decision.best.tolist() == [4, 2]


@pytest.mark.parametrize(("extra", "next_start"), [(0, 2), (1, 3)])
def test_the_next_search_starts_after_the_evaluated_nodes_and_wraps_around(decision, extra, next_start):
    decision.end_search(extra)
    assert (decision.evaluated, decision.next_start) == (3, next_start)


def test_reset_discards_partial_results(decision):
    decision.cycle.data["Plugin"] = 1
    decision.reset()
    assert (decision.cycle.data, decision.feasible.tolist(), decision.totals) == ({}, [], None)
    assert not decision.rejections.evaluated.any()
