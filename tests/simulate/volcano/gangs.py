"""Manifests for simulations with a Volcano profile."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Any

from scheduler.api.volcano import API_VERSION, GROUP_NAME
from scheduler.sdk import simulate

if TYPE_CHECKING:
    from scheduler.sdk.simulation import SimulationResult
    from scheduler.simulate.group_report import GroupOutcome

EXAMPLE = Path(__file__).parents[3] / "docs/examples/volcano"
CONF, RECLAIM = str(EXAMPLE / "scheduler.conf"), str(EXAMPLE / "reclaim.conf")
Json = dict[str, Any]


def manifest(api_version: str, kind: str, name: str, **fields: Any) -> Json:
    """Return an object in the default namespace."""
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, "namespace": "default"}, **fields}


def with_meta(item: Json, **fields: Any) -> Json:
    """Return the object with more metadata."""
    return item | {"metadata": item["metadata"] | fields}


def node(name: str = "n", cpu: int = 4) -> Json:
    """Return a Node."""
    return manifest("v1", "Node", name, status={"allocatable": {"cpu": cpu, "memory": "8Gi", "pods": 99}})


def pod_spec(cpu: int | str = 1, **fields: Any) -> Json:
    """Return a pod spec with one container."""
    return {"containers": [{"name": "c", "resources": {"requests": {"cpu": cpu}}}], **fields}


def pod(name: str, member_of: str = "", cpu: int = 1, **fields: Any) -> Json:
    """Return a Pod, by default of the scheduler volcano."""
    item = manifest("v1", "Pod", name, spec=pod_spec(cpu, **{"schedulerName": "volcano", **fields}))
    return with_meta(item, annotations={GROUP_NAME: member_of} if member_of else {})


def group(name: str, size: int = 1, **fields: Any) -> Json:
    """Return a PodGroup."""
    return manifest(API_VERSION, "PodGroup", name, spec={"minMember": size, **fields})


def queue(name: str, **fields: Any) -> Json:
    """Return a Queue."""
    return manifest(API_VERSION, "Queue", name, spec=fields)


def task(name: str = "t", replicas: int = 1, cpu: int | str = 1, **fields: Any) -> Json:
    """Return a Job's task."""
    return {"name": name, "replicas": replicas, "template": {"spec": pod_spec(cpu)}, **fields}


def job(*tasks: Json, **fields: Any) -> Json:
    """Return the Volcano Job j."""
    return manifest("batch.volcano.sh/v1alpha1", "Job", "j", spec={"tasks": list(tasks), **fields})


def simulated(*objects: Json, **options: Any) -> SimulationResult:
    """Simulate the objects and a node with 4 CPUs."""
    return simulate([node(), *objects], **{"volcano_conf": CONF, **options})


def statuses(result: SimulationResult) -> dict[str, str]:
    """Return the status of each pod by name."""
    return {key.removeprefix("default/"): decision.status for key, decision in result.items()}


def groups(result: SimulationResult) -> dict[str, GroupOutcome]:
    """Return the groups by name."""
    assert result.volcano is not None
    return {each.group.removeprefix("default/"): each for each in result.volcano.groups}
