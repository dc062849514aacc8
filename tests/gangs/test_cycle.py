"""The pod-group cycle binds a gang wholly or not at all, and reports as kube-scheduler does."""

from __future__ import annotations

import asyncio
import subprocess
import sys

import pytest

from scheduler.api.pod_groups import POD_GROUPS
from scheduler.client.kinds import CRD_FIX, RBAC_FIX
from tests.cycle.rig import PROFILE, suspended
from tests.gangs.rig import GangRig, machine, member, members, plain

NO_VICTIMS = "pod group preemption: No preemption victims found for incoming preemptor"


async def test_a_gang_that_fits_is_bound_in_one_attempt():
    rig = GangRig()
    rig.group("train", 3)
    rig.put(machine("a", 2), machine("b"), *members("train", 3))
    await rig.step()
    assert sorted(rig.bound().values()) == ["a", "a", "b"]
    assert rig.verdict("train") == ("True", "Scheduled", "")
    assert len(rig.notes("Scheduled")) == 3
    assert rig.sample("scheduler_podgroup_schedule_attempts_total", result="scheduled", profile=PROFILE) == 1
    assert (len(rig.queue), len(rig.queue.in_flight)) == (0, 0)


async def test_a_gang_that_does_not_fit_holds_nothing():
    rig = GangRig()
    rig.group("train", 4, priority=9)
    rig.put(machine("a"), *members("train", 4, 9), plain("solo"))
    await rig.run()
    short = "minCount (4) cannot be satisfied: 1 scheduled, 2 remaining"
    assert rig.bound() == {"solo": "a"}
    assert rig.verdict("train") == ("False", "Unschedulable", f"{short}, {NO_VICTIMS}")
    assert [rig.message(f"train-{index}") for index in range(4)] == [
        f"pod group is unschedulable, {short}, {NO_VICTIMS}",
        "0/1 nodes are available: 1 Insufficient cpu.",
        short,
        short,
    ]
    assert not rig.state.assumed
    assert not rig.state.nominations


async def test_two_gangs_never_hold_half_of_the_cluster_each():
    rig = GangRig()
    rig.group("one", 3)
    rig.group("two", 3)
    rig.put(machine("a", 4))
    for pair in zip(members("one", 3), members("two", 3), strict=True):
        rig.put(*pair)
        await rig.run()
    assert set(rig.bound()) == {"one-0", "one-1", "one-2"}
    for pod in members("one", 3):
        rig.delete(pod)
    await rig.retry()
    assert set(rig.bound()) == {"two-0", "two-1", "two-2"}


@pytest.mark.parametrize("min_count", [2, None])
async def test_surplus_members_wait_while_the_group_stays_scheduled(min_count):
    rig = GangRig()
    rig.group("train", min_count)
    rig.put(machine("a", 2), *members("train", 3))
    await rig.run()
    assert set(rig.bound()) == {"train-0", "train-1"}
    assert rig.verdict("train") == ("True", "Scheduled", "")
    rig.put(machine("b"))
    await rig.retry()
    assert rig.node_of("train-2") == "b"


@pytest.mark.parametrize(
    ("odd", "difference"),
    [
        (member("train-1", 5), "priority as the pod group's priority, got 5 and 0"),
        (member("train-1").scheduler("other").on("a"), f'.spec.schedulerName set, got: "other" and "{PROFILE}"'),
        (
            member("train-1").set("spec.preemptionPolicy", "Never"),
            "preemption policy, got Never and PreemptLowerPriority",
        ),
    ],
)
async def test_members_that_disagree_are_an_error(odd, difference):
    rig = GangRig()
    rig.group("train", 2)
    rig.put(machine("a", 2), member("train-0"), odd)
    await rig.run()
    message = f"all pods in a single pod group should have the same {difference}"
    assert rig.verdict("train") == ("False", "SchedulerError", message)
    assert (rig.node_of("train-0"), rig.message("train-0")) == ("", message)


@pytest.mark.parametrize(("problem", "fix"), [(CRD_FIX, "--runtime-config=scheduling.k8s.io/v1beta1"), (RBAC_FIX,) * 2])
async def test_an_unreadable_api_affects_only_members_and_names_the_fix(problem, fix):
    rig = GangRig()
    rig.put(machine("a", 2), member("train-0"), plain("solo"))
    rig.state.objects.set_error(POD_GROUPS.key, f"cannot watch podgroups: {problem}")
    rig.queue.kind_changed(POD_GROUPS.key)
    await rig.run()
    assert rig.bound() == {"solo": "a"}
    assert fix in rig.message("train-0")


@pytest.mark.parametrize(
    ("change", "bound"),
    [
        (lambda rig: rig.put(machine("elsewhere", 0)), {"slow", "train-1"}),
        (lambda rig: rig.put(plain("rival").on("a")), {"rival"}),
        (lambda rig: rig.delete(machine("a")), set()),
        (lambda rig: rig.delete(member("train-1")), set()),
        (lambda rig: rig.group("train", 3), set()),
    ],
)
async def test_a_change_during_a_suspended_search_keeps_the_gang_whole(change, bound):
    rig = GangRig()
    rig.scheduler._checked = None  # A rebuilt profile lacks the suspending plugin.
    rig.group("train", 2)
    rig.put(machine("a", 2), member("train-0").set("metadata.name", "slow"), member("train-1"))
    async with asyncio.timeout(30), suspended(rig):
        change(rig)
    assert set(rig.bound()) == bound
    assert not rig.state.assumed
    assert not rig.queue.in_flight


async def test_every_member_has_a_record_with_the_final_result():
    rig = GangRig()
    rig.group("train", 3)
    rig.put(machine("a"), *members("train", 3))
    await rig.run()
    for name in ("train-0", "train-1", "train-2"):
        summary = rig.records.latest("default", name).summary
        assert (summary.result, summary.message) == ("Unschedulable", rig.message(name))


def test_nothing_is_imported_without_the_gate():
    code = (
        "import sys; from tests.cycle.rig import Rig; Rig();"
        "print([name for name in sys.modules if 'gang' in name or name.endswith(('pod_groups', 'queue.groups'))])"
    )
    assert subprocess.run([sys.executable, "-c", code], check=True, capture_output=True, text=True).stdout == "[]\n"
