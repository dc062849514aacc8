"""The three kinds of gang share one interface."""

from types import SimpleNamespace

from scheduler.assembly.profiles import build_profiles
from scheduler.cycle.group_scheduler import GroupScheduler
from scheduler.plugins.registry import IN_TREE
from tests.contrib.coscheduling import rig as coscheduling
from tests.cycle.group.rig import GroupRig
from tests.gangs.rig import GangRig, machine, member, members, plain


def test_each_kind_is_registered_under_its_api_group():
    native, volcano, plugin = GangRig().scheduler, GroupRig(1).scheduler, coscheduling.Rig().scheduler
    assert native.group_schedulers == {"scheduling.k8s.io": native.pod_groups}
    assert volcano.group_schedulers == {"scheduling.volcano.sh": volcano.groups}
    assert list(plugin.group_schedulers) == ["scheduling.x-k8s.io"]
    assert (native.groups, volcano.pod_groups) == (None, None)
    assert (native.pod_groups.takes_turns, volcano.groups.takes_turns) == (False, True)


async def test_the_defaults_leave_scheduling_alone():
    rig = GangRig()
    rig.scheduler.pod_groups = None
    rig.scheduler.groups = type("Idle", (GroupScheduler,), {})()
    rig.put(machine("n"), plain("p"))
    await rig.run()
    assert rig.bound() == {"p": "n"}
    assert rig.scheduler.queued_by(rig.state.info(member("g-0").build())) is None


async def test_objects_with_only_the_released_methods_can_be_assigned():
    rig, seen = GangRig(), []
    cycle = rig.scheduler.pod_groups
    queued = SimpleNamespace(set_member=cycle.set_member, schedule=cycle.schedule, describe=cycle.describe)
    sessions = SimpleNamespace(set_pod=lambda _, info: seen.append(info.name), remove_pod=seen.append, take_turn=None)
    rig.scheduler.pod_groups, rig.scheduler.groups = queued, sessions
    assert (rig.scheduler.pod_groups, rig.scheduler.groups) == (queued, sessions)
    assert [one.takes_turns for one in rig.scheduler.group_schedulers.values()] == [False, True]
    rig.group("g", 2)
    rig.put(machine("n", 1), *members("g", 2))
    await rig.run()
    assert (rig.bound(), set(seen)) == ({}, {"g-0", "g-1"})
    rig.put(machine("m", 1))
    await rig.retry()
    assert set(rig.bound()) == {"g-0", "g-1"}


def test_a_reload_adds_and_removes_a_plugins_gangs():
    scheduler = coscheduling.Rig().scheduler
    with_plugin = scheduler.profiles["default-scheduler"]
    document = coscheduling.config()
    document["profiles"] = [{"schedulerName": "default-scheduler"}]
    (without,) = build_profiles(coscheduling.load(document), IN_TREE, scheduler.handle).values()
    without.queue_sort = with_plugin.queue_sort
    scheduler.change_profile(without)
    assert not scheduler.group_schedulers
    scheduler.change_profile(with_plugin)
    assert list(scheduler.group_schedulers.values()) == [with_plugin.plugins["Coscheduling"]]
