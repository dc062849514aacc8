"""Which devices the search chooses. The conformance cases compare it with kube-scheduler's."""

import pytest

from scheduler.devices.requests import AllocationError
from scheduler.devices.results import allocation_of
from scheduler.devices.search import Search
from scheduler.devices.state import devices_of
from tests.builders import node, state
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
)

NUMA = f"{DRIVER}/numa"
SHARED = {"allowMultipleAllocations": True, "capacity": {"memory": {"value": "10Gi"}}}


def search(objects, *claims, tick=lambda: None):
    cluster = state([node("n")])
    for each in (device_class(), *objects):
        cluster.set_object(type(each).__name__, each)
    return Search(devices_of(cluster), claims, cluster.nodes.node(0), tick)


def chosen(objects, *claims):
    found = search(objects, *claims)
    return [pick.entry.device.name for picks in found.picks.by_claim for pick in picks] if found.run() else None


def memory(amount):
    return exactly(capacity={"requests": {"memory": amount}})


def test_devices_in_use_are_skipped_except_for_admin_access():
    objects = [resource_slice("n", gpus(3)), claim("old", status=allocated("n", "gpu-0"))]
    assert chosen(objects, claim("c", exactly(count=2))) == ["gpu-1", "gpu-2"]
    assert chosen(objects, claim("c", exactly(count=3))) is None
    assert chosen(objects, claim("c", exactly(count=3, adminAccess=True))) == ["gpu-0", "gpu-1", "gpu-2"]
    assert chosen(objects, claim("c", exactly(allocationMode="All"))) is None


def test_an_earlier_claim_gives_way_to_a_later_one():
    objects = [resource_slice("n", [gpu("a", "h100"), gpu("b")])]
    assert chosen(objects, claim("any"), claim("picky", exactly(selectors=model_is("h100")))) == ["b", "a"]


def test_constraints():
    objects = [resource_slice("n", [gpu("a", numa=0), gpu("b", numa=1), gpu("c", numa=1)])]
    assert chosen(objects, claim("c", exactly(count=2), constraints=[{"matchAttribute": NUMA}])) == ["b", "c"]
    assert chosen(objects, claim("c", exactly(count=2), constraints=[{"distinctAttribute": NUMA}])) == ["a", "b"]
    assert chosen(objects, claim("c", exactly(count=3), constraints=[{"distinctAttribute": NUMA}])) is None


def test_the_first_alternative_that_fits_is_used():
    request = first_available({"selectors": model_is("h100")}, {"count": 33}, {"count": 2})
    assert chosen([resource_slice("n", gpus(2))], claim("c", request)) == ["gpu-0", "gpu-1"]


def test_taints_of_devices_and_rules():
    tainted = gpu("a", taints=[{"key": "down", "effect": "NoExecute"}])
    objects = [resource_slice("n", [tainted, gpu("b"), gpu("c")]), taint_rule("rule", device="b")]
    assert chosen(objects, claim("c")) == ["c"]
    assert chosen(objects, claim("c", exactly(tolerations=[{"key": "down", "effect": "NoSchedule"}]))) == ["b"]


def test_partitions_share_their_counters():
    def part(name, amount):
        return gpu(name, consumesCounters=[{"counterSet": "card", "counters": {"memory": {"value": amount}}}])

    counters = [{"name": "card", "counters": {"memory": {"value": "80Gi"}}}]
    objects = [
        resource_slice("n", name="counters", count=2, sharedCounters=counters),
        resource_slice("n", [part("whole", "80Gi"), part("left", "40Gi"), part("right", "40Gi")], count=2),
    ]
    assert chosen(objects, claim("c", exactly(count=2))) == ["left", "right"]
    assert chosen([*objects, claim("old", status=allocated("n", "left"))], claim("c")) == ["right"]
    assert chosen([*objects, claim("old", status=allocated("n", "whole"))], claim("c")) is None


def test_a_shared_device_is_limited_by_its_capacity():
    share = allocated("n", "gpu-0", shareID="x", consumedCapacity={"memory": "4Gi"})
    objects = [resource_slice("n", gpus(1, **SHARED)), claim("old", status=share)]
    assert chosen(objects, claim("a", memory("3Gi")), claim("b", memory("3Gi"))) == ["gpu-0", "gpu-0"]
    assert chosen(objects, claim("a", memory("3Gi")), claim("b", memory("3073Mi"))) is None


def test_a_device_that_is_no_longer_shared_stays_in_use():
    objects = [resource_slice("n", gpus(1)), claim("old", status=allocated("n", "gpu-0", shareID="x"))]
    assert chosen(objects, claim("c")) is None


def test_a_request_is_rounded_up_by_the_policy():
    policy = {"default": "1Gi", "validRange": {"min": "1Gi", "step": "1Gi"}}
    device = gpu("a", allowMultipleAllocations=True, capacity={"memory": {"value": "8Gi", "requestPolicy": policy}})
    wanted = claim("c", memory("1500Mi"))
    found = search([resource_slice("n", [device])], wanted)
    assert found.run()
    (result,) = allocation_of(wanted, found.picks.by_claim[0], "n").devices.results
    assert (result.consumed_capacity, len(result.share_id)) == ({"memory": "2Gi"}, 36)


def test_only_the_newest_complete_generation_counts():
    old = resource_slice("n", [gpu("old")], name="old")
    assert chosen([old, resource_slice("n", [gpu("new")], generation=2)], claim("c")) == ["new"]
    assert chosen([old, resource_slice("n", [gpu("new")], generation=2, count=2)], claim("c")) is None


@pytest.mark.parametrize(
    ("request_", "message"),
    [
        (exactly(count=33), "exceeds the claim limit of 32"),
        (exactly(selectors=[{"cel": {"expression": "device."}}]), "claim default/c: selector #0: CEL compile error"),
        (exactly(derivedAttributes=[{"name": "a/b"}]), "DRADerivedAttributes is disabled"),
        (exactly(allocationMode="Some"), "unsupported count mode Some"),
    ],
)
def test_errors(request_, message):
    with pytest.raises(AllocationError, match=message):
        chosen([resource_slice("n", gpus(1))], claim("c", request_))


def test_a_failing_selector_is_an_error_only_if_the_search_reaches_the_device():
    objects = [resource_slice("n", [gpu("a"), {"name": "bare"}])]
    assert chosen(objects, claim("c", exactly(selectors=model_is("a100")))) == ["a"]
    with pytest.raises(AllocationError, match=f"on device {DRIVER}/n/bare: CEL runtime error: no such key: model"):
        chosen(objects, claim("c", exactly(selectors=model_is("a100"), count=3)))


def test_too_few_devices_fail_without_trying_their_subsets():
    ticks = []
    assert not search(
        [resource_slice("n", gpus(31))], claim("c", exactly(count=32)), tick=lambda: ticks.append(1)
    ).run()
    assert not ticks


def test_very_many_requests_are_an_error_rather_than_a_crash():
    objects = [resource_slice("n", gpus(1, allowMultipleAllocations=True))]
    with pytest.raises(AllocationError, match="too many requests"):
        chosen(objects, *(claim(f"c{index}") for index in range(2000)))
