"""Searches are debounced, and leave time for ordinary pods."""

import pytest

from scheduler.cycle.group.trigger import Trigger
from tests.cycle.rig import Clock


def searched_for(seconds, *, progress=True):
    clock = Clock(seconds)
    trigger = Trigger(clock)
    trigger.searched("old")
    trigger.rest(0, progress=progress)
    return trigger, clock


@pytest.mark.parametrize(
    ("seconds", "urgent", "rest"), [(0, False, 0.2), (0.1, False, 0.4), (30, False, 30), (30, True, 29.8)]
)
def test_the_rest_grows_with_the_search(seconds, urgent, rest):
    trigger, clock = searched_for(seconds)
    clock.advance(rest - 0.01)
    assert not trigger.is_due(lambda: "new", urgent=urgent)
    clock.advance(0.02)
    assert trigger.is_due(lambda: "new", urgent=urgent)
    assert not trigger.is_due(lambda: "old", urgent=urgent)


def test_the_budget_grows_until_a_search_makes_progress():
    assert [searched_for(3, progress=progress)[0].budget for progress in (True, False)] == [2, 6]


def test_a_burst_is_handled_in_batches_of_up_to_a_second():
    trigger, clock = searched_for(0)
    for _ in range(10):
        trigger.rest(clock(), progress=True)
    clock.advance(0.9)
    assert not trigger.is_due(lambda: "new")
    clock.advance(0.2)
    assert trigger.is_due(lambda: "new")
    trigger.rest(clock(), progress=False)
    clock.advance(0.3)
    assert trigger.is_due(lambda: "new")
