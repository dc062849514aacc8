"""Manifests with devices, and a way to simulate them from the command line."""

from __future__ import annotations

import io
import json
from contextlib import redirect_stderr, redirect_stdout
from pathlib import Path
from typing import Any

from scheduler.cli.main import main

Manifest = dict[str, Any]
DRIVER = "gpu.example.com"
STORED = {"creationTimestamp": "2026-01-01T00:00:00Z"}


def manifest(kind: str, name: str, spec: Manifest, version: str = "resource.k8s.io/v1", **metadata: Any) -> Manifest:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, **metadata}, "spec": spec}


def selector(expression: str) -> list[Manifest]:
    return [{"cel": {"expression": expression}}]


def device_class(**spec: Any) -> Manifest:
    return manifest("DeviceClass", "gpu", {"selectors": selector(f'device.driver == "{DRIVER}"'), **spec})


def gpu_node(name: str, gpus: int = 1, cpu: int = 8, **device: Any) -> list[Manifest]:
    """Return a node and its slice."""
    node = manifest("Node", name, {}, "v1") | {"status": {"allocatable": {"cpu": str(cpu), "pods": "99"}}}
    devices = [{"name": f"gpu-{index}", **device} for index in range(gpus)]
    pool = {"name": name, "generation": 1, "resourceSliceCount": 1}
    return [
        node,
        manifest("ResourceSlice", name, {"driver": DRIVER, "nodeName": name, "pool": pool, "devices": devices}),
    ]


def requests(**exactly: Any) -> Manifest:
    return {"devices": {"requests": [{"name": "gpu", "exactly": {"deviceClassName": "gpu", **exactly}}]}}


def template(name: str = "one", **exactly: Any) -> Manifest:
    return manifest("ResourceClaimTemplate", name, {"spec": requests(**exactly)})


def claim(name: str, **exactly: Any) -> Manifest:
    return manifest("ResourceClaim", name, requests(**exactly))


def allocated(name: str, node: str, *pods: str, device: str = "gpu-0", **metadata: Any) -> Manifest:
    """Return a claim that holds a device of a node for these pods."""
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}
    results = [{"request": "gpu", "driver": DRIVER, "pool": node, "device": device}]
    status = {
        "allocation": {"devices": {"results": results}, "nodeSelector": {"nodeSelectorTerms": [term]}},
        "reservedFor": [{"resource": "pods", "name": each, "uid": f"uid-{each}"} for each in pods],
    }
    return manifest("ResourceClaim", name, requests(), **STORED, **metadata) | {"status": status}


def pod_spec(named: str = "", template: str = "one", cpu: int = 1, **spec: Any) -> Manifest:
    source = {"resourceClaimName": named} if named else {"resourceClaimTemplateName": template}
    container = {"name": "c", "image": "app:1", "resources": {"requests": {"cpu": str(cpu)}}}
    return {"containers": [container], "resourceClaims": [{"name": "gpu", **source}], **spec}


def pod(name: str, **spec: Any) -> Manifest:
    return manifest("Pod", name, pod_spec(**spec), "v1")


def extended_pod(name: str, **spec: Any) -> Manifest:
    """Return a pod that requests example.com/gpu."""
    container = {"name": "c", "resources": {"limits": {"example.com/gpu": "1"}}}
    return manifest("Pod", name, {"containers": [container], **spec}, "v1")


def running(name: str, node: str, device: str = "gpu-0", phase: str = "Running", **spec: Any) -> list[Manifest]:
    """Return a bound pod and its generated claim, as a cluster stores them."""
    status = {
        "phase": phase,
        "conditions": [{"type": "Ready", "status": "True"}],
        "resourceClaimStatuses": [{"name": "gpu", "resourceClaimName": f"{name}-gpu"}],
    }
    stored = manifest("Pod", name, pod_spec(nodeName=node, **spec), "v1", uid=f"uid-{name}", **STORED)
    owner = {"apiVersion": "v1", "kind": "Pod", "name": name, "uid": f"uid-{name}", "controller": True}
    return [stored | {"status": status}, allocated(f"{name}-gpu", node, name, device=device, ownerReferences=[owner])]


def workload(name: str, kind: str = "Deployment", **spec: Any) -> Manifest:
    labels = {"app": name}
    pods = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod_spec()}}
    return manifest(kind, name, pods | spec, "apps/v1")


def quota(hard: dict[str, str]) -> Manifest:
    return manifest("ResourceQuota", "q", {"hard": hard}, "v1")


def write(name: str, *objects: Manifest) -> str:
    Path(name).write_text(json.dumps(objects))
    return name


class Result:
    """The outcome of `berth simulate -o json` with these objects and flags, in the current directory."""

    def __init__(self, objects: list[Manifest], flags: str = "") -> None:
        inputs = ["-f", write("in.json", *objects)] if objects else []
        out, err = io.TextIOWrapper(io.BytesIO(), "utf-8", write_through=True), io.StringIO()
        with redirect_stdout(out), redirect_stderr(err):
            self.status = main(["simulate", "-o", "json", *inputs, *flags.split()])
        self.err = err.getvalue()
        self.json = json.loads(out.buffer.getvalue() or "{}")
        self.decisions = {each["pod"].removeprefix("default/"): each for each in self.json.get("decisions", ())}
        self.nodes = {name: each["node"] for name, each in self.decisions.items()}
        self.findings = [f"{one['kind']} {one['subject']}: {one['message']}" for one in self.json.get("findings", ())]


BASE = [device_class(), template()]
