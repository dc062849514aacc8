"""Default queues and allocated resources."""

from scheduler.volcano.kinds import QUEUES
from scheduler.volcano.model.resource import Resource
from scheduler.volcano.model.result import (
    QueueResult,
)
from tests.fakes.volcano_status import StatusCluster


def queues(cluster, **allocated):
    return {
        name: QueueResult(QUEUES.read(cluster.stored(QUEUES, name)), Resource.parse(amounts))
        for name, amounts in allocated.items()
    }


async def test_only_missing_default_queues_are_created():
    cluster = StatusCluster()
    cluster.delete(QUEUES, "root")
    await cluster.publish()
    assert not QUEUES.read(cluster.stored(QUEUES, "root")).spec.reclaimable
    assert cluster.requests == ["POST"]


async def test_allocated_includes_children_and_drops_released_resources():
    cluster, used = StatusCluster(), {"cpu": "1500m", "memory": "1Gi", "a.io/gpu": "2", "pods": "1"}
    cluster.put(QUEUES, "leaf", spec={"parent": "default"}, status={"state": "Open"})
    cluster.put(QUEUES, "cycle", spec={"parent": "cycle"})
    await cluster.publish(queues=queues(cluster, root={}, default={"cpu": "500m"}, leaf=used, cycle=used))
    assert cluster.status(QUEUES, "root") == {"allocated": used | {"cpu": "2"}}
    await cluster.publish(queues=queues(cluster, leaf={"a.io/gpu": "0"}))
    assert cluster.status(QUEUES, "leaf") == {"state": "Open", "allocated": {"cpu": "0", "memory": "0"}}


async def test_total_of_another_scheduler_causes_no_write():
    cluster = StatusCluster()
    await cluster.publish(queues=queues(cluster, default={}))
    cluster.put(QUEUES, "default", status={"allocated": {"cpu": "9"}})
    await cluster.publish(queues=queues(cluster, default={}))
    assert cluster.requests == ["PATCH"]


async def test_a_queue_that_another_scheduler_uses_keeps_its_total():
    cluster, theirs = StatusCluster(), {"allocated": {"cpu": "9"}}
    for name in ("root", "default", "ours"):
        cluster.put(QUEUES, name, status=theirs)
    await cluster.publish(queues=queues(cluster, root={}, default={}, ours={"cpu": "1"}), shared_queues={"default"})
    assert cluster.status(QUEUES, "root") == cluster.status(QUEUES, "default") == theirs
    assert cluster.status(QUEUES, "ours")["allocated"]["cpu"] == "1"


async def test_a_detached_queue_gets_one_event_for_each_cause():
    cluster = StatusCluster()
    for error in ("cycle", "cycle", "", "no parent"):
        await cluster.publish(
            queues={"default": QueueResult(QUEUES.read(cluster.stored(QUEUES, "default")), error=error)}
        )
    assert cluster.events("Queue") == [("InvalidHierarchy", "cycle"), ("InvalidHierarchy", "no parent")]
    assert not any(event.series for event in cluster.memory.events)
