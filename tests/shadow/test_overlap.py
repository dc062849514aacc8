"""Which binds may be reordered."""

from __future__ import annotations

import math

import pytest

from scheduler.cache.state import ClusterState
from scheduler.shadow.overlap import HISTORY, Attempt, Overlap
from tests.builders import pod


def attempt(arrived, ended=math.inf, *, priority=0, scheduler="other", in_order=True, until=0.0) -> Attempt:
    info = ClusterState().info(pod(f"p{arrived}").scheduler(scheduler).set("spec.priority", priority).build())
    return Attempt(pod=info, arrived=arrived, queued=arrived, ended=ended, since=0.0, until=until, in_order=in_order)


def groups(overlap: Overlap) -> list[str]:
    return [name for name in ("overtaking", "earlier", "delayed", "later", "unrelated") if getattr(overlap, name)]


@pytest.mark.parametrize(
    ("other", "expected"),
    [
        pytest.param(attempt(1, 9, in_order=False), [], id="bound before the pod arrived"),
        pytest.param(attempt(1, 15), [], id="ahead in the queue"),
        pytest.param(attempt(11, 15), ["overtaking"], id="behind in the queue"),
        pytest.param(attempt(11, 15, priority=1), ["earlier"], id="later with a higher priority"),
        pytest.param(attempt(1, 15, priority=-1), ["earlier"], id="earlier with a lower priority"),
        pytest.param(attempt(1, 15, scheduler="second"), ["earlier"], id="another queue"),
        pytest.param(attempt(1, 15, in_order=False), ["earlier"], id="retried"),
        pytest.param(attempt(1, 15, in_order=False, until=-6), [], id="retried long before"),
    ],
)
def test_classifies_an_earlier_bind(other, expected):
    assert groups(Overlap(attempt(10, 20), [other], [])) == expected


@pytest.mark.parametrize(
    ("other", "expected"),
    [
        pytest.param(attempt(1, 25), "delayed", id="ahead in the queue"),
        pytest.param(attempt(11, 25), "unrelated", id="behind in the queue"),
        pytest.param(attempt(11, 25, priority=1), "later", id="later with a higher priority"),
        pytest.param(attempt(21, 25, priority=1), "unrelated", id="arrived after the bind"),
        pytest.param(attempt(1, 25, in_order=False, until=6), "unrelated", id="retried long after"),
        pytest.param(None, "unrelated", id="a third scheduler"),
    ],
)
def test_classifies_a_later_bind(other, expected):
    overlap = Overlap(attempt(10, 20), [], [])
    overlap.add_bind("uid", other)
    assert groups(overlap) == [expected]


def test_only_the_nearest_eight_binds_of_unknown_order_overlap():
    bound = [attempt(number, 90 - number, in_order=False) for number in range(20)]
    assert Overlap(attempt(30, 99), bound, []).earlier == [other.pod.uid for other in bound[:8]]


def test_only_pods_ahead_in_the_queue_are_awaited():
    ahead = attempt(2)
    overlap = Overlap(attempt(10, 20), [], [attempt(1, in_order=False), ahead, attempt(11)])
    assert not overlap.is_complete()
    ahead.ended = 21
    assert overlap.is_complete()


def test_the_number_of_later_binds_is_bounded():
    overlap = Overlap(attempt(10, 20), [], [attempt(1)])
    for number in range(HISTORY):
        assert not overlap.has_expired(0.0)
        overlap.add_bind(str(number), None)
    assert overlap.has_expired(0.0)
