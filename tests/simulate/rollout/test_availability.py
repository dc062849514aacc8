"""Availability and percentages."""

import pytest

from scheduler.simulate.rollout.availability import PodSet, scaled
from tests.builders import pod


def test_only_bound_pods_that_are_not_unready_are_available() -> None:
    pods = PodSet(each.build() for each in (pod("a"), pod("b").on("n"), pod("c").on("n").condition("Ready", "False")))
    assert (pods.available, list(pods.unavailable)) == (1, ["a", "c"])
    pods.put(pod("a").on("n").build())
    pods.discard("c")
    assert (pods.available, len(pods)) == (2, 2)


def test_percentages_are_rounded_as_requested() -> None:
    assert [scaled("25%", 10), scaled("25%", 10, round_up=False), scaled("50%", 10), scaled(7, 1)] == [3, 2, 5, 7]


@pytest.mark.parametrize("limit", [-1, "1", "%", "-5%", "half"])
def test_invalid_limit_is_rejected(limit: int | str) -> None:
    with pytest.raises(ValueError, match="percentage"):
        scaled(limit, 10)
