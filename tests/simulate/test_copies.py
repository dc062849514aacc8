"""`--fill` creates its copies as a cluster would."""

from __future__ import annotations

import asyncio

import pytest

from scheduler.simulate.capacity import fill
from scheduler.simulate.progress import unseen
from scheduler.simulate.workloads import API_VERSIONS, workload_of
from tests.simulate.admission.objects import (
    CLAIM_SPEC,
    HOST,
    SCRATCH,
    csi_node,
    host,
    limit_range,
    make,
    new_pod,
    quota,
    storage_class,
)
from tests.simulate.simulating import simulation

LATE = storage_class(volumeBindingMode="WaitForFirstConsumer")


def workload(kind, **spec):
    labels = {"app": "w"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "c"}]}}
    spec |= {"template": template, "selector": labels if kind == "ReplicationController" else {"matchLabels": labels}}
    return workload_of({"apiVersion": API_VERSIONS[kind], "kind": kind, "metadata": {"name": "w"}, "spec": spec}, "")


def filled(*items, pod=None, **options):
    async def run():
        cluster = simulation(host("n"), *items)
        await cluster.run()
        return await fill(cluster, pod or options["workload"].template, unseen, **options)

    return asyncio.run(run())


def test_copies_get_limit_range_defaults():
    assert filled(limit_range(default={"cpu": 1}), pod=new_pod()).copies == 4


@pytest.mark.parametrize("allowed", [0, 2])
@pytest.mark.parametrize(("resource", "volumes"), [("pods", []), ("persistentvolumeclaims", SCRATCH)])
def test_a_quota_is_the_limit(allowed, resource, volumes):
    findings = []
    result = filled(LATE, quota({resource: allowed}), pod=new_pod(volumes=volumes), findings=findings)
    assert (result.copies, result.ended, result.rejected, findings) == (allowed, True, True, [])
    assert "exceeded quota: q" in result.message


@pytest.mark.parametrize("provisioning", [LATE, storage_class()])
def test_each_stateful_set_replica_has_its_own_volume(provisioning):
    database = workload("StatefulSet", volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": CLAIM_SPEC}])
    assert filled(provisioning, csi_node("n", allocatable={"count": 3}), workload=database).copies == 3


def test_volumes_use_up_storage_capacity():
    driver = make("CSIDriver", "csi", spec={"storageCapacity": True})
    capacity = make(
        "CSIStorageCapacity", storageClassName="fast", capacity="5Gi", nodeTopology={"matchLabels": {HOST: "n"}}
    )
    assert filled(LATE, driver, capacity, pod=new_pod(volumes=SCRATCH)).copies == 2


@pytest.mark.parametrize(
    ("kind", "nodes"),
    [("Deployment", 2), ("ReplicaSet", 2), ("StatefulSet", 2), ("ReplicationController", 2), ("Job", 1)],
)
def test_replicas_are_spread_by_default(kind, nodes):
    busy = new_pod("busy", {"cpu": "500m"}, nodeName="m")
    assert len(filled(host("m"), busy, workload=workload(kind), limit=2).where) == nodes
