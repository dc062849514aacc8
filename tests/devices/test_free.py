"""The view of free device capacity."""

import numpy as np
import pytest

from scheduler.api.devices import ExactDeviceRequest
from scheduler.sdk.devices import DeviceRequests, free_devices
from tests.fakes.devices import (
    DRIVER,
    allocated,
    claim,
    cluster_with,
    exactly,
    gpu,
    gpus,
    model_is,
    resource_slice,
    selectors,
    taint_rule,
)

SHAREABLE = {"allowMultipleAllocations": True, "capacity": {"memory": {"value": "40Gi"}, "cores": {"value": "100"}}}
SHARE = {"shareID": "s", "consumedCapacity": {"memory": "30Gi", "cores": "10"}}
ROW = np.arange(1)


def request(**fields):
    return claim("c", exactly(**fields)).spec.devices.requests[0].exactly


def share(memory, cores="1"):
    return request(capacity={"requests": {"memory": memory, "cores": cores}})


def room(cluster, wanted, after=None):
    view = free_devices(cluster)
    requests, amounts = DeviceRequests([view.match(wanted)]), view.amounts(ROW)
    assert amounts.tolist() == view.amounts_without(ROW, ()).tolist()
    if after is not None:
        view.take(amounts, ROW, view.match(after), 1)
    found = view.room(amounts, ROW, requests)
    return found.slots.item(), found.free.item()


def test_a_node_lists_what_is_left_of_each_device():
    devices = [gpu("shared", **SHAREABLE), gpu("taken"), gpu("idle")]
    claims = claim("a", status=allocated("n", "shared", **SHARE)), claim("b", status=allocated("n", "taken"))
    view = free_devices(cluster_with(resource_slice("n", devices), *claims))
    assert [(each.device.name, each.available, each.free) for each in view.on_node("n")] == [
        ("shared", True, {"memory": 1000 * 10 << 30, "cores": 90_000}),
        ("taken", False, {}),
        ("idle", True, {}),
    ]
    assert all(each.available for each in view.on_node("n", without=[("default", "b")]))


def test_room_follows_claims_and_taints():
    cluster = cluster_with(resource_slice("n", [*gpus(3), gpu("small", "l4")]))
    wanted = request(selectors=model_is("a100"))
    assert room(cluster, wanted) == (3, 3000)
    cluster.set_object("ResourceClaim", claim("a", status=allocated("n", "gpu-0")))
    assert room(cluster, wanted) == (2, 2000)
    cluster.set_object("DeviceTaintRule", taint_rule("down", device="gpu-1"))
    assert room(cluster, wanted) == (1, 1000)
    cluster.remove_object("ResourceClaim", "default", "a")
    assert room(cluster, wanted, after=request()) == (1, 1000)


def test_a_share_is_limited_by_each_capacity_and_taken_from_the_first_device_with_room():
    cluster = cluster_with(
        resource_slice("n", gpus(2, **SHAREABLE)), claim("a", status=allocated("n", "gpu-0", **SHARE))
    )
    assert room(cluster, share("10Gi")) == (5, 1250)
    assert room(cluster, share("1Gi", cores="95")) == (1, 1000)
    assert room(cluster, share("10Gi"), after=share("5Gi")) == (4, 1000)
    assert room(cluster, share("10Gi"), after=share("15Gi")) == (3, 875)


def test_a_device_whose_counters_are_used_up_is_not_free():
    counters = resource_slice("n", name="c", count=2, sharedCounters=[{"name": "s", "counters": {"m": {"value": "2"}}}])
    parts = [
        gpu(name, consumesCounters=[{"counterSet": "s", "counters": {"m": {"value": amount}}}])
        for name, amount in (("half", "1"), ("other", "1"), ("whole", "2"))
    ]
    cluster = cluster_with(counters, resource_slice("n", parts, count=2), claim("a", status=allocated("n", "half")))
    assert room(cluster, request()) == (1, 1000)


def test_a_pool_for_several_nodes_is_left_out():
    assert free_devices(cluster_with(resource_slice("all", gpus(2), allNodes=True))).on_node("n") == []


@pytest.mark.parametrize(
    "wanted",
    [
        ExactDeviceRequest(device_class_name="missing"),
        request(selectors=selectors("[1, 2].all (x, x > 0)")),
        request(selectors=selectors(" || ".join(["device.driver == 'other'"] * 30))),
        request(selectors=selectors(f'device.attributes["{DRIVER}"].numa == 7')),
    ],
    ids=["no-class", "loop", "long", "unique-attribute"],
)
def test_selectors_that_could_delay_other_tenants_are_not_evaluated(wanted):
    names = [f"n{index}" for index in range(70)]
    slices = [resource_slice(name, [gpu("g", numa=index)]) for index, name in enumerate(names)]
    view = free_devices(cluster_with(*slices, nodes=names))
    assert view.match(wanted) is None
    assert view.match(request(selectors=model_is("a100"))) is not None
