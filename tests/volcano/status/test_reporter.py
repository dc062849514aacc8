"""Reporting a whole session."""

import pytest

from scheduler.volcano.kinds import POD_GROUPS, PODS
from scheduler.volcano.model.result import (
    SkippedJob,
    WaitingTask,
)
from scheduler.volcano.model.task import TaskStatus
from scheduler.volcano.status import groups, pods
from scheduler.volcano.status.reporter import StatusReporter
from tests.concurrency.turns import Turns, yield_at_every_checkpoint
from tests.cycle.group.rig import GroupRig
from tests.fakes.volcano_status import StatusCluster


async def test_group_without_a_queue_gets_messages_and_no_phase():
    cluster = StatusCluster()
    group, pod = POD_GROUPS.read(cluster.put(POD_GROUPS, "g")), cluster.handle.state.info(cluster.pod("p"))
    await cluster.publish(skipped={"default/g": SkippedJob("default/g", group, "QueueNotFound", "no queue", (pod,))})
    assert cluster.events("PodGroup") == [("QueueNotFound", "no queue")]
    assert cluster.status(PODS, "p")["conditions"][0]["message"] == "no queue"
    assert cluster.requests == []


async def test_gang_that_binds_soon_costs_only_its_phase_changes(monkeypatch):
    monkeypatch.setattr("scheduler.client.workqueue.COALESCE", 3600)
    cluster = StatusCluster()
    task = WaitingTask(cluster.handle.state.info(cluster.pod("p")), TaskStatus.PENDING, "Unschedulable", "too few")
    await cluster.publish(jobs=cluster.job(waiting=(task,)))
    cluster.deliver(POD_GROUPS, "g")
    await cluster.publish(jobs=cluster.job(ready=True, counts={TaskStatus.RUNNING: 1}))
    await cluster.publish(jobs=cluster.job("Running", counts={TaskStatus.RUNNING: 2}))
    assert cluster.status(POD_GROUPS, "g") == {"phase": "Running", "running": 2}
    assert cluster.requests == ["PATCH", "PATCH"]
    assert [event.reason for event in cluster.memory.events] == ["Scheduled"]


@pytest.mark.parametrize(
    ("owner", "step", "count"),
    [(groups.GroupStatuses, "_update", 3), (groups.GroupStatuses, "_record_new", 3), (pods._Status, "is_on", 6)],
)
async def test_the_loop_runs_between_the_groups_and_pods_of_a_result(monkeypatch, owner, step, count):
    yield_at_every_checkpoint(monkeypatch)
    rig, turns = GroupRig(1), Turns().watch(monkeypatch, owner, step)
    rig.runner.listeners.append(StatusReporter(rig.scheduler.handle, "volcano").publish)
    for name in "abc":
        rig.add_gang(name, 2)
    await rig.runner.step()
    assert (turns.total, turns.most) == (count, 1)
    await rig.scheduler.close()
