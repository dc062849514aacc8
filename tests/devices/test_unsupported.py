"""A device, claim or class with an unsupported field is not used, and the message, explanation and findings name it."""

import pytest

from scheduler.devices.rules import BASE_RULES
from scheduler.devices.unsupported import FIELDS, fields_of
from tests.builders import node, pod
from tests.explain.whynot.cluster import Cluster
from tests.fakes.devices import (
    DeviceRig,
    allocated,
    chosen,
    claim,
    device_class,
    exactly,
    first_available,
    gpu,
    gpus,
    model_is,
    resource_slice,
    rules_at,
    user,
)

CPUS = {"nodeAllocatableResources": {"cpu": {"mapping": {"deviceMultiplier": "8"}}}}
DERIVED = {"derivedAttributes": [{"name": "a.io/b", "expression": "1"}]}
RECORDED = claim(
    "old", status=allocated("n", "gone", consumedCounters=[{"counterSet": "card", "counters": {"m": "6"}}])
)
CAPACITY_CLASS = device_class(
    extendedResourceName="example.com/gpu", extendedResourceRequest={"capacity": {"requests": {"m": "1"}}}
)


def partitions(counter=None, requirement=None, **use):
    """Return a pool in which one slice has ordinary partitions, and another has one with these fields."""
    counters = [{"name": "card", "counters": {"m": {"value": "8", **(counter or {})}}}]
    plain = {"counterSet": "card", "counters": {"m": {"value": "1"}}}
    special = {"counterSet": "card", "counters": {"m": requirement or {"value": "1"}}, **use}
    return [
        resource_slice("n", name="counters", count=3, sharedCounters=counters),
        resource_slice("n", [gpu("plain", consumesCounters=[plain])], name="plain", count=3),
        resource_slice("n", [gpu("special", consumesCounters=[special])], name="special", count=3),
    ]


VALUE_FROM = partitions(requirement={"valueFrom": {"capacityName": "m"}})
WITHHELD = [
    ("skipNodeOperations", [resource_slice("n", gpus(1), skipNodeOperations=["*"])]),
    ("nodeAllocatableResources", [resource_slice("n", gpus(1, **CPUS))]),
    ("compatibilityGroups", partitions(compatibilityGroups=["a"])),
    ("valueFrom", VALUE_FROM),
    ("valueFrom", [*VALUE_FROM, claim("old", status=allocated("n", "special"))]),
    ("valueFrom", VALUE_FROM[2:]),
    ("consumptionPolicy", partitions(counter={"consumptionPolicy": {"default": "4"}})),
    ("consumedCounters", [*partitions(), RECORDED]),
]


def test_every_field_of_the_table_is_found_in_an_object():
    objects = [each for _, own in WITHHELD for each in own] + [CAPACITY_CLASS, claim("c", first_available(DERIVED))]
    found = {field.name for each in objects for field in fields_of(each, BASE_RULES)}
    assert found == {field.name for field in FIELDS}
    assert not [field for each in (*partitions(), device_class(), claim("c")) for field in fields_of(each, BASE_RULES)]


@pytest.mark.parametrize(("field", "objects"), WITHHELD)
async def test_the_device_is_withheld_and_the_field_is_named(field, objects):
    rig = DeviceRig(n=[])
    rig.store(*objects, claim("p"))
    rig.put(user("p"))
    await rig.run()
    assert f"cannot allocate all claims: a matching device depends on {field}, which" in rig.message("p")
    answer = Cluster([node("n")], objects=[device_class(), claim("p"), *objects]).why_not(user("p"))
    assert field in answer.sentence
    assert any(field in fact for fact in answer.facts)
    assert chosen(objects, claim("p"), rules=rules_at(38)) is None


def test_ordinary_devices_beside_them_are_allocated():
    assert chosen(partitions(), claim("p")) == ["plain"]
    assert chosen([resource_slice("n", [gpu("cpus", **CPUS), gpu("plain")])], claim("p")) == ["plain"]
    assert chosen([*VALUE_FROM, resource_slice("other", gpus(1), nodeName="n")], claim("p")) == ["gpu-0"]


@pytest.mark.parametrize("objects", [objects for _, objects in WITHHELD])
async def test_a_field_of_a_device_that_the_pod_does_not_select_is_not_named(objects):
    rig = DeviceRig(n=[])
    rig.store(*objects, claim("p", exactly(selectors=model_is("other"))))
    rig.put(user("p"))
    await rig.run()
    assert "1 cannot allocate all claims." in rig.message("p")


async def test_counters_return_when_the_claim_that_recorded_them_is_released():
    rig = DeviceRig(n=[])
    rig.store(*partitions(), RECORDED, claim("p"))
    rig.put(user("p"))
    await rig.run()
    assert not rig.devices("p")
    rig.store(claim("old"))
    await rig.retry()
    assert rig.devices("p") == ["n/plain"]


@pytest.mark.parametrize(
    ("field", "objects", "builder"),
    [
        ("derivedAttributes", [claim("p", exactly(**DERIVED))], user("p")),
        ("derivedAttributes", [claim("p", first_available({}, DERIVED))], user("p")),
        ("valueFrom", [*VALUE_FROM, claim("p", exactly(allocationMode="All"))], user("p")),
        ("extendedResourceRequest", [CAPACITY_CLASS], pod("p").uid("p").requests({"example.com/gpu": "1"})),
        (
            "nodeAllocatableResources",
            [resource_slice("n", gpus(1, **CPUS)), claim("p", status=allocated("n", "gpu-0"))],
            user("p"),
        ),
    ],
)
async def test_the_field_stops_the_pod(field, objects, builder):
    rig = DeviceRig(n=gpus(1)) if objects[0] not in VALUE_FROM else DeviceRig(n=[])
    rig.store(*objects)
    rig.put(builder)
    await rig.run()
    assert field in rig.message("p")


def test_a_classes_capacity_for_extended_resources_does_not_concern_claims():
    assert chosen([CAPACITY_CLASS, resource_slice("n", gpus(1))], claim("p")) == ["gpu-0"]
