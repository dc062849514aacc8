"""Checks that the real API server's defaults do not make a workload differ from its manifest."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import pytest

from scheduler.simulate.controllers.apply import apply_workload
from scheduler.simulate.workloads import API_VERSIONS, workload_of

if TYPE_CHECKING:
    from e2e.controlplane import ControlPlane

CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1024Mi"}}}
FIELD = {"fieldRef": {"fieldPath": "metadata.name"}}
CONTAINER = {
    "name": "main",
    "image": "example.com:5000/app",
    "ports": [{"containerPort": 80}],
    "env": [
        {"name": "A", "value": ""},
        {"name": "B", "valueFrom": FIELD},
        {"name": "C", "valueFrom": {"resourceFieldRef": {"resource": "limits.cpu"}}},
    ],
    "resources": {"limits": {"cpu": 0.5, "memory": "1.5Gi"}},
    "livenessProbe": {"httpGet": {"port": 80}, "initialDelaySeconds": 0},
    "readinessProbe": {"grpc": {"port": 81}},
    "lifecycle": {"preStop": {"httpGet": {"port": 80}}},
    "volumeMounts": [{"name": "v0", "mountPath": "/v", "readOnly": False}],
}
VOLUMES: list[dict[str, Any]] = [
    {},
    {"emptyDir": {"sizeLimit": "0.5Gi"}},
    {"configMap": {"name": "c"}},
    {"secret": {"secretName": "s"}},
    {"hostPath": {"path": "/var"}},
    {"downwardAPI": {"items": [{"path": "p", **FIELD}]}},
    {"projected": {"sources": [{"serviceAccountToken": {"path": "t"}}]}},
    {"ephemeral": {"volumeClaimTemplate": {"spec": CLAIM}}},
    {"image": {"reference": "data:1"}},
    {"iscsi": {"targetPortal": "portal", "iqn": "iqn.2001-04.com.example:disk", "lun": 0}},
    {"rbd": {"monitors": ["m"], "image": "i"}},
    {"azureDisk": {"diskName": "d", "diskURI": "https://example.com/d"}},
]


def manifest(kind: str, namespace: str, account: str) -> dict[str, Any]:
    """Return a workload that leaves many fields to their defaults."""
    pod = {
        "containers": [CONTAINER],
        "initContainers": [{"name": "init", "image": "init:1"}],
        "volumes": [{"name": f"v{number}", **source} for number, source in enumerate(VOLUMES)],
        "serviceAccountName": account,
        "hostNetwork": True,
        "nodeSelector": {},
        **({"restartPolicy": "Never"} if "Job" in kind else {}),
    }
    spec: dict[str, Any] = {"template": {"metadata": {"labels": {"app": "w"}}, "spec": pod}}
    if API_VERSIONS[kind] == "apps/v1":
        spec["selector"] = {"matchLabels": {"app": "w"}}
    if kind == "StatefulSet":
        spec["volumeClaimTemplates"] = [{"metadata": {"name": "data"}, "spec": CLAIM}]
    if kind == "CronJob":
        spec = {"schedule": "@daily", "jobTemplate": {"spec": spec}}
    return {
        "apiVersion": API_VERSIONS[kind],
        "kind": kind,
        "metadata": {"name": "w", "namespace": namespace},
        "spec": spec,
    }


@pytest.mark.parametrize("kind", API_VERSIONS)
def test_only_an_edit_differs_from_the_stored_object(control_plane: ControlPlane, namespace: str, kind: str) -> None:
    prefix = "api" if API_VERSIONS[kind] == "v1" else "apis"
    path = f"/{prefix}/{API_VERSIONS[kind]}/namespaces/{namespace}/{kind.lower()}s?dryRun=All"
    stored = workload_of(control_plane.api.request("POST", path, manifest(kind, namespace, "first")), "cluster")
    for account in ("first", "second"):
        new = workload_of(manifest(kind, namespace, account), "file")
        assert new is not None
        result = apply_workload(stored, new)
        assert (result.stored and not result.immutable_field) == (account == "first")
