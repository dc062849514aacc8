"""Score totals and node selection."""

from random import Random

import numpy as np

from scheduler.volcano.nodes.ranking import Ranking

RANKING = Ranking(np.array([2, 5, 7]), {"nodeorder": np.array([462, 425, 475]), "binpack": np.array([12.5, 50, 0])})


def test_totals_are_not_rounded() -> None:
    assert RANKING.totals.tolist() == [474.5, 475, 475]
    assert RANKING.ordered().tolist() == [5, 7, 2]


def test_ties_are_broken_at_random() -> None:
    assert {RANKING.best(Random(seed)) for seed in range(20)} == {5, 7}


def test_top_starts_with_the_chosen_row() -> None:
    assert RANKING.top(7, 2) == [(7, {"nodeorder": 475, "binpack": 0}), (5, {"nodeorder": 425, "binpack": 50})]
    assert [row for row, _ in RANKING.top(5, 10)] == [5, 7, 2]
