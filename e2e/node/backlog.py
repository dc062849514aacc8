"""A full node: kube-scheduler has a backlog for it, and Berth's pods must preempt there."""

from __future__ import annotations

from typing import TYPE_CHECKING

from e2e import smoke
from e2e.controlplane.api import knows_class
from e2e.node import checks
from e2e.node.cluster import NODE, is_ready

if TYPE_CHECKING:
    from e2e.controlplane.api import Object, Objects
    from e2e.node.cluster import Cluster

PODS = "/api/v1/namespaces/default/pods"
NODES = "/api/v1/nodes"
REPLICAS = 3
_DEPLOYMENT = "/apis/apps/v1/namespaces/default/deployments/backlog"
_PRIORITY_CLASS = "urgent"
_CPU = "550m"
"""The guest has one CPU, so one such pod fits beside Berth's replicas."""


def fill(cluster: Cluster, seconds_to_end: int) -> None:
    """Create a Deployment for kube-scheduler, of which one pod runs. A deleted pod takes this long to end."""
    spec = _spec() | {"terminationGracePeriodSeconds": seconds_to_end + 30}
    spec["containers"][0]["lifecycle"] = {"preStop": {"sleep": {"seconds": seconds_to_end}}}
    labels = {"app": "backlog"}
    template = {"metadata": {"labels": labels}, "spec": spec}
    deployment = {"replicas": REPLICAS, "selector": {"matchLabels": labels}, "template": template}
    cluster.plane.api.create(_object("apps/v1", "Deployment", "backlog", spec=deployment))
    wait_until_full(cluster)


def wait_until_full(cluster: Cluster) -> None:
    """Wait until one pod of the Deployment runs, and kube-scheduler has rejected the others."""

    def full() -> bool:
        pods = _pods(cluster)
        checks.admitted(pods)
        reasons = [condition.get("reason") for pod in pods for condition in pod["status"].get("conditions", ())]
        return (sum(map(is_ready, pods)), reasons.count("Unschedulable")) == (1, REPLICAS - 1)

    cluster.wait("the node is full, and kube-scheduler has a backlog", full)


def remove(cluster: Cluster) -> None:
    """Delete the Deployment and wait until its pods are gone."""
    cluster.plane.api.delete(_DEPLOYMENT)
    cluster.wait("the backlog is gone", lambda: not _pods(cluster))


def add_preemptor(cluster: Cluster, name: str) -> None:
    """Create a pod for Berth that needs the room of the Deployment's pod."""
    api = cluster.plane.api
    api.apply(_object("scheduling.k8s.io/v1", "PriorityClass", _PRIORITY_CLASS, value=1000))
    pod = _object("v1", "Pod", name, spec=_spec() | {"schedulerName": "berth", "priorityClassName": _PRIORITY_CLASS})
    cluster.wait("admission has seen the PriorityClass", lambda: knows_class(api.create, pod))


def wait_until_admitted(cluster: Cluster, name: str) -> Object:
    """Return a pod once it is ready. Raises NodeError if the kubelet rejects it."""

    def running() -> Object:
        pod = cluster.plane.api.get(f"{PODS}/{name}")
        checks.admitted([pod])
        return pod if is_ready(pod) else {}

    return cluster.wait(f"pod {name} is ready", running)


def is_reserved(cluster: Cluster) -> bool:
    """Return whether the real node has Berth's taint."""
    return checks.is_reserved(cluster.plane.api.get(f"{NODES}/{NODE}"))


def _pods(cluster: Cluster) -> Objects:
    return cluster.plane.api.list(PODS, labelSelector="app=backlog")


def _object(api_version: str, kind: str, name: str, **fields: object) -> Object:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, **fields}


def _spec() -> Object:
    return {
        "nodeSelector": {"kubernetes.io/hostname": NODE},
        "automountServiceAccountToken": False,
        "containers": [{"name": "pause", "image": smoke.IMAGE, "resources": {"requests": {"cpu": _CPU}}}],
    }
