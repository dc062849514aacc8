"""Writing a world's changes to a running cluster."""

from __future__ import annotations

from scheduler.client.kinds import PERSISTENT_VOLUME_CLAIMS, PODS
from scheduler.client.memory import MemoryCluster
from scheduler.simulate.admission.create import create
from scheduler.simulate.cluster_world import ClusterWorld
from scheduler.simulate.storage.ephemeral import delete_pod
from tests.simulate.admission.objects import SCRATCH, new_pod, storage_class


def test_claims_reach_the_cluster_and_pods_do_not():
    cluster = MemoryCluster([storage_class()])
    world = ClusterWorld(cluster, "test")
    pod = create(world, new_pod(volumes=SCRATCH))
    (claim,) = cluster.list(PERSISTENT_VOLUME_CLAIMS)
    assert (claim.status.phase, claim.metadata.uid[:5], cluster.list(PODS)) == ("Bound", "test-", [])
    delete_pod(world, pod)
    assert not cluster.list(PERSISTENT_VOLUME_CLAIMS)
