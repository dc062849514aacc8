"""Conditions of waiting pods."""

from scheduler.volcano.kinds import PODS
from scheduler.volcano.model.result import (
    SessionResult,
    WaitingTask,
)
from scheduler.volcano.model.task import TaskStatus
from tests.fakes.volcano_status import StatusCluster


def waiting(cluster, pod, message="full", node="", **fields):
    task = WaitingTask(cluster.handle.state.info(pod), TaskStatus.PENDING, "Unschedulable", message, node, node)
    return cluster.job(waiting=(task,), **fields)


async def test_condition_and_nomination_are_written_once():
    cluster = StatusCluster()
    stale = cluster.pod("p")
    await cluster.publish(jobs=waiting(cluster, stale, node="n"))
    written = cluster.stored(PODS, "p")
    assert (written.status.nominated_node_name, written.status.conditions[0].message) == ("n", "full")
    for pod in (stale, written):
        await cluster.publish(jobs=waiting(cluster, pod, node="n"))
    assert cluster.stored(PODS, "p") is written
    assert not any(event.series for event in cluster.memory.events)
    for message in ("tainted", "full"):
        await cluster.publish(jobs=waiting(cluster, written, message))
        assert cluster.stored(PODS, "p").status.conditions[0].message == message


async def test_lost_patch_is_sent_again(monkeypatch):
    monkeypatch.setattr("scheduler.volcano.status.pods.RESEND_AFTER", 0)
    cluster = StatusCluster()
    for _ in range(2):
        await cluster.publish(jobs=waiting(cluster, cluster.pod("p")))
        assert cluster.status(PODS, "p")["conditions"]


async def test_gated_deferred_and_placed_pods_are_left_alone():
    cluster = StatusCluster()
    await cluster.publish(jobs=waiting(cluster, cluster.put(PODS, "a", spec={"schedulingGates": [{"name": "x"}]})))
    await cluster.publish(jobs=waiting(cluster, cluster.pod("b"), deferred=True))
    cluster.reporter.publish(SessionResult(jobs=waiting(cluster, cluster.pod("c"))))
    await cluster.publish()
    assert not any(cluster.status(PODS, name)["conditions"] for name in "abc")
