"""A cluster of many different applications, in memory: the objects of `bench/production.go` as watches send them."""

from __future__ import annotations

from typing import Any, Final

import msgspec

from e2e.perf.cycles import HOST, ZONE

_ZONES: Final = 3
_IMAGES_PER_NODE: Final = 30
_CREATED: Final = "2026-01-01T00:00:00Z"


def node_name(index: int) -> str:
    """Return the name of the node with this index."""
    return f"node-{index:05d}"


def node(index: int, applications: int) -> bytes:
    """Return a node with room for 110 pods and the images of 30 applications."""
    name = node_name(index)
    labels = {HOST: name, ZONE: _zone(index), "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64"}
    resources = {"cpu": "32", "memory": "128Gi", "pods": "110", "ephemeral-storage": "100Gi"}
    present = [(index * 31 + k * 47) % applications for k in range(_IMAGES_PER_NODE)]
    status = {
        "capacity": resources,
        "allocatable": resources,
        "conditions": [{"type": "Ready", "status": "True", "reason": "KubeletReady"}],
        "images": [{"names": [_image(app)], "sizeBytes": (50 + app % 400) << 20} for app in present],
    }
    return msgspec.json.encode({"metadata": {**_identity(name, index), "labels": labels}, "status": status})


def pod(index: int, app: int, node_index: int | None = None) -> bytes:
    """Return a replica of an application: running on a node, or pending if there is none."""
    selector = {"matchLabels": {"app.kubernetes.io/name": f"app-{app}"}}
    labels = {**selector["matchLabels"], "pod-template-hash": f"{app * 7919:x}"}
    requests = {"cpu": f"{20 + app % 190}m", "memory": f"{64 + app % 701}Mi"}
    resources = {"requests": requests, "limits": requests}
    spec: dict[str, Any] = {
        "schedulerName": "default-scheduler",
        "containers": [{"name": "main", "image": _image(app), "resources": resources}],
        "tolerations": [
            {"key": f"node.kubernetes.io/{key}", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 300}
            for key in ("not-ready", "unreachable")
        ],
    }
    if app % 3:
        term = {"weight": 100, "podAffinityTerm": {"labelSelector": selector, "topologyKey": HOST}}
        spec["affinity"] = {"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [term]}}
    if app % 2 == 0:
        spread = {"maxSkew": 1, "topologyKey": ZONE, "whenUnsatisfiable": "ScheduleAnyway", "labelSelector": selector}
        spec["topologySpreadConstraints"] = [spread]
    status: dict[str, Any] = {"phase": "Pending"}
    if node_index is not None:
        spec["nodeName"] = node_name(node_index)
        labels[ZONE] = _zone(node_index)  # the API server adds it on binding
        status = _running(resources)
    metadata = {
        **_identity(f"app-{app}-{index:06d}", index),
        "namespace": f"team-{app % 40}",
        "labels": labels,
        "annotations": {"example.com/config": "x" * 600},
    }
    return msgspec.json.encode({"metadata": metadata, "spec": spec, "status": status})


def _running(resources: dict[str, dict[str, str]]) -> dict[str, Any]:
    kinds = ("PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled")
    return {
        "phase": "Running",
        "startTime": _CREATED,
        "conditions": [{"type": kind, "status": "True", "lastTransitionTime": _CREATED} for kind in kinds],
        "containerStatuses": [{"name": "main", "allocatedResources": resources["requests"], "resources": resources}],
    }


def _identity(name: str, index: int) -> dict[str, str]:
    return {"name": name, "uid": f"{index:036d}", "resourceVersion": str(10**7 + index), "creationTimestamp": _CREATED}


def _image(app: int) -> str:
    return f"registry.example/team-{app % 40}/app-{app}:1.{app % 9}"


def _zone(node_index: int) -> str:
    return f"zone-{node_index % _ZONES}"
