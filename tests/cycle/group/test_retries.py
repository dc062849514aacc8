"""A gang whose binds partly fail is completed before new work."""

import pytest

from tests.builders import pod
from tests.cycle.group.rig import GroupRig


@pytest.fixture(params=["ordinary pod", "gang of higher priority", "gang of another queue"])
async def rig(request):
    rig = GroupRig(2)
    rig.writer.failing.add("g1")
    rig.add_gang("g", 2)
    await rig.turn()
    if request.param == "ordinary pod":
        rig.put(pod("new0").cpu("1"))
    elif request.param == "gang of higher priority":
        rig.add_gang("new", 1, priorityClassName="high")
    else:
        rig.add_queue("other")
        rig.add_gang("new", 1, queue="other")
    return rig


async def test_the_failed_member_keeps_its_room(rig):
    for seconds in (0, 0.3, 0.3, 11):
        await rig.turn(seconds)
    assert rig.bound() == {"g0"}
    rig.writer.failing.clear()
    await rig.turn()
    assert rig.bound() == {"g0", "g1"}


async def test_a_member_that_can_never_be_bound_starves_nobody(rig):
    for _ in range(25):
        await rig.turn(1)
    assert (rig.bound(), dict(rig.state.assumed)) == ({"g0", "new0"}, {})
