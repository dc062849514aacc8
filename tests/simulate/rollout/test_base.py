"""Admission, storage and preemption during a rollout."""

import pytest
from msgspec.structs import replace

from scheduler.api.admission import ResourceQuota
from scheduler.api.decode import decode_as
from scheduler.api.objects import StorageClass
from tests.simulate.rollout.rolling import changed, outcome, workload

KINDS = ("Deployment", "StatefulSet", "DaemonSet")
QUOTA = decode_as(ResourceQuota, {"metadata": {"name": "q"}, "spec": {"hard": {"requests.cpu": "3"}}})


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize(("cpu", "counts"), [(1, (0, 3, 0)), (2, (2, 0, 0))])
def test_deleted_pods_free_their_quota(kind: str, cpu: int, counts: tuple[int, int, int]) -> None:
    result = outcome(changed(workload(kind, "old"), workload(kind, "new", cpu, maxUnavailable=1), [9] * 3, QUOTA))
    assert (result.counts, "exceeded quota" in result.stuck) == (counts, cpu == 2)


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("mode", ["Immediate", "WaitForFirstConsumer"])
def test_new_pods_get_new_ephemeral_volumes(kind: str, mode: str) -> None:
    disks = decode_as(StorageClass, {"metadata": {"name": "disk"}, "provisioner": "csi", "volumeBindingMode": mode})
    claim = {"storageClassName": "disk", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1"}}}
    pod = {"volumes": [{"name": "scratch", "ephemeral": {"volumeClaimTemplate": {"spec": claim}}}]}
    world = changed(workload(kind, "old", pod=pod), workload(kind, "new", pod=pod), [9] * 3, disks)
    assert outcome(world).counts == (0, 3, 0)


@pytest.mark.parametrize("kind", ["Deployment", "DaemonSet"])
def test_new_pods_may_preempt_old_ones(kind: str) -> None:
    new = workload(kind, "new", pod={"priorityClassName": "system-node-critical"}, maxSurge=1, maxUnavailable=0)
    result = outcome(changed(workload(kind, "old"), new, [1] * 3))
    assert (result.counts, result.stuck) == ((0, 3, 0), "")


@pytest.mark.parametrize("kind", KINDS)
def test_terminating_pod_does_not_block(kind: str) -> None:
    world = changed(workload(kind, "old"), workload(kind, "new", maxUnavailable=1), [1] * 3)
    pod = next(iter(world.pods.values()))
    world.put(replace(pod, metadata=replace(pod.metadata, deletion_timestamp="2026-01-01T00:00:00Z")))
    assert outcome(world).counts == (0, 3, 0)
