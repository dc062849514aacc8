"""The search for the shortest prefix of bundles."""

import pytest

from scheduler.volcano.actions.stride import PATIENCE, Stride


def search(count, needed, cost):
    """Return the prefix that was found, or None, and the number of attempts."""
    stride, taken, attempts = Stride(count), 0, 0
    for attempts, span in enumerate(stride, 1):
        assert span.start == taken
        if span.stop < needed:
            taken = span.stop
            stride.advance(cost)
        elif stride.is_final():
            return span.stop, attempts
    return None, attempts


@pytest.mark.parametrize("cost", [1, 50, 2 * PATIENCE])
def test_the_shortest_prefix_is_found_whatever_attempts_cost(cost):
    assert [search(70, needed, cost)[0] for needed in range(72)] == [*range(71), None]


def test_cheap_attempts_take_one_bundle_at_a_time():
    assert search(5000, 4000, 1) == (4000, 4001)


@pytest.mark.parametrize("needed", [1, 4097, 8000, 9000])
def test_expensive_attempts_are_logarithmic_in_number(needed):
    assert search(8000, needed, 2 * PATIENCE)[1] <= 2 * (8000).bit_length() + 1


def test_a_prefix_that_fails_when_it_is_tried_again_does_not_end_the_search():
    stride, stops = Stride(20), []
    for span in stride:
        stops.append(span.stop)
        if stops != [0, 1, 3] or stride.is_final():
            stride.advance(2 * PATIENCE)
    assert stops == [0, 1, 3, 2, 3, 5, 9, 17, 20]
