"""Groups in the queue."""

from __future__ import annotations

from tests.cycle.rig import PROFILE
from tests.gangs.rig import GROUPS, GangRig, machine, member, members, plain


async def test_members_wait_for_their_group_and_for_each_other():
    rig = GangRig()
    rig.put(machine("a", 9), *members("train", 2))
    assert 'pod group "train" to appear' in rig.queue.get("default", "train-0").last_message
    assert rig.queue.gauges()[0]["incomplete"] == 2
    rig.group("train", 3)
    assert "waiting for minCount pods" in rig.queue.get("default", "train-0").last_message
    assert rig.queue.counts() == {"active": 0, "backoff": 0, "unschedulable": 0, "gated": 2}
    rig.put(member("train-2"))
    assert (rig.queue.counts()["active"], len(rig.queue)) == (3, 3)
    assert rig.queue.gauges()[1]["active", "podgroup"] == 1
    await rig.run()
    assert len(rig.bound()) == 3


async def test_a_lower_min_count_admits_the_gang():
    rig = GangRig()
    rig.group("train", 3)
    rig.put(machine("a", 9), *members("train", 2))
    rig.group("train", 2)
    await rig.run()
    assert len(rig.bound()) == 2


def test_a_higher_min_count_does_not_gate_an_admitted_group():
    rig = GangRig()
    rig.group("train", 1)
    rig.put(member("train-0"))
    rig.group("train", 2)
    rig.put(member("train-0").label(updated="yes"))
    assert rig.where("train-0") == "active"


async def test_one_gated_member_holds_back_the_group():
    rig = GangRig()
    rig.group("train", 1)
    rig.put(machine("a", 9), member("train-0"), member("train-1").gate("quota"))
    await rig.run()
    assert rig.queue.get("default", "train-0").last_message.startswith("member default/train-1: waiting for sched")
    rig.put(member("train-1"))
    await rig.run()
    assert len(rig.bound()) == 2


async def test_losing_a_member_gates_the_rest_after_one_attempt_and_losing_the_pod_group_at_once():
    rig = GangRig()
    rig.group("train", 2)
    rig.put(*members("train", 2))
    rig.put(member("train-0").terminating())
    rig.delete(member("train-0"))
    assert rig.where("train-1") == "active"
    await rig.run()
    assert rig.where("train-1") == "gated"
    rig.put(member("train-2"))
    assert rig.where("train-1") == "backoff"
    rig.cluster.delete(GROUPS, "default", "train")
    assert rig.where("train-1") == "gated"
    rig.delete(member("train-1"))
    rig.delete(member("train-2"))
    assert (len(rig.queue), rig.queue.ready, len(rig.state.members)) == (0, False, 0)


async def test_a_failed_group_waits_out_a_growing_backoff_unless_it_is_activated():
    rig = GangRig()
    rig.group("train", 2)
    rig.put(machine("a"), *members("train", 2))
    waits = []
    for _ in range(3):
        await rig.retry()
        waits.append(rig.queue.backoff_until(rig.queue.get("default", "train-1")) - rig.clock.now)
    assert waits == [1, 2, 4]
    rig.put(machine("b"))
    assert (rig.queue.ready, rig.queue.place_of(("default", "train-0"))) == (False, "backoff")
    rig.queue.activate([("default", "train-1")])
    await rig.run()
    assert len(rig.bound()) == 2


async def test_a_partly_running_gang_gets_a_freed_slot_before_an_older_stranger():
    rig = GangRig()
    rig.group("train", 2)
    rig.put(machine("a"), member("train-0").on("a"), plain("stranger"))
    await rig.run()
    rig.clock.advance(60)
    rig.put(member("train-1"))
    await rig.run()
    rig.put(machine("repaired"))
    await rig.run()
    assert set(rig.bound()) == {"train-0", "train-1"}


async def test_a_new_leader_completes_a_partly_bound_gang_first():
    rig = GangRig()
    rig.group("train", 2)
    rig.put(machine("a", 2), plain("stranger"))
    rig.clock.advance(1)
    rig.put(member("train-1"), member("train-0").on("a"))
    await rig.run()
    assert set(rig.bound()) == {"train-0", "train-1"}


async def test_a_changed_profile_keeps_the_group_in_the_queue():
    rig = GangRig()
    rig.group("train", 2)
    rig.put(machine("a", 3), member("train-0").on("a"), member("train-1"))
    rig.delete(member("train-0"))
    rig.scheduler.change_profile(rig.scheduler.profiles[PROFILE].aside())
    assert rig.where("train-1") == "gated"
    rig.put(member("train-2"))
    await rig.run()
    assert set(rig.bound()) == {"train-1", "train-2"}
