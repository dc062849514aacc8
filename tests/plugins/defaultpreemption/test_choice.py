"""Ranking candidates by what they cost."""

from __future__ import annotations

import pytest

from scheduler.framework.interface import Eviction
from scheduler.plugins.defaultpreemption.choice import best
from tests.builders import info
from tests.plugins.defaultpreemption.attempts import NOW, there


def candidate(node, *victims, violations=0):
    """A candidate by (priority, second of its start) of its victims."""
    pods = [info(there(f"{node}-{i}", node, priority=p, started=s)) for i, (p, s) in enumerate(victims)]
    return Eviction(node, tuple(pods), violations)


def names(evictions):
    return [eviction.node for eviction in evictions]


@pytest.mark.parametrize(
    ("better", "worse"),
    [
        (candidate("a", (900, 0)), candidate("b", (1, 0), violations=1)),
        (candidate("a", (5, 0), (5, 0), (5, 0)), candidate("b", (6, 0))),
        (candidate("a", (5, 0), (1, 0)), candidate("b", (5, 0), (2, 0))),
        (candidate("a", (5, 0)), candidate("b", (5, 0), (-(2**31), 0))),
        (candidate("a", (5, 20)), candidate("b", (5, 10))),
        (candidate("a", (5, 20), (1, 0)), candidate("b", (5, 10), (1, 90))),
        (candidate("a", (5, None)), candidate("b", (5, 10))),
        (candidate("a", (5, 3), (5, 4)), candidate("b", (5, 1), (5, 9))),
        (candidate("a", (1, 0), (9, 0)), candidate("b", (5, 0), (5, 0))),
    ],
    ids=[
        "fewer broken budgets",
        "lower highest priority",
        "smaller sum of priorities",
        "fewer victims",
        "younger",
        "only the most important ones' age counts",
        "not started",
        "the oldest of the most important ones",
        "the first one's priority, in whatever order an extender named them",
    ],
)
def test_a_candidate_is_better_by(better, worse):
    assert names(best([worse, better], NOW + 60)) == ["a"]


def test_more_pods_of_negative_priority_are_not_cheaper():
    assert names(best([candidate("many", (-5, 0), (-5, 0)), candidate("one", (-5, 0))], NOW)) == ["one"]


def test_what_cannot_be_told_apart_ties():
    assert names(best([candidate("a", (5, 1)), candidate("b", (5, 1)), candidate("c", (5, 0))], NOW)) == ["a", "b"]
