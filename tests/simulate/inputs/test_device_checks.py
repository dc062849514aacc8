"""Invalid device objects are rejected with their field."""

from __future__ import annotations

from typing import Any

import pytest

from scheduler import sdk
from scheduler.assembly.errors import ManifestError
from tests.simulate.devices.gpus import STORED, Manifest, claim, gpu_node, manifest, requests, template


def devices(**fields: Any) -> Manifest:
    return manifest("ResourceClaim", "c", {"devices": requests()["devices"] | fields})


def gpu_slice(device: Manifest | None = None, **spec: Any) -> Manifest:
    item = gpu_node("a", **(device or {}))[1]
    return item | {"spec": item["spec"] | spec}


@pytest.mark.parametrize(
    ("item", "message"),
    [
        (devices(requests=[{"name": "r", "deviceClassName": "gpu"}]), "requests[0]: set either exactly or firstAvail"),
        (devices(requests=requests()["devices"]["requests"] * 2), "requests[1].name: 'gpu' is a duplicate name"),
        (devices(requests=[{"name": "r", "firstAvailable": [{"name": "s"}]}]), "[0].deviceClassName: missing"),
        (devices(constraints=[{"matchAttribute": "numa"}]), "'numa' needs a domain"),
        (devices(constraints=[{"matchAttribute": "a.io/b", "requests": ["x"]}]), "the claim has no request 'x'"),
        (claim("c", count=-1), "exactly.count: must be greater than zero"),
        (claim("c", allocationMode="all"), "allocationMode: must be ExactCount or All"),
        (claim("c", selectors=[{"expression": "true"}]), "selectors[0].cel.expression: missing"),
        (template(capacity={"requests": {"memory": "4GB"}}), "capacity.requests[memory]: '4GB' is not a quantity"),
        (gpu_slice({"capacity": {"memory": {"value": "80 Gi"}}}), "devices[0].capacity[memory]: '80 Gi' is not a"),
        (gpu_slice({"attributes": {"model": {"value": "L4"}}}), "attributes[model]: set exactly one of int,"),
        (gpu_slice({"taints": [{"key": "k"}]}), "taints[0].effect: must be one of"),
        (gpu_slice(sharedCounters=[{"name": "s", "counters": {"m": {"value": "-1"}}}]), "must not be negative"),
        (gpu_slice(pool={"name": "a"}), "spec.pool.resourceSliceCount: must be"),
        (gpu_slice(allNodes=True), "spec: set exactly one of nodeName,"),
    ],
)
def test_an_invalid_object_is_named_with_its_field(item: Manifest, message: str) -> None:
    with pytest.raises(ManifestError) as caught:
        sdk.simulate(item)
    assert f"{item['kind']} {item['metadata']['name']}: " in str(caught.value)
    assert message in str(caught.value)


def test_a_stored_slice_may_have_attributes_of_other_types() -> None:
    item = gpu_slice({"attributes": {"links": {"ints": [1]}}})
    item["metadata"] |= STORED
    assert sdk.simulate(item) == {}
