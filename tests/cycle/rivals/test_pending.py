"""Which pending pods of other schedulers may be bound at any moment."""

import pytest

from scheduler.cache.state import ClusterState
from scheduler.cycle.rivals.pending import LINGER, REACTION, PendingRivals
from tests.builders import pod
from tests.cycle.rig import Clock
from tests.cycle.rivals.rig import TIMEOUT, unschedulable

PINNED = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["m"]}]}


def theirs(name, scheduler="default-scheduler"):
    return pod(name).uid(name).scheduler(scheduler)


class Tracked(PendingRivals):
    def __init__(self, linger=0):
        self.clock, self.state = Clock(), ClusterState()
        super().__init__(TIMEOUT, self.clock, linger)

    def put(self, *builders, **options):
        for info in (self.state.info(builder.build()) for builder in builders):
            self.bound(info) if info.node_name else self.set(info, **options)

    def count(self, node="n", waited=0.0):
        return sum(rivals.count for rivals in self.candidates(node, waited))


@pytest.fixture
def rivals():
    return Tracked()


@pytest.mark.parametrize(
    "later", [theirs("a").on("n"), unschedulable(theirs("a")), theirs("a").terminating()], ids=["bound", "no", "gone"]
)
def test_a_pod_is_fresh_until_it_settles(rivals, later):
    rivals.put(theirs("a"), theirs("a").label(x="y"))
    assert (rivals.count(), rivals.idle) == (1, False)
    rivals.put(later)
    assert (rivals.count(), rivals.idle) == (0, True)


def test_a_gated_pod_is_fresh_once_its_gates_are_removed(rivals):
    released = theirs("a").condition("PodScheduled", "False", "SchedulingGated")
    rivals.put(released.gate("example.com/wait"))
    assert rivals.count() == 0
    rivals.clock.advance(60)
    rivals.put(released)
    assert rivals.count() == 1


def test_a_pod_that_was_old_at_the_start_is_ignored(rivals):
    rivals.put(theirs("a"), age=TIMEOUT)
    rivals.put(theirs("a"))
    assert rivals.count() == 0


def test_a_pinned_pod_is_a_candidate_only_for_its_node(rivals):
    rivals.put(theirs("a").owned_by("DaemonSet", "agent").requires_node(PINNED))
    assert (rivals.count("n"), rivals.count("m")) == (0, 1)


def test_a_namespace_whose_pods_never_settle_is_ignored_until_one_does(rivals):
    rivals.put(theirs("a"))
    rivals.clock.advance(TIMEOUT)
    rivals.put(theirs("a"), theirs("b"), theirs("c"), theirs("elsewhere").namespace("other"))
    assert rivals.count() == 1
    rivals.put(theirs("b").on("n"))
    assert rivals.count() == 2


def test_a_scheduler_that_has_settled_nothing_gets_a_short_wait(rivals):
    rivals.put(theirs("a", "new"), theirs("b", "new"))
    assert (rivals.count(), rivals.count(waited=REACTION)) == (2, 0)
    rivals.put(theirs("a", "new").on("n"))
    assert rivals.count(waited=REACTION) == 1


def test_unschedulable_pods_contend_for_new_room_while_their_scheduler_binds_them(rivals):
    rivals.put(*(unschedulable(theirs(name)) for name in "abc"))
    rivals.room_freed("n")
    assert (rivals.count("n"), rivals.count("m")) == (3, 0)
    rivals.clock.advance(REACTION)
    assert rivals.count() == 0
    rivals.put(theirs("a").on("m"))
    assert rivals.count() == 2
    rivals.clock.advance(TIMEOUT)
    rivals.put(theirs("b").on("m"))
    assert (rivals.count(), rivals.idle) == (0, True)


def test_a_pod_that_waits_for_its_volume_is_a_candidate_only_for_its_nominated_node(rivals):
    rivals.put(theirs("a"), theirs("a").nominated("m"))
    assert (rivals.count("n"), rivals.count("m")) == (0, 1)
    rivals.clock.advance(TIMEOUT)
    rivals.put(theirs("b"))
    assert rivals.count("m") == 1


def test_another_pod_is_expected_briefly_after_one_has_come():
    rivals = Tracked(LINGER)
    rivals.put(theirs("a"))
    assert rivals.count() == 1
    rivals.put(theirs("a").on("m"))
    assert (rivals.count(), rivals.count(waited=LINGER)) == (1, 0)
    rivals.clock.advance(REACTION)
    assert (rivals.count(), rivals.idle) == (0, True)
