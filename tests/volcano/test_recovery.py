"""A new leader completes the gangs that are partly bound."""

import pytest

from tests.builders import pod
from tests.cycle.group.rig import GroupRig, member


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


async def test_a_single_step_keeps_volcanos_order():
    assert list((await half_bound_rig().runner.step()).binds) == ["default/new0"]
