"""No member of a gang is bound until all have passed PreBind."""

import pytest

from scheduler.framework.status import error
from tests.builders import node, pod
from tests.cycle.group.rig import GroupRig, SlowPreBind, member


@pytest.fixture
async def rig():
    """Return a gang of two with g1 in PreBind, and a third member from a later session."""
    rig = GroupRig(3)
    rig.slow = SlowPreBind("g1")
    rig.profile.pre_bind.append(rig.slow)
    rig.add_gang("g", 2)
    assert (await rig.runner.step()).binds
    await rig.slow.reached.wait()
    rig.put(member("g", 2))
    await rig.runner.step()
    assert await rig.scheduler.settle(0.01) == 2
    assert (rig.bound(), len(rig.state.assumed)) == (set(), 3)
    return rig


async def test_a_stopped_scheduler_finishes_the_gang(rig):
    rig.scheduler.stop()
    rig.slow.result.set_result(None)
    assert await rig.scheduler.settle() == 0
    assert (rig.bound(), len(rig.notes("Scheduled"))) == ({"g0", "g1", "g2"}, 3)


async def test_one_failure_releases_all_members(rig):
    rig.put(pod("plain").cpu("3"))
    rig.scheduler.schedule_next()
    rig.slow.result.set_result(error("no disk"))
    await rig.scheduler.settle()
    await rig.turn(0)
    assert (rig.bound(), rig.pod("g0").status.nominated_node_name) == ({"plain"}, "")
    assert rig.notes().count('member default/g1: running PreBind plugin "SlowPreBind": no disk') == 3


@pytest.mark.parametrize(
    ("verb", "item"), [("delete", member("g", 0)), ("put", member("g", 0).terminating()), ("delete", node("n0"))]
)
async def test_losing_a_member_or_node_during_pre_bind_binds_nothing(rig, verb, item):
    getattr(rig, verb)(item)
    rig.slow.result.set_result(None)
    await rig.scheduler.settle()
    assert (rig.bound(), dict(rig.state.assumed)) == (set(), {})


async def test_a_failure_during_a_session_drops_the_members_that_it_adds(rig):
    rig.put(node("n1").capacity(cpu="1"), member("g", 3))
    async with rig.suspended_session():
        rig.slow.result.set_result(error("no disk"))
        await rig.scheduler.settle()
        assert len(rig.state.assumed) == 3
    assert (rig.bound(), dict(rig.state.assumed)) == (set(), {})
