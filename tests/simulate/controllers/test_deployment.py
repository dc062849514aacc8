"""The Deployment controller."""

from __future__ import annotations

import asyncio

import pytest

from scheduler.api.objects import ReplicaSet
from scheduler.simulate.whatif.scale import Scale
from tests.builders import node
from tests.simulate.controllers.workloads import (
    applied,
    findings,
    images,
    names,
    reconciled,
    running,
    template,
    workload,
)
from tests.simulate.simulating import simulation


def test_replicas_belong_to_a_replica_set_that_selects_them() -> None:
    result = reconciled(workload("Deployment"))
    (replica_set,), (replica,) = result.of(ReplicaSet).values(), result.pods.values()
    assert replica_set.spec.selector is not None
    assert replica_set.spec.selector.match_labels == replica.metadata.labels
    assert [(each.kind, each.name) for each in replica.metadata.owner_references] == [
        ("ReplicaSet", replica_set.metadata.name)
    ]


@pytest.mark.parametrize("replicas", [0, 1, 20])
def test_a_manifest_scales_the_running_replica_set(replicas: int) -> None:
    result = applied(running(workload("Deployment", replicas=2)), workload("Deployment", replicas=replicas))
    assert (len(result.pods), len(result.of(ReplicaSet)), result.rollouts) == (replicas, 1, {})


def test_a_paused_deployment_scales_only_an_existing_revision() -> None:
    paused = workload("Deployment", replicas=2, paused=True, template=template("app:2"))
    assert images(reconciled(paused)) == []
    assert images(applied(running(workload("Deployment")), paused)) == ["app:1", "app:1"]


def test_the_stored_replica_set_of_the_template_is_reused_and_cannot_be_scaled() -> None:
    metadata = {"name": "w-h", "ownerReferences": [{"kind": "Deployment", "name": "w", "controller": True}]}
    hashed = template() | {"metadata": {"labels": {"app": "w", "pod-template-hash": "h"}}}
    result = reconciled(workload("Deployment"), workload("ReplicaSet", metadata, replicas=0, template=hashed))
    Scale("ReplicaSet", "", "w-h", 5).apply(result)
    assert (names(result), findings(result), result.rollouts) == (["w-h-new-1"], [("NotSimulated", 0)], {})


def test_replicas_are_spread_although_one_node_is_much_larger() -> None:
    sizes = {"big": 64, "s1": 4, "s2": 4}
    nodes = [
        node(name).label({"kubernetes.io/hostname": name}).capacity(cpu=str(size), memory=f"{size}Gi")
        for name, size in sizes.items()
    ]
    containers = [{"name": "c", "resources": {"requests": {"cpu": "500m", "memory": "512Mi"}}}]
    objects = reconciled(workload("Deployment", replicas=3, template=template(containers=containers)), *nodes).objects()
    assert {each.node for each in asyncio.run(simulation(*objects).run())} == set(sizes)
    without = [item for item in objects if not isinstance(item, ReplicaSet)]
    assert {each.node for each in asyncio.run(simulation(*without).run())} == {"big"}
