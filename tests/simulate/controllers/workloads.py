"""Builds workloads, and worlds in which they run."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from scheduler.api.objects import PodCondition, PodStatus
from scheduler.simulate.controllers.apply import apply_workload
from scheduler.simulate.controllers.daemon_set import target_node
from scheduler.simulate.whatif.scale import make_missing_pods
from scheduler.simulate.workloads import API_VERSIONS, Workload, workload_of
from scheduler.simulate.world import World
from tests.builders import NodeBuilder, PodBuilder, node
from tests.simulate.whatif.worlds import read, world

if TYPE_CHECKING:
    from scheduler.api.meta import Model

CREATED = "2026-01-01T00:00:00Z"


def template(image: str = "app:1", **spec: Any) -> dict[str, Any]:
    return {"metadata": {"labels": {"app": "w"}}, "spec": {"containers": [{"name": "c", "image": image}], **spec}}


def workload(kind: str, metadata: Any = None, status: Any = None, **spec: Any) -> Workload:
    selector = {"app": "w"} if kind == "ReplicationController" else {"matchLabels": {"app": "w"}}
    value = {"apiVersion": API_VERSIONS[kind], "kind": kind, "metadata": {"name": "w", **(metadata or {})}}
    result = workload_of(value | {"spec": {"template": template(), "selector": selector, **spec}, "status": status}, "")
    assert result is not None
    return result


def pod_quota(pods: int) -> Model:
    return read(
        {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "q"}, "spec": {"hard": {"pods": str(pods)}}}
    )


def reconciled(*items: Workload | Model | NodeBuilder | PodBuilder) -> World:
    objects = world(*(item for item in items if not isinstance(item, Workload))).objects()
    result = World(objects, [item for item in items if isinstance(item, Workload)])
    make_missing_pods(result)
    return result


def running(item: Workload, *more: Model | NodeBuilder, ready: str = "True") -> World:
    """Return a world in which the workload is stored and its pods run, by default on n1."""
    result = reconciled(replace(item, stored=True), node("n1"), *more)
    status = PodStatus(phase="Running", conditions=(PodCondition(type="Ready", status=ready),))
    for pod in list(result.pods.values()):
        metadata = replace(pod.metadata, creation_timestamp=CREATED, uid=pod.metadata.name)
        result.put(
            replace(pod, metadata=metadata, spec=replace(pod.spec, node_name=target_node(pod) or "n1"), status=status)
        )
    return result


def applied(before: World, item: Workload) -> World:
    """Return a new world with `item` applied over the first workload."""
    return reconciled(*before.objects(), apply_workload(before.workloads[0], item), *before.workloads[1:])


def names(result: World) -> list[str]:
    return [name for _, name in result.pods]


def images(result: World) -> list[str]:
    return [pod.spec.containers[0].image for pod in result.pods.values()]


def findings(result: World) -> list[tuple[str, int]]:
    return [(each.kind, each.pods) for each in result.findings]
