"""Gangs and ordinary pods respect each other's nominations."""

from tests.builders import pod
from tests.cycle.group.rig import GroupRig, member, preempting_rig


async def test_an_ordinary_pod_does_not_take_the_room_freed_for_a_gang():
    rig = preempting_rig()
    await rig.turn()
    await rig.turn()  # now one member is allocated and the other pipelined
    rig.delete(member("low", 0))
    rig.put(pod("plain").cpu("1").priority(100))
    await rig.run()
    assert rig.bound() == set()
    await rig.runner.step()
    await rig.scheduler.settle()
    assert (rig.bound(), len(rig.state.nominations)) == ({"g0", "g1"}, 0)


async def test_the_room_is_offered_again_when_the_gang_breaks_up():
    rig = preempting_rig()
    rig.put(pod("plain").cpu("1"))
    await rig.turn()
    assert "plain" not in rig.bound()
    rig.delete(member("g", 0))
    await rig.turn()
    assert "plain" in rig.bound()


async def test_a_gang_avoids_the_node_of_a_nominated_pod():
    rig = GroupRig(8, 2)
    rig.put(pod("plain").cpu("8").nominated("n0"))
    rig.add_gang("g", 2)
    await rig.turn()
    assert [rig.node_of(name) for name in ("g0", "g1", "plain")] == ["n1", "n1", "n0"]
