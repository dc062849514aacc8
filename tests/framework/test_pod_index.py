"""Following pods by label."""

import gc

import pytest

from scheduler.framework.pod_index import PodIndex
from tests.builders import info
from tests.contrib.coscheduling.rig import GATE, LABEL, pod, stored


class Follower:
    def __init__(self, index):
        self.members = {}
        self.calls = 0
        index.subscribe(LABEL, self.on_member)

    def on_member(self, old, new):
        self.calls += 1
        assert self.members.pop((new or old).name, None) == old
        if new is not None:
            self.members[new.name] = new


def test_only_changes_of_labelled_pods_are_reported():
    index = PodIndex()
    follower = Follower(index)
    for manifest in (pod("plain"), pod("p", "g", job="j", **GATE), pod("p", "g", cpu=2, job="j", **GATE)):
        index.on_pod(None, stored(manifest))
    member = follower.members["p"]
    assert (follower.calls, member.group, member.owner, member.gated) == (1, "g", "j", True)
    index.on_pod(stored(pod("p")), None)  # A missed delete has no labels.
    assert not follower.members


@pytest.mark.parametrize("finished_first", [True, False])
def test_a_succeeded_pod_stays_whichever_watch_is_ahead(finished_first):
    index = PodIndex()
    follower = Follower(index)
    running, done = stored(pod("p", "g", phase="Running")), stored(pod("p", "g", phase="Succeeded"))
    steps = [(index.on_pod, None, running), (index.on_pod, running, None)]
    steps.insert(0 if finished_first else 2, (index.on_finished, None, done))
    for handler, old, new in steps:
        handler(old, new)
    assert follower.members["p"].succeeded
    index.on_finished(done, None)
    assert not follower.members


def test_a_late_subscriber_starts_from_the_known_pods():
    known = [info(stored(pod("p", "g", nodeName="n"))), info(stored(pod("plain")))]
    assert {name: one.node for name, one in Follower(PodIndex(lambda: known)).members.items()} == {"p": "n"}


def test_nothing_is_kept_after_the_last_subscriber():
    index = PodIndex()
    first = Follower(index)
    index.on_pod(None, stored(pod("p", "g")))
    assert Follower(index).members == first.members != {}
    del first
    gc.collect()
    assert not Follower(index).members


def test_a_failing_subscriber_does_not_affect_others(caplog):
    index = PodIndex()
    broken, other = Follower(index), Follower(index)
    broken.members = None
    index.on_pod(None, stored(pod("p", "g")))
    assert "p" in other.members
    assert "Follower.on_member failed" in caplog.text
