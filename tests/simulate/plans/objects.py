"""Builds the gangs and DRA objects of the tests of plans."""

from __future__ import annotations

from contextlib import asynccontextmanager
from typing import TYPE_CHECKING

from scheduler.client.kinds import resource_for_kind
from scheduler.simulate.gang_kinds import GROUP_KINDS
from scheduler.simulate.inputs.live import READ, READ_FOR_CREATION
from tests.app.live import write_kubeconfig
from tests.fakes.apiserver import FakeApiServer, reply
from tests.simulate.plans.test_consolidation import Object, node, pod

if TYPE_CHECKING:
    from collections.abc import AsyncIterator

    from tests.cli.runs import Run

DRA = "resource.k8s.io/v1"
GPU_CLASS = {
    "apiVersion": DRA,
    "kind": "DeviceClass",
    "metadata": {"name": "gpu"},
    "spec": {"extendedResourceName": "example.com/gpu"},
}
HALF_FULL = [*(node(name) for name in "abcd"), *(pod(f"on-{name}", name, 4) for name in "abcd")]
GANGS: dict[str, tuple[str, Object, Object, Object]] = {
    "kubernetes": (
        "scheduling.k8s.io/v1beta1",
        {"schedulingPolicy": {"gang": {"minCount": 2}}},
        {},
        {"schedulingGroup": {"podGroupName": "g"}},
    ),
    "coscheduling": (
        "scheduling.x-k8s.io/v1alpha1",
        {"minMember": 2},
        {"labels": {"scheduling.x-k8s.io/pod-group": "g"}},
        {},
    ),
    "volcano": (
        "scheduling.volcano.sh/v1beta1",
        {"minMember": 2},
        {"annotations": {"scheduling.k8s.io/group-name": "g"}},
        {"schedulerName": "volcano"},
    ),
}
"""The API version and spec of each kind of PodGroup, and the metadata and spec of its members."""


def pending(name: str, cpu: int, meta: Object | None = None, spec: Object | None = None) -> Object:
    """Return a pod without a node."""
    return pod(name, "", cpu, meta, spec) | {"status": {}}


def gang(kind: str, cpu: int = 8, spec: Object | None = None) -> list[Object]:
    """Return the PodGroup g and its pending members m0 and m1."""
    version, group, meta, own = GANGS[kind]
    members = [pending(name, cpu, meta, own | (spec or {})) for name in ("m0", "m1")]
    return [{"apiVersion": version, "kind": "PodGroup", "metadata": {"name": "g"}, "spec": group}, *members]


def gpu_nodes(names: str, gpus: int, *, shared: bool = False) -> list[Object]:
    """Return the class, and a node with a slice for each letter. A shared GPU has 10 units of memory."""
    extra = {"allowMultipleAllocations": True, "capacity": {"memory": {"value": "10"}}} if shared else {}
    objects = [GPU_CLASS]
    for name in names:
        spec = {
            "driver": "example.com",
            "nodeName": name,
            "pool": {"name": name, "generation": 1, "resourceSliceCount": 1},
            "devices": [{"name": f"g{index}", **extra} for index in range(gpus)],
        }
        objects += [node(name), {"apiVersion": DRA, "kind": "ResourceSlice", "metadata": {"name": name}, "spec": spec}]
    return objects


def claiming(template: str) -> Object:
    """Return the part of a pod's spec that asks for a claim from a template."""
    return {"resourceClaims": [{"name": "gpu", "resourceClaimTemplateName": template}]}


def template(name: str, count: int, memory: int = 0) -> Object:
    """Return a template for `count` GPUs, or for `memory` on each."""
    share = {"capacity": {"requests": {"memory": str(memory)}}} if memory else {}
    spec = {"devices": {"requests": [{"name": "r", "exactly": {"deviceClassName": "gpu", "count": count, **share}}]}}
    return {"apiVersion": DRA, "kind": "ResourceClaimTemplate", "metadata": {"name": name}, "spec": {"spec": spec}}


def gpu_pod(name: str, on: str, gpus: list[int], memory: int = 0, meta: Object | None = None) -> list[Object]:
    """Return a running pod, its template, and its claim, which holds these GPUs of its node."""
    share = {"shareID": f"share-{name}", "consumedCapacity": {"memory": str(memory)}} if memory else {}
    results = [{"request": "r", "driver": "example.com", "pool": on, "device": f"g{at}", **share} for at in gpus]
    selector = {"nodeSelectorTerms": [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": [on]}]}]}
    source, running = template(name, len(gpus), memory), pod(name, on, 0, meta, claiming(name))
    running["metadata"]["uid"] = name
    running["status"]["resourceClaimStatuses"] = [{"name": "gpu", "resourceClaimName": f"{name}-gpu"}]
    owner = {"apiVersion": "v1", "kind": "Pod", "name": name, "uid": name, "controller": True}
    claim = {
        "apiVersion": DRA,
        "kind": "ResourceClaim",
        "metadata": {"name": f"{name}-gpu", "ownerReferences": [owner]},
        "spec": source["spec"]["spec"],
        "status": {"allocation": {"devices": {"results": results}, "nodeSelector": selector}},
    }
    return [running, source, claim]


def wanting(count: int, memory: int = 0) -> list[Object]:
    """Return the pending pod big and its template."""
    return [pending("big", 0, spec=claiming("big")), template("big", count, memory)]


@asynccontextmanager
async def cluster_of(run: Run, objects: list[Object], forbidden: str = "") -> AsyncIterator[str]:
    """Serve the objects from a fake API server, and yield its kubeconfig. The kind `forbidden` may not be listed."""
    async with FakeApiServer() as server:
        for resource in (*READ, *READ_FOR_CREATION, *map(resource_for_kind, GROUP_KINDS.values())):
            items = [
                each | {"metadata": {"namespace": "default" if resource.namespaced else "", **each["metadata"]}}
                for each in objects
                if (each["apiVersion"], each["kind"]) == (resource.api_version, resource.kind)
            ]
            denial = reply({"kind": "Status", "code": 403, "reason": "Forbidden"}, 403)
            server.on("GET", resource.path(), denial if resource.kind == forbidden else reply({"items": items}))
        yield str(write_kubeconfig(run.directory / "kubeconfig", server))
