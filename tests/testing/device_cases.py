"""Cases with devices."""

from __future__ import annotations

import json
from typing import Any

from scheduler.config.features import FeatureGates
from scheduler.plugins.registry import IN_TREE
from scheduler.testing.cases import CaseRunner

GPU = "example.com/gpu"
USES_CLAIM = {"resourceClaims": [{"name": "gpu", "resourceClaimName": "gpu"}]}


def resource(kind: str, name: str, spec: dict[str, Any], **metadata: Any) -> dict[str, Any]:
    return {"apiVersion": "resource.k8s.io/v1", "kind": kind, "metadata": {"name": name, **metadata}, "spec": spec}


def node(name: str, *, plugin_gpus: int = 0, **device: Any) -> list[dict[str, Any]]:
    """Return a node and its slice with one device."""
    room = {"cpu": "4", "memory": "8Gi", "pods": "10", GPU: str(plugin_gpus)}
    pool = {"name": name, "generation": 1, "resourceSliceCount": 1}
    spec = {"driver": "d", "pool": pool, "nodeName": name, "devices": [{"name": "g", **device}]}
    return [
        {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}, "status": {"allocatable": room}},
        resource("ResourceSlice", name, spec),
    ]


def claim(name: str = "gpu", **exactly: Any) -> dict[str, Any]:
    spec = {"devices": {"requests": [{"name": "r", "exactly": {"deviceClassName": "gpus", **exactly}}]}}
    return resource("ResourceClaim", name, spec, namespace="default", uid=f"uid-{name}")


def decide(*objects: dict[str, Any], gpus: int = 0, config: Any = None, **spec: Any) -> dict[str, Any]:
    container = {"name": "c", "image": "i", "resources": {"requests": {GPU: str(gpus)} if gpus else {}}}
    pod = {"metadata": {"name": "p", "namespace": "default", "uid": "u"}, "spec": {"containers": [container], **spec}}
    case = {
        "objects": [resource("DeviceClass", "gpus", {"extendedResourceName": GPU}), *objects],
        "pod": pod,
        "config": config,
    }
    found: dict[str, Any] = json.loads(json.dumps(CaseRunner(IN_TREE, FeatureGates()).run_line(json.dumps(case))))
    assert "error" not in found
    return found
