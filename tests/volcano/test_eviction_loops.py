"""The replacements of victims cannot take the freed room forever."""

from scheduler.volcano.eviction_loops import MAX_PAUSE
from tests.builders import node
from tests.cycle.group.rig import CONF, GroupRig, member


async def rig_after_second_eviction():
    """Return a rig where "g" has reclaimed twice from "low", whose queue goes first once its pod is gone."""
    rig = GroupRig(2, conf=CONF.replace("backfill", "reclaim"))
    rig.put(node("cordoned").capacity(cpu="8").set("spec.unschedulable", True))
    rig.add_queue("other")
    rig.add_gang("low", 1, minMember=0)
    rig.add_gang("g", 2, queue="other")
    rig.put(member("g", 0).on("n0"), member("low", 0).on("n0").set("status.phase", "Running"))
    await step(rig)
    await replace_victim(rig, 0)
    assert rig.bound() == {"g0", "low1"}
    rig.put(member("low", 1).on("n0").set("status.phase", "Running"))
    await step(rig)
    assert rig.writer.deleted == ["low0", "low1"]
    return rig


async def step(rig):
    await rig.runner.step()
    await rig.scheduler.settle()


async def replace_victim(rig, index):
    rig.delete(member("low", index))
    rig.put(member("low", index + 1))
    await step(rig)


async def test_a_group_that_evicts_again_gets_the_room_and_ends_the_pause():
    rig = await rig_after_second_eviction()
    await replace_victim(rig, 1)
    assert rig.bound() == {"g0", "g1"}
    assert "waiting for default/g" in rig.runner.last.jobs["default/low"].holds[0].message
    rig.put(node("n1").capacity(cpu="1"))
    await rig.turn()
    assert "low2" in rig.bound()


async def test_the_pause_ends_if_the_victim_never_leaves():
    rig = await rig_after_second_eviction()
    rig.put(node("n1").capacity(cpu="500m"), member("low", 2, cpu="500m"))
    await rig.turn()
    assert "low2" not in rig.bound()
    await rig.turn(MAX_PAUSE)
    await rig.turn()
    assert "low2" in rig.bound()
