"""A new leader completes the gangs that are partly bound."""

import pytest

from scheduler.client.errors import BindAbortedError
from scheduler.client.kinds import PODS
from scheduler.volcano.runner import VolcanoRunner
from tests.builders import pod
from tests.cycle.group.rig import CONF, GroupRig, member


def half_bound_rig(**new):
    rig = GroupRig(2)
    rig.add_queue("other")
    rig.add_gang("new", 1, priorityClassName="high", minResources={"cpu": "1"}, **new)
    rig.add_gang("g", 2, minResources={"cpu": "2"})
    rig.put(member("g", 0).on("n0"), pod("plain").cpu("1"))
    return rig


@pytest.mark.parametrize("queue", ["default", "other"])
async def test_a_new_leader_completes_a_gang_first(queue):
    rig = half_bound_rig(queue=queue)
    await rig.turn()
    assert rig.bound() == {"g0", "g1"}


async def test_completing_a_gang_respects_the_capability():
    rig = half_bound_rig()
    rig.add_queue("default", capability={"cpu": "1"})
    await rig.turn()
    assert rig.bound() == {"g0", "plain"}


async def test_an_incomplete_gang_gets_the_next_free_room():
    rig = half_bound_rig()
    rig.put(pod("other").cpu("1").on("n0"))
    await rig.turn()
    rig.delete(pod("other"))
    await rig.turn(0)
    assert rig.bound() == {"g0", "g1"}


async def test_a_member_that_loses_its_node_after_the_first_bind_keeps_its_share_of_the_queue():
    rig = GroupRig(1, 1, 1)
    rig.add_queue("default", capability={"cpu": "2"})
    rig.add_gang("g", 2)
    check, bind = rig.scheduler.binding_cycle.check, rig.writer.bind

    async def lose_the_second_node(namespace, name, uid, node):
        if rig.bound() == {"g0"}:
            rig.put(pod("theirs").scheduler("other").cpu("1").on(node))
        if reason := check.before_request(uid):
            raise BindAbortedError(reason)
        await bind(namespace, name, uid, node)

    rig.writer.bind = lose_the_second_node
    await rig.runner.step()
    await rig.scheduler.settle()
    assert rig.bound() == {"g0", "theirs"}
    rig.add_gang("new", 1, priorityClassName="high")
    await rig.runner.step()
    await rig.scheduler.settle()
    assert rig.bound() == {"g0", "g1", "theirs"}


async def test_a_single_step_keeps_volcanos_order():
    assert list((await half_bound_rig().runner.step()).binds) == ["default/new0"]


@pytest.mark.parametrize("action", ["preempt", "reclaim"])
@pytest.mark.parametrize("victims_left", [False, True])
async def test_a_restart_during_an_eviction_evicts_no_more_pods(action, victims_left):
    rig = GroupRig(4, conf=CONF.replace("backfill", action))
    rig.add_queue("other")
    rig.add_gang("low", 4)
    rig.put(*(member("low", index).on("n0").set("status.phase", "Running") for index in range(4)))
    rig.add_gang("g", 2, priorityClassName="high", queue="other" if action == "reclaim" else "default")
    await rig.turn()
    victims = [int(name[-1]) for name in rig.writer.deleted]
    assert len(victims) == 2
    rig.put(*(evicted("low", index) for index in victims), member("low", 4), member("low", 5))
    rig.put(*(member("g", index).set("status.nominatedNodeName", "n0") for index in range(2)))
    if not victims_left:
        restart(rig)
        await rig.turn()
    for index in victims:
        rig.delete(member("low", index))
    if victims_left:
        restart(rig)
    await rig.turn()
    assert ({"g0", "g1"} <= rig.bound(), len(rig.writer.deleted)) == (True, 2)


async def test_a_gang_that_is_being_evicted_has_no_precedence():
    rig = GroupRig(2)
    rig.add_gang("low", 2)
    rig.put(member("low", 0).on("n0"), evicted("low", 1), member("low", 2))
    rig.add_gang("g", 1, priorityClassName="high")
    await rig.turn()
    rig.delete(member("low", 1))
    await rig.turn()
    assert rig.bound() == {"low0", "g0"}


def evicted(group, index):
    condition = {"type": "DisruptionTarget", "status": "True", "reason": "PreemptionByScheduler"}
    leaving = member(group, index).on("n0").set("metadata.deletionTimestamp", "2026-01-01T00:00:00Z")
    return leaving.set("status", {"phase": "Running", "conditions": [condition]})


def restart(rig):
    """Replace the runner by one that knows only the cluster's objects."""
    rig.runner = rig.scheduler.groups = VolcanoRunner(rig.scheduler, rig.runner.conf, "volcano", rig.clock)
    for one in rig.cluster.list(PODS):
        rig.runner.set_pod(one, rig.state.info(one))
