"""Every kind of gang has all its nodes reserved before its first eviction."""

import pytest

from tests.builders import node
from tests.contrib.coscheduling import rig as coscheduling
from tests.cycle.group.rig import CONF, PREEMPTING, GroupRig, member
from tests.cycle.reservations.rig import BACKLOG, full_nodes
from tests.gangs.rig import GangRig, members

FREE = node("n2").capacity(cpu="1")


async def test_a_kubernetes_gang_also_keeps_the_node_that_is_free_already(reserving):
    gangs = GangRig()
    gangs.group("g", 3, priority=100)
    rig = reserving(*full_nodes(2), FREE, BACKLOG, *members("g", 3, 100), rig=gangs)
    await rig.steps()
    assert (rig.tainted, rig.evicted) == (["n0", "n1", "n2"], {"old0": True, "old1": True})
    assert {(one.holder, one.is_gang) for one in rig.reservations.on_node("n2")} == {("default/g", True)}
    rig.end("old0", "old1")
    await rig.steps(7)
    assert (sorted(rig.node_of(f"g-{i}") for i in range(3)), rig.tainted) == (["n0", "n1", "n2"], [])


async def test_a_coscheduling_gang_keeps_the_nodes_of_members_at_permit_and_rejected_there(reserving):
    inner = coscheduling.Rig(coscheduling.group("g", 3))
    rig = reserving(*full_nodes(2), FREE, BACKLOG, rig=inner)
    rig.clock.advance(5)
    inner.put(*coscheduling.members("g", 3, priority=100))
    await rig.steps(6)
    assert (rig.tainted, rig.evicted) == (["n0", "n1", "n2"], {"old0": True, "old1": True})
    rig.end("old0")
    await rig.steps(2)
    for waiting in inner.scheduler.waiting:
        waiting.reject("Coscheduling", "another member failed")
    await rig.steps(8, retry=False)
    assert rig.tainted == ["n0", "n1", "n2"]
    rig.end("old1")
    await rig.steps(8)
    assert (inner.bound, rig.tainted) == (["g-0", "g-1", "g-2"], [])


@pytest.mark.parametrize(
    ("conf", "queue"),
    [(PREEMPTING, "default"), (CONF.replace("backfill", "reclaim"), "other")],
    ids=["preempt", "reclaim"],
)
async def test_a_volcano_gang(reserving, conf, queue):
    volcano = GroupRig(1, 1, 1, 1, conf=conf)
    rig = reserving(BACKLOG, rig=volcano)
    volcano.add_queue("other")
    volcano.add_gang("low", 4, minMember=1)
    rig.put(*(member("low", i).on(f"n{i}").set("status.phase", "Running") for i in range(4)))
    volcano.add_gang("g", 2, priorityClassName="high", queue=queue)
    for _ in range(4):
        await volcano.runner.step()
        await rig.step()
    assert (len(rig.tainted), list(rig.evicted.values())) == (2, [True, True])
    reserved = rig.tainted
    rig.end(*rig.evicted)
    await volcano.runner.step()
    await rig.steps(7)
    assert (sorted(rig.node_of(f"g{i}") for i in range(2)), rig.tainted) == (reserved, [])
