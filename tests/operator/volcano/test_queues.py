"""Queue states and counts."""

import pytest

from scheduler.api import volcano as api
from scheduler.api.kinds import manifest_of
from scheduler.client.kinds import resource_for_kind
from scheduler.client.workqueue import WorkQueue
from scheduler.operator.volcano.queues import QueueController
from scheduler.volcano.kinds import POD_GROUPS, QUEUES
from tests.fakes.volcano_status import StatusCluster


@pytest.fixture
async def cluster():
    cluster = StatusCluster()
    controller = QueueController(cluster.handle.writer, WorkQueue(cluster.handle.spawn).put)
    queues = cluster.memory.informer(resource_for_kind(QUEUES))
    queues.add_handler(lambda old, new: controller.on_queue(None if new else "DELETED", manifest_of(new or old)))
    cluster.memory.informer(resource_for_kind(POD_GROUPS)).add_handler(controller.on_group)
    cluster.memory.sync()
    return cluster


async def test_queue_opens_counts_its_groups_and_closes_after_the_last(cluster):
    cluster.put(POD_GROUPS, "g")
    cluster.put(POD_GROUPS, "invalid", spec={"minMember": "x"})
    await cluster.settle()
    assert cluster.status(QUEUES, "default") == {"state": "Open", "pending": 1}
    cluster.put(POD_GROUPS, "g", status={"phase": "Running"})
    await cluster.handle.writer.patch(QUEUES, "", "default", {"status": {"state": "Closing"}}, status=True)
    await cluster.settle()
    assert cluster.status(QUEUES, "default") == {"state": "Closing", "running": 1}
    cluster.delete(POD_GROUPS, "g")
    await cluster.settle()
    assert cluster.status(QUEUES, "default") == {"state": "Closed"}


async def test_children_follow_their_parent_unless_closed_on_their_own(cluster):
    cluster.put(QUEUES, "child", spec={"parent": "default"})
    cluster.put(QUEUES, "leaf", spec={"parent": "child"})
    cluster.put(QUEUES, "closed", spec={"parent": "default"}, status={"state": "Closed"})
    for state in ("Closed", "Open"):
        cluster.put(QUEUES, "default", status={"state": state})
        await cluster.settle()
        assert [cluster.status(QUEUES, name)["state"] for name in ("child", "leaf", "closed")] == [
            state,
            state,
            "Closed",
        ]
    assert cluster.stored(QUEUES, "leaf").metadata.annotations == {api.CLOSED_BY_PARENT: "false"}
