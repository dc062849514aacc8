"""The index of group members."""

from __future__ import annotations

from scheduler.cache.members import GroupMembers
from tests.builders import info
from tests.gangs.rig import member


def test_a_member_is_in_the_set_of_its_latest_state():
    index, seen = GroupMembers(), []
    ended = [member("train-0").set("status.phase", phase) for phase in ("Succeeded", "Failed")]
    for pod in (member("train-0"), member("train-0").terminating(), *ended):
        index.set(info(pod))
        members = index.of(("default", "train"))
        seen.append((len(members.live), len(members.terminating), len(members.succeeded)))
    assert seen == [(1, 0, 0), (0, 1, 0), (0, 0, 1), (0, 0, 0)]


def test_groups_are_per_namespace_and_end_with_their_last_member():
    index = GroupMembers()
    index.set(info(member("train-0")))
    index.set(info(member("train-1").namespace("other")))
    index.remove("train-0")
    index.remove("unknown")
    assert (len(index), list(index.of(("other", "train")).live)) == (1, ["train-1"])
