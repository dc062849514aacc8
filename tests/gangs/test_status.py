"""The condition PodGroupInitiallyScheduled."""

from __future__ import annotations

from scheduler.api.pod_groups import POD_GROUPS
from scheduler.client.errors import ApiError
from scheduler.client.memory import MemoryWriter
from scheduler.gangs.status import StatusWriter, restore_conditions
from tests.gangs.rig import GROUPS, GangRig, machine, members


async def test_true_never_becomes_false_even_from_a_stale_version():
    rig = GangRig()
    stale, writer = rig.group("train", 1), StatusWriter(rig.scheduler.handle)
    for reasons in (["Unschedulable", "Scheduled", "Unschedulable"], ["Unschedulable"]):
        for reason in reasons:
            writer.set(stale, reason, "")
        await rig.scheduler.settle()
        assert rig.verdict("train") == ("True", "Scheduled", "")


async def test_the_conditions_of_other_writers_stay():
    rig = GangRig()
    stale, handle = rig.group("train", 1), rig.scheduler.handle
    patch = {"status": {"conditions": [{"type": "Other", "status": "True"}]}}
    await handle.writer.patch(POD_GROUPS, "default", "train", patch, status=True)
    StatusWriter(handle).set(stale, "Unschedulable", "no room")
    await rig.scheduler.settle()
    assert [condition.type for condition in rig.conditions("train")] == ["Other", "PodGroupInitiallyScheduled"]


async def test_an_unchanged_condition_is_not_written():
    rig = GangRig()
    writer = StatusWriter(rig.scheduler.handle)
    writer.set(rig.group("train", 1), "Unschedulable", "no room")
    await rig.scheduler.settle()
    writer.set(POD_GROUPS.read(rig.cluster.get(GROUPS, "default", "train")), "Unschedulable", "no room")
    assert rig.scheduler.evicting == 0


async def test_a_missing_permission_is_reported_with_its_fix():
    class Forbidden(MemoryWriter):
        async def send(self, request):
            raise ApiError(403, "Forbidden", 'User "berth" cannot patch resource "podgroups/status"')

    rig = GangRig(writer=Forbidden)
    StatusWriter(rig.scheduler.handle).set(rig.group("train", 1), "Scheduled", "")
    await rig.scheduler.settle()
    [note] = rig.notes("FailedStatusUpdate")
    assert "berth config rbac" in note


async def test_a_new_leader_writes_the_condition_of_gangs_that_are_bound_without_it():
    rig = GangRig()
    rig.cluster.put(machine("n", cpu=8).build())
    for name, scheduler, bound in (
        ("whole", "default-scheduler", 2),
        ("part", "default-scheduler", 1),
        ("other", "x", 2),
    ):
        rig.group(name, 2)
        for pod in members(name, bound):
            rig.cluster.put(pod.scheduler(scheduler).on("n").build())
    rig.group("empty", None)
    restore_conditions(rig.scheduler.handle, rig.scheduler.profiles)
    await rig.scheduler.settle()
    assert rig.verdict("whole") == ("True", "Scheduled", "")
    assert [rig.conditions(name) for name in ("part", "other", "empty")] == [(), (), ()]
