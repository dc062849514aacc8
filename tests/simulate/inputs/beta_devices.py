"""Device objects that use every field of v1beta1 and v1beta2 that Kubernetes v1.37.2 enables by default."""

from __future__ import annotations

from tests.simulate.devices.gpus import DRIVER, Manifest, manifest, selector

TAINT = {"key": "example.com/repair", "value": "soon", "effect": "NoSchedule", "timeAdded": "2026-01-01T00:00:00Z"}
TOLERATION = {"key": "example.com/repair", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 5}
RACK = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "rack", "operator": "In", "values": ["a"]}]}]}
CONFIG = {"opaque": {"driver": DRIVER, "parameters": {"basic": {"count": 1}}}}
DEVICES = {
    "full": {
        "attributes": {"model": {"string": "a100"}, "index": {"int": 0}, "v": {"version": "1.0.0"}},
        "capacity": {"memory": {"value": "40Gi", "requestPolicy": {"default": "1Gi", "validValues": ["1Gi", "2Gi"]}}},
        "consumesCounters": [{"counterSet": "gpu-0", "counters": {"memory": {"value": "40Gi"}}}],
        "nodeName": "a",
        "taints": [TAINT],
        "bindsToNode": True,
        "bindingConditions": ["Attached"],
        "bindingFailureConditions": ["Failed"],
        "allowMultipleAllocations": True,
    },
    "in-rack": {"nodeSelector": RACK},
    "anywhere": {"allNodes": True},
}
EXACT = {
    "two": {
        "deviceClassName": "gpu",
        "selectors": selector("device.driver != ''"),
        "allocationMode": "ExactCount",
        "count": 2,
        "tolerations": [TOLERATION],
        "capacity": {"requests": {"memory": "1Gi"}},
    },
    "all": {"deviceClassName": "gpu", "allocationMode": "All", "adminAccess": True},
}
STATUS = {
    "allocation": {
        "devices": {"results": [{"request": "two", "driver": DRIVER, "pool": "p", "device": "in-rack"}]},
        "nodeSelector": RACK,
    },
    "reservedFor": [{"resource": "pods", "name": "p", "uid": "uid-p"}],
}


def objects(version: str, name: str = "x", namespace: str = "default") -> list[Manifest]:
    """Return an object of each kind. The rule of v1beta1, which lacks that kind, is in v1alpha3."""
    is_flat = version != "v1beta1"
    devices = [{"name": key, **(each if is_flat else {"basic": each})} for key, each in DEVICES.items()]
    requests = [{"name": key, **({"exactly": each} if is_flat else each)} for key, each in EXACT.items()]
    requests.append({"name": "either", "firstAvailable": [{"name": "big", **EXACT["two"]}]})
    constraints = [{"requests": ["two", "either/big"], "matchAttribute": f"{DRIVER}/model"}]
    claim = {"devices": {"requests": requests, "constraints": constraints, "config": [CONFIG]}}
    pool = {"driver": DRIVER, "pool": {"name": "p", "generation": 1, "resourceSliceCount": 2}}
    counters = [{"name": "gpu-0", "counters": {"memory": {"value": "40Gi"}}}]
    class_ = {"selectors": selector("true"), "config": [CONFIG], "extendedResourceName": "example.com/gpu"}
    rule = {"deviceSelector": {"driver": DRIVER, "pool": "p", "device": "full"}, "taint": TAINT}
    api = f"resource.k8s.io/{version}"
    return [
        manifest("DeviceClass", name, class_, api),
        manifest("ResourceSlice", name, pool | {"perDeviceNodeSelection": True, "devices": devices}, api),
        manifest("ResourceSlice", f"{name}-counters", pool | {"nodeName": "a", "sharedCounters": counters}, api),
        manifest("ResourceClaim", name, claim, api, namespace=namespace) | {"status": STATUS},
        manifest("ResourceClaimTemplate", name, {"spec": claim}, api, namespace=namespace),
        manifest("DeviceTaintRule", name, rule, api.replace("v1beta1", "v1alpha3")),
    ]
