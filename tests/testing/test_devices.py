"""What cases report about devices: new allocations, and the claims that PostFilter gives up."""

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


def decide(*objects: dict[str, Any], gpus: int = 0, **spec: Any) -> dict[str, Any]:
    container = {"name": "c", "image": "i", "resources": {"requests": {GPU: str(gpus)} if gpus else {}}}
    pod = {"metadata": {"name": "p", "namespace": "default", "uid": "u"}, "spec": {"containers": [container], **spec}}
    case = {"objects": [resource("DeviceClass", "gpus", {"extendedResourceName": GPU}), *objects], "pod": pod}
    found: dict[str, Any] = json.loads(json.dumps(CaseRunner(IN_TREE, FeatureGates()).run_line(json.dumps(case))))
    assert "error" not in found
    return found


def test_allocations_are_reported_by_node_and_claim() -> None:
    held = decide(*node("a"), *node("b"), claim(), **USES_CLAIM)["reserve"]
    assert {name: one["devices"] for name, one in held.items()} == {"a": ["d/a/g"], "b": ["d/b/g"]}
    assert held["b"]["claims"]["gpu"]["devices"] == {
        "results": [{"request": "r", "driver": "d", "pool": "b", "device": "g"}]
    }


def test_admin_access_uses_no_device() -> None:
    held = decide(*node("a"), claim(adminAccess=True), **USES_CLAIM)["reserve"]["a"]
    assert list(held["claims"]) == ["gpu"]
    assert "devices" not in held


def test_the_claim_for_extended_resources_is_reported() -> None:
    held = decide(*node("a"), gpus=1)["reserve"]["a"]
    assert (list(held["claims"]), held["devices"]) == (["<extended-resources>"], ["d/a/g"])


def test_a_device_plugin_needs_no_reservation() -> None:
    found = decide(*node("a", plugin_gpus=1), gpus=1)
    assert found["best"] == ["a"]
    assert "reserve" not in found


def test_no_empty_claim_is_reserved_for_what_a_device_plugin_provides() -> None:
    held = decide(*node("a", plugin_gpus=1), claim(), gpus=1, **USES_CLAIM)["reserve"]["a"]
    assert list(held["claims"]) == ["gpu"]


def test_a_deallocated_claim_is_reported() -> None:
    nowhere = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "nosuch", "operator": "Exists"}]}]}
    allocated = claim() | {"status": {"allocation": {"nodeSelector": nowhere}}}
    assert decide(*node("a"), allocated, **USES_CLAIM)["postfilter"]["deallocatedClaims"] == ["default/gpu"]


def test_a_deleted_leftover_claim_is_reported() -> None:
    leftover = claim("leftover")
    leftover["metadata"] |= {
        "annotations": {"resource.kubernetes.io/extended-resource-claim": "true"},
        "ownerReferences": [{"apiVersion": "v1", "kind": "Pod", "name": "p", "uid": "u", "controller": True}],
    }
    assert decide(*node("a"), leftover, gpus=1)["postfilter"]["deallocatedClaims"] == ["default/leftover"]


def test_nothing_is_reported_if_no_claim_is_given_up() -> None:
    assert "deallocatedClaims" not in decide(*node("a"), claim(count=2), **USES_CLAIM)["postfilter"]
