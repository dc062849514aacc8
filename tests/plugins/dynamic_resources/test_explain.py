"""Why devices were rejected, and what would help."""

import pytest

from scheduler.api.devices import ResourceClaimStatus
from tests.builders import node
from tests.explain.whynot.cluster import Cluster
from tests.fakes.devices import (
    DRIVER,
    allocated,
    claim,
    device_class,
    exactly,
    first_available,
    gpu,
    gpus,
    model_is,
    resource_slice,
    taint_rule,
    user,
)

HALF = [{"counterSet": "card", "counters": {"cores": {"value": "2"}}}]
CARD = [{"name": "card", "counters": {"cores": {"value": "3"}}}]
SHARED = {"allowMultipleAllocations": True, "capacity": {"memory": {"value": "8Gi"}}}
CASES = {
    "selector": (
        [resource_slice("n", gpus(2)), claim("p", exactly(selectors=model_is("h100")))],
        f'gpu-0 and gpu-1 are rejected by the selector `device.attributes["{DRIVER}"].model == "h100"`',
        "dropDeviceSelector",
    ),
    "taint": (
        [resource_slice("n", gpus(1, taints=[{"key": "hot", "effect": "NoSchedule"}])), claim("p")],
        "gpu-0 is tainted with hot:NoSchedule",
        "tolerateDeviceTaint",
    ),
    "rule": (
        [resource_slice("n", gpus(1)), taint_rule("drain", pool="n"), claim("p")],
        "gpu-0 is tainted with down:NoSchedule",
        "deleteDeviceTaintRule",
    ),
    "in use": (
        [resource_slice("n", gpus(1)), claim("old", status=allocated("n", "gpu-0")), claim("p")],
        "needs 1 device: gpu-0 is in use",
        "releaseClaims",
    ),
    "counter": (
        [
            resource_slice("n", name="counters", count=2, sharedCounters=CARD),
            resource_slice("n", gpus(2, consumesCounters=HALF), count=2),
            claim("p", exactly(count=2)),
        ],
        "gpu-1 is short of counter cores in counter set card",
        "fewerDevices",
    ),
    "constraint": (
        [
            resource_slice("n", [gpu("a"), gpu("b", numa=1)]),
            claim("p", exactly(count=2), constraints=[{"matchAttribute": f"{DRIVER}/numa"}]),
        ],
        f"b is ruled out by the constraint matchAttribute: {DRIVER}/numa",
        "dropDeviceConstraint",
    ),
    "capacity": (
        [
            resource_slice("n", gpus(1, **SHARED)),
            claim("old", status=allocated("n", "gpu-0", shareID="x", consumedCapacity={"memory": "6Gi"})),
            claim("p", exactly(capacity={"requests": {"memory": "4Gi"}})),
        ],
        "gpu-0 is unable to provide 4Gi of capacity memory",
        "addNode",
    ),
    "alternatives": (
        [resource_slice("n", gpus(1)), claim("p", first_available({"count": 2}, {"selectors": model_is("l4")}))],
        "request r (alternative s0) of claim p needs 2 devices: the node has 1",
        "fewerDevices",
    ),
}


@pytest.mark.parametrize("case", CASES)
async def test_the_reason_is_named_and_the_suggestion_places_the_pod(case):
    objects, reason, kind = CASES[case]
    cluster, pod = Cluster([node("n")], objects=[device_class(), *objects]), user("p").build()
    assert any(reason in fact for fact in cluster.why_not(pod).facts)
    change = next(found.change for found in cluster.found(pod) if found.change.kind == kind)
    assert (await cluster.placed(pod, change)).node


@pytest.mark.parametrize(("model", "reason"), [("a100", "gpu-0 is in use"), ("t4", "gpu-0 and nic are rejected by")])
def test_devices_of_other_classes_are_named_only_if_the_class_has_none(model, reason):
    devices = [gpu("gpu-0", model="a100"), gpu("nic", model="other")]
    objects = [resource_slice("n", devices), claim("old", status=allocated("n", "gpu-0")), claim("p")]
    cluster = Cluster([node("n")], objects=[device_class(selectors=model_is(model)), *objects])
    (fact,) = cluster.why_not(user("p")).facts
    assert reason in fact
    assert ("nic" in fact) == (model == "t4")


def test_nodes_are_grouped_by_cause():
    objects = [resource_slice(name, gpus(1)) for name in "ab"] + [resource_slice("c", gpus(1), count=2)]
    objects += [claim(name, status=allocated(name, "gpu-0")) for name in "ab"]
    answer = Cluster([node(name) for name in "abcd"], objects=[device_class(), claim("p"), *objects]).why_not(user("p"))
    assert "2 have too few free devices for request r of claim p" in answer.sentence
    assert "1 has a resource pool that is being updated" in answer.sentence
    assert "1 has no devices of class gpu" in answer.sentence
    assert f"On c, pool c of {DRIVER} is being updated: 1 of 2 slices exist" in answer.facts


def test_explaining_leaves_an_unusable_allocation_alone():
    cluster = Cluster([node("n")], objects=[device_class(), claim("p", status=allocated("gone", "gpu-0", users=()))])
    assert "can't use the devices allocated to claim p" in cluster.why_not(user("p")).sentence
    assert cluster.state.objects.get("ResourceClaim", "default", "p").status != ResourceClaimStatus()
