"""The phases and counts of a PodGroup."""

import pytest

from scheduler.operator.plugin_status.groups import GroupStatus, Members, group_status
from tests.contrib.coscheduling.rig import pod, stored


@pytest.mark.parametrize(
    ("before", "members", "after"),
    [
        ("", Members(), "Pending"),
        ("Pending", Members(1, running=1), "Pending"),
        ("", Members(2), "Scheduling"),
        ("Scheduling", Members(2, running=1), "Scheduling"),
        ("Scheduling", Members(3, running=3), "Running"),
        ("Running", Members(2, running=1, succeeded=1), "Running"),
        ("Running", Members(1, running=1), "Pending"),
        ("Running", Members(2, running=1, failed=1), "Failed"),
        ("Scheduling", Members(2, failed=1), "Scheduling"),
        ("Pending", Members(3, succeeded=2, failed=1), "Finished"),
        ("Finished", Members(), "Finished"),
        ("Failed", Members(2, running=2), "Failed"),
    ],
)
def test_phase(before, members, after):
    assert group_status({"phase": before}, 2, members)["phase"] == after


async def test_only_live_pods_of_the_groups_namespace_count(bench):
    keeper = bench.follow(GroupStatus(bench.handle))
    bench.put("g", {"minMember": 2})
    leaving, first = pod("leaving", "g"), pod("a", "g", phase="Running", job="y")
    leaving["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    first["metadata"]["ownerReferences"].append({"name": "x"})
    for manifest in (first, leaving, pod("a", "g", namespace="other")):
        keeper.on_pod(None, stored(manifest))
    assert await bench.status("g") == {"phase": "Pending"}
    keeper.on_pod(None, stored(pod("b", "g", phase="Running")))
    assert await bench.status("g") == {"phase": "Running", "running": 2, "occupiedBy": "default/x,default/y"}
    for name in "ab":
        keeper.on_pod(stored(pod(name)), None)
    assert await bench.status("g") == {"phase": "Pending", "occupiedBy": "default/x,default/y"}


async def test_a_group_that_started_scheduling_after_two_days_is_left_alone(bench):
    bench.follow(GroupStatus(bench.handle))
    status = {"phase": "Scheduling", "scheduleStartTime": "2026-01-03T00:00:01Z"}
    bench.put("g", {"minMember": 1}, status, creationTimestamp="2026-01-01T00:00:00Z")
    assert await bench.status("g") == status
    assert bench.reasons == ["Timeout"]
