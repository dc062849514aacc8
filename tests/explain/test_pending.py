"""Pending pods, grouped by cause and shape."""

from __future__ import annotations

from scheduler.api.selector_text import selector_from_text
from scheduler.explain.pending import NOT_TRIED, pending_view
from tests.builders import node, pod
from tests.cycle.rig import PROFILE, Rig


async def test_groups_pods_by_template_and_cause() -> None:
    rig = Rig()
    rig.put(node("n").capacity(cpu="1"))
    for number in range(3):
        rig.put(pod(f"web-{number}").cpu("5").label(app="web").owned_by("ReplicaSet", "web"))
    rig.put(pod("other").cpu("7"))
    await rig.run()
    view = pending_view(rig.scheduler, rig.clock.now)
    assert (view.total, view.queues["unschedulable"]) == (4, 4)
    first, second = view.groups
    assert (first.count, first.plugins, first.owner, first.profile) == (
        3,
        ("NodeResourcesFit",),
        "ReplicaSet/web",
        PROFILE,
    )
    assert first.cause.startswith("0/1 nodes are available: 1 Insufficient cpu.")
    assert (first.pods, first.example) == (("default/web-0", "default/web-1", "default/web-2"), "default/web-0")
    assert (first.queues, first.attempts) == ({"unschedulable": 3}, 1)
    assert first.next_try == "1970-01-01T00:21:40.000000Z"  # five minutes after it was rejected
    assert second.pods == ("default/other",)


def test_reports_pods_that_were_not_tried_yet() -> None:
    rig = Rig()
    rig.put(pod("p"))
    (group,) = pending_view(rig.scheduler, rig.clock.now).groups
    assert (group.cause, group.plugins, group.queues) == (NOT_TRIED, (), {"active": 1})


def test_gated_pods_name_their_gate_and_have_no_retry() -> None:
    rig = Rig()
    rig.put(pod("p").gate("example.com/approval"))
    (group,) = pending_view(rig.scheduler, rig.clock.now).groups
    assert (group.plugins, group.queues, group.next_try) == (("SchedulingGates",), {"gated": 1}, "")
    assert "example.com/approval" in group.cause


async def test_limits_the_pod_names_of_a_group() -> None:
    rig = Rig()
    rig.put(*(pod(f"p{number}") for number in range(5)))
    (group,) = pending_view(rig.scheduler, rig.clock.now, names=2).groups
    assert (group.count, len(group.pods)) == (5, 2)


def test_a_selector_splits_a_group_and_changes_the_totals() -> None:
    rig = Rig()
    rig.put(*(pod(f"db-{number}").label(index=str(number)) for number in range(3)))
    view = pending_view(rig.scheduler, rig.clock.now, selector=selector_from_text("index=2"))
    assert (view.total, view.queues, [one.pods for one in view.groups]) == (1, {"active": 1}, [("default/db-2",)])
