"""PodGroup statuses and events."""

import pytest

from scheduler.api import volcano as api
from scheduler.api.kinds import manifest_of
from scheduler.client.errors import NotLeadingError
from scheduler.volcano.kinds import POD_GROUPS
from scheduler.volcano.model.result import (
    Eviction,
    GroupEvent,
    Hold,
    SessionResult,
)
from scheduler.volcano.model.task import TaskStatus
from tests.fakes.volcano_status import StatusCluster

BLOCKED = api.PodGroupCondition(type="Unschedulable", status="True", reason="NotEnoughResources", message="full")


async def test_status_is_written_once_and_keeps_unknown_fields():
    cluster, other = StatusCluster(), {"type": "Other", "detail": 1}
    cluster.put(POD_GROUPS, "g", spec={"future": 1}, status={"future": 2, "failed": 3, "conditions": [other]})
    for session in "abc":
        await cluster.publish(uid=session, jobs=cluster.job(condition=BLOCKED, counts={TaskStatus.RUNNING: 2}))
        if session == "b":
            cluster.deliver(POD_GROUPS, "g")
    group = manifest_of(cluster.stored(POD_GROUPS, "g"))
    kept, added = group["status"].pop("conditions")
    assert (group["spec"], kept) == ({"future": 1}, other)
    assert group["status"] == {"future": 2, "phase": "Inqueue", "running": 2}
    assert (added["transitionID"], added["message"]) == ("a", "full")
    assert cluster.requests == ["PATCH"]


@pytest.mark.parametrize("first", [None, "2020-01-01T00:00:00Z", "2999-01-01T00:00:00Z"])
async def test_the_current_condition_is_the_newest_after_one_write(first):
    cluster, ready = StatusCluster(), api.PodGroupCondition(type="Scheduled", status="True")
    cluster.put(
        POD_GROUPS, "g", status={"conditions": [{"type": "Scheduled", "status": "True", "lastTransitionTime": first}]}
    )
    for writes, condition in enumerate((BLOCKED, ready, BLOCKED, ready), 1):
        for _ in range(3):
            await cluster.publish(jobs=cluster.job("Running", condition=condition))
            cluster.deliver(POD_GROUPS, "g")
        times = {each["type"]: each["lastTransitionTime"] for each in cluster.status(POD_GROUPS, "g")["conditions"]}
        assert times.pop(condition.type) > max(time or "" for time in times.values())
        assert len(cluster.requests) == writes


@pytest.mark.parametrize("time", ["9999-12-31T23:59:59Z", "0000-01-01T00:00:00Z"])
async def test_an_extreme_time_causes_no_write_loop(time):
    cluster = StatusCluster()
    cluster.put(POD_GROUPS, "g", status={"conditions": [{"type": "Scheduled", "lastTransitionTime": time}]})
    for _ in range(3):
        await cluster.publish(jobs=cluster.job(condition=BLOCKED))
        cluster.deliver(POD_GROUPS, "g")
    assert cluster.requests == ["PATCH"]


async def test_return_to_the_cached_status_overwrites_a_patch_that_is_not_seen_yet():
    cluster = StatusCluster()
    cluster.put(POD_GROUPS, "g", status={"phase": "Running"})
    for phase in ("Unknown", "Running"):
        await cluster.publish(jobs=cluster.job(phase))
        assert cluster.status(POD_GROUPS, "g") == {"phase": phase}


async def test_status_is_restored_after_another_writer_removes_it():
    cluster = StatusCluster()
    await cluster.publish(jobs=cluster.job())
    cluster.put(POD_GROUPS, "g")
    await cluster.publish(jobs=cluster.job())
    assert cluster.status(POD_GROUPS, "g") == {"phase": "Inqueue"}


async def test_failed_write_is_retried_without_another_session():
    cluster = StatusCluster()
    cluster.errors.append(NotLeadingError())
    await cluster.publish(jobs=cluster.job())
    await cluster.until(lambda: cluster.status(POD_GROUPS, "g"))
    assert cluster.requests == ["PATCH", "PATCH"]


async def test_queued_write_is_dropped_when_the_group_is_no_longer_ours():
    cluster = StatusCluster()
    cluster.reporter.publish(SessionResult(jobs=cluster.job()))
    await cluster.publish()
    assert cluster.requests == []


async def test_events_are_recorded_when_their_text_changes():
    cluster, quota = StatusCluster(), GroupEvent("default/g", "Normal", "Unschedulable", "quota")
    for text in ("full", "full", "tainted"):
        await cluster.publish(jobs=cluster.job(counts={TaskStatus.PENDING: 2}, fit_error=text), events=[quota])
    await cluster.publish(jobs=cluster.job(deferred=True, holds=(Hold("bind failed", stage="error"),)))
    await cluster.publish(jobs=cluster.job(ready=True))
    await cluster.publish(jobs=cluster.job("Running"), evictions={"p": Eviction(None, "default/g", "preempt")})
    assert cluster.events("PodGroup") == [
        ("Unschedulable", "quota"),
        ("Unschedulable", "2/2 tasks in gang unschedulable: full"),
        ("Unschedulable", "2/2 tasks in gang unschedulable: tainted"),
        ("Unschedulable", "bind failed"),
        ("Scheduled", "pod group is ready"),
        ("Evict", "preempt"),
    ]
    assert not any(event.series for event in cluster.memory.events)
