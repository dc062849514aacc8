"""A pod preempts again when its nomination leads nowhere, but not while its victims leave."""

import pytest

from scheduler.client.kinds import PODS
from scheduler.volcano.session.nominations import STALE_NOMINATION
from scheduler.volcano.status.reporter import StatusReporter
from tests.builders import node, pod
from tests.cycle.group.rig import PREEMPTING, GroupRig, member


def rig_with(*nominated, cpus=(1, 1)):
    """Return a cluster where "low0" fills n0, and the urgent gang "g" has a pod nominated to each given node."""
    rig = GroupRig(*cpus, conf=PREEMPTING)
    rig.runner.listeners.append(StatusReporter(rig.scheduler.handle, "volcano").publish)
    rig.add_gang("low", 1)
    rig.put(running(0, "n0"))
    rig.add_gang("g", len(nominated), priorityClassName="high")
    rig.put(*(member("g", index).nominated(name) for index, name in enumerate(nominated)))
    return rig


def running(index, on):
    return member("low", index).on(on).set("status.phase", "Running")


def evicted(built):
    condition = {"type": "DisruptionTarget", "status": "True", "reason": "PreemptionByScheduler"}
    return built.terminating().set("status.conditions", [condition])


async def settled(rig):
    """Run several sessions, and return the victims and the nominations of "g"."""
    for _ in range(4):
        await rig.turn()
    members = (one for one in rig.cluster.list(PODS) if one.metadata.name.startswith("g"))
    return rig.writer.deleted, [one.status.nominated_node_name for one in members]


@pytest.mark.parametrize(
    ("nominated", "change"),
    [
        pytest.param("gone", pod("other").cpu("1").on("n1"), id="node-gone"),
        pytest.param("n1", pod("other").cpu("1").on("n1"), id="room-taken"),
        pytest.param("n1", node("n1").capacity(cpu="500m"), id="node-shrunk"),
        pytest.param("n1", node("n1").capacity(cpu="1").set("spec.unschedulable", True), id="node-cordoned"),
    ],
)
async def test_a_pod_preempts_elsewhere(nominated, change):
    rig = rig_with(nominated)
    rig.put(change)
    assert await settled(rig) == (["low0"], ["n0"])
    rig.delete(member("low", 0))
    await rig.turn()
    assert "g0" in rig.bound()


async def test_a_member_whose_room_is_free_does_not_block_its_gang():
    rig = rig_with("n1", "gone")
    assert (await settled(rig))[0] == ["low0"]
    rig.delete(member("low", 0))
    await rig.turn()
    assert rig.bound() == {"g0", "g1"}


async def test_a_pod_preempts_again_if_its_queue_has_filled_up():
    rig = rig_with("n1")
    rig.add_queue("default", capability={"cpu": "1"})
    assert (await settled(rig))[0] == ["low0"]


async def test_a_nomination_is_cleared_even_without_victims():
    rig = rig_with("gone", cpus=())
    assert await settled(rig) == ([], [""])
    assert [STALE_NOMINATION in each.jobs["default/g"].holds for each in rig.sessions[:2]] == [True, False]


@pytest.mark.parametrize("taken", [False, True])
async def test_nothing_more_is_evicted_while_a_victim_terminates(taken):
    rig = rig_with("n1")
    rig.put(evicted(running(1, "n1")), *[pod("other").cpu("1").on("n1")] * taken)
    assert await settled(rig) == ([], ["n1"])
    rig.delete(member("low", 1))
    assert ((await settled(rig))[0], "g0" in rig.bound()) == ((["low0"], False) if taken else ([], True))


async def test_nothing_more_is_evicted_while_a_deletion_is_in_flight():
    rig = rig_with("")
    rig.put(running(1, "n1"))
    (victim,), (nominated,) = await settled(rig)
    rig.put(pod("other").cpu("1").on(nominated))
    assert await settled(rig) == ([victim], [nominated])
