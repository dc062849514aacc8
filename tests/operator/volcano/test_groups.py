"""PodGroups for pods that name none."""

import pytest

from scheduler.api import volcano as api
from scheduler.client.kinds import resource_for_kind
from scheduler.client.workqueue import WorkQueue
from scheduler.operator.volcano.groups import GroupController
from scheduler.volcano.kinds import OWNERS, POD_GROUPS, PODS
from tests.fakes.volcano_status import StatusCluster

OWNER = [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "rs", "uid": "rs", "controller": True}]


@pytest.fixture
def cluster():
    cluster = StatusCluster()
    controller = GroupController(cluster.handle, "volcano", WorkQueue(cluster.handle.spawn).put)
    cluster.memory.informer(resource_for_kind(PODS)).add_handler(controller.on_pod)
    cluster.memory.informer(resource_for_kind(POD_GROUPS)).add_handler(controller.on_group)
    cluster.memory.sync()
    return cluster


def set_size(cluster, size):
    cluster.put(OWNERS[0], "rs", {"uid": "rs", "annotations": {api.GROUP_MIN_MEMBER: size}})


async def test_pods_of_a_controller_share_a_group_until_the_last_is_deleted(cluster):
    set_size(cluster, "2")
    for name in "ab":
        cluster.pod(name, ownerReferences=OWNER)
        await cluster.settle()
        assert cluster.stored(PODS, name).metadata.annotations == {api.GROUP_NAME: "podgroup-rs"}
    assert cluster.requests == ["GET", "POST", "PATCH", "PATCH"]
    for name in "ab":
        assert POD_GROUPS.read(cluster.stored(POD_GROUPS, "podgroup-rs")).spec.min_member == 2
        cluster.delete(PODS, name)
        await cluster.settle()
    assert cluster.stored(POD_GROUPS, "podgroup-rs") is None


async def test_deleted_group_of_a_pending_pod_is_created_again(cluster):
    cluster.pod("a")
    await cluster.settle()
    cluster.delete(POD_GROUPS, "podgroup-a")
    await cluster.settle()
    assert cluster.status(POD_GROUPS, "podgroup-a") == {"phase": "Pending"}


async def test_objects_of_users_and_other_schedulers_are_left_alone(cluster):
    cluster.pod("foreign", "other")
    cluster.pod("named", annotations={api.GROUP_NAME: "podgroup-missing"})
    cluster.put(POD_GROUPS, "podgroup-rs", {"ownerReferences": OWNER})
    cluster.put(POD_GROUPS, "podgroup-manual", {"annotations": {api.SCHEDULER_NAME: "volcano"}})
    await cluster.settle()
    assert cluster.requests == []


async def test_invalid_size_holds_only_its_pods_until_it_is_corrected(cluster):
    set_size(cluster, "many")
    cluster.pod("a", ownerReferences=OWNER)
    cluster.pod("b")
    await cluster.settle()
    assert "must be a number of pods, not 'many'" in cluster.events("Pod")[0][1]
    assert [bool(cluster.stored(PODS, name).metadata.annotations) for name in "ab"] == [False, True]
    set_size(cluster, "1")
    await cluster.until(lambda: cluster.stored(PODS, "a").metadata.annotations)
