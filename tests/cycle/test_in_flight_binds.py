"""The bookkeeping of reserved pods."""

import gc

from scheduler.cycle.in_flight_binds import Bind
from tests.builders import node, pod
from tests.cycle.rig import Rig
from tests.cycle.rivals.rig import attempt, queue_binds


async def reserved(*names):
    rig = Rig()
    rig.release, rig.binds = queue_binds(rig), rig.scheduler.binding_cycle.check.binds
    rig.put(node("n"), *(pod(name).uid(name) for name in names))
    await attempt(rig)
    return rig


async def finish(rig):
    rig.release.set()
    await rig.scheduler.settle()


async def test_a_gang_takes_members_until_its_first_bind_is_sent():
    rig = await reserved("a", "b", "c")
    rig.binds.join("a", "gang"), rig.binds.join("b", "gang")
    assert rig.scheduler.binding_cycle.check.before_request("a") == ""
    rig.binds.join("c", "gang")
    assert [list(rig.binds.by_uid[uid].unit.members) for uid in "ac"] == [["a", "b"], ["c"]]
    await finish(rig)


async def test_a_member_brings_the_change_of_its_node_into_the_gang():
    rig = await reserved("a")
    rig.put(node("n").unschedulable())
    rig.binds.join("a", "gang")
    await finish(rig)
    assert rig.node_of("a") == ""


async def test_nothing_is_left_for_the_garbage_collector():
    gc.collect()
    gc.disable()
    try:
        rig = await reserved("a", "b", "c")
        rig.binds.join("a", "gang"), rig.binds.join("b", "gang")
        await finish(rig)
        assert not [each for each in gc.get_objects() if isinstance(each, Bind)]
    finally:
        gc.enable()
    assert (rig.binds.by_uid, list(rig.binds.on_node("n")), rig.binds._gangs) == ({}, [], {})
