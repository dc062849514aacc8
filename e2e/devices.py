"""Manifests of resource.k8s.io/v1, and a control plane with the controllers that claims depend on."""

from __future__ import annotations

from typing import Any

Object = dict[str, Any]

API_VERSION = "resource.k8s.io/v1"
CONTROL_PLANE: dict[str, Any] = {
    "kube_controller_manager": True,
    "controllers": ("resourceclaim-controller", "garbage-collector-controller"),
    "controller_manager_arguments": ("--kube-api-qps=500", "--kube-api-burst=500"),
}
"""Fields of `Options`. Claims are created from templates, deallocated, and deleted with their pods."""


def manifest(kind: str, name: str, namespace: str = "", **spec: Any) -> Object:
    """Return an object with this spec."""
    metadata = {"name": name, "namespace": namespace} if namespace else {"name": name}
    return {"apiVersion": API_VERSION, "kind": kind, "metadata": metadata, "spec": spec}


def selectors(*expressions: str) -> list[Object]:
    """Return CEL selectors."""
    return [{"cel": {"expression": expression}} for expression in expressions]


def device_class(driver: str, **spec: Any) -> Object:
    """Return a class of all devices of a driver, named after the driver."""
    return manifest("DeviceClass", driver, selectors=selectors(f'device.driver == "{driver}"'), **spec)


def pool(driver: str, name: str, count: int, *, node: str = "", **device: Any) -> Object:
    """Return a pool of one slice with the devices `gpu-0`, `gpu-1`, ..., on one node or else for all nodes."""
    return manifest(
        "ResourceSlice",
        f"{name}.{driver}",
        driver=driver,
        pool={"name": name, "generation": 1, "resourceSliceCount": 1},
        devices=[{"name": f"gpu-{number}", **device} for number in range(count)],
        **({"nodeName": node} if node else {"allNodes": True}),
    )


def request(driver: str, name: str = "gpu", **exactly: Any) -> Object:
    """Return a request for a device of `device_class(driver)`."""
    return {"name": name, "exactly": {"deviceClassName": driver, **exactly}}


def claim(name: str, namespace: str, *requests: Object, **devices: Any) -> Object:
    """Return a ResourceClaim."""
    return manifest("ResourceClaim", name, namespace, devices={"requests": list(requests), **devices})


def template(name: str, namespace: str, *requests: Object) -> Object:
    """Return a ResourceClaimTemplate."""
    return manifest("ResourceClaimTemplate", name, namespace, spec={"devices": {"requests": list(requests)}})


def using(claim_name: str) -> Object:
    """Return the fields of a pod spec that use an existing claim."""
    return {"resourceClaims": [{"name": "gpu", "resourceClaimName": claim_name}]}


def from_template(template_name: str) -> Object:
    """Return the fields of a pod spec that get a claim from a template."""
    return {"resourceClaims": [{"name": "gpu", "resourceClaimTemplateName": template_name}]}


def allocated(stored_claim: Object) -> list[str]:
    """Return a claim's devices as "driver/pool/device"."""
    results = stored_claim.get("status", {}).get("allocation", {}).get("devices", {}).get("results", ())
    return [f"{each['driver']}/{each['pool']}/{each['device']}" for each in results]


def reserved_for(stored_claim: Object) -> list[str]:
    """Return the names of the pods for which a claim is reserved."""
    return [consumer["name"] for consumer in stored_claim.get("status", {}).get("reservedFor", ())]
