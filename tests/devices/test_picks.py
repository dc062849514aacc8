"""The checks that depend on the devices chosen so far."""

import pytest

from tests.fakes.devices import (
    DRIVER,
    allocated,
    chosen,
    claim,
    exactly,
    gpu,
    gpus,
    resource_slice,
    searched,
)

ONE, LIST, OTHER_LIST = {"int": 1}, {"ints": [1]}, {"ints": [2, 3]}


def test_constraints():
    objects = [resource_slice("n", [gpu("a", numa=0), gpu("b", numa=1), gpu("c", numa=1)])]
    assert chosen(objects, claim("c", exactly(count=2), constraints=[{"matchAttribute": f"{DRIVER}/numa"}])) == [
        "b",
        "c",
    ]
    assert chosen(objects, claim("c", exactly(count=2), constraints=[{"distinctAttribute": f"{DRIVER}/numa"}])) == [
        "a",
        "b",
    ]
    assert chosen(objects, claim("c", exactly(count=3), constraints=[{"distinctAttribute": f"{DRIVER}/numa"}])) is None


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
    objects = [
        resource_slice("n", gpus(1, allowMultipleAllocations=True, capacity={"memory": {"value": "10Gi"}})),
        claim("old", status=share),
    ]
    assert chosen(
        objects,
        claim("a", exactly(capacity={"requests": {"memory": "3Gi"}})),
        claim("b", exactly(capacity={"requests": {"memory": "3Gi"}})),
    ) == ["gpu-0", "gpu-0"]
    assert (
        chosen(
            objects,
            claim("a", exactly(capacity={"requests": {"memory": "3Gi"}})),
            claim("b", exactly(capacity={"requests": {"memory": "3073Mi"}})),
        )
        is None
    )


@pytest.mark.parametrize("explain", [False, True])
@pytest.mark.parametrize(
    ("kind", "values", "fits"),
    [
        ("matchAttribute", [LIST, OTHER_LIST], False),
        ("matchAttribute", [LIST, LIST], False),
        ("matchAttribute", [LIST, ONE], False),
        ("matchAttribute", [ONE, LIST], False),
        ("matchAttribute", [LIST], True),
        ("distinctAttribute", [LIST, OTHER_LIST], False),
        ("distinctAttribute", [ONE, LIST], False),
        ("distinctAttribute", [LIST, ONE], True),
    ],
)
def test_as_in_kube_scheduler_only_a_constraints_first_device_may_have_an_unreadable_value(kind, values, fits, explain):
    devices = [{"name": f"d{index}", "attributes": {"numa": value}} for index, value in enumerate(values)]
    wanted = claim("c", exactly(count=len(values)), constraints=[{kind: f"{DRIVER}/numa"}])
    assert searched([resource_slice("n", devices)], wanted, explain=explain).run() is fits
