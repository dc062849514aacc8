"""Conflicts between stored allocations."""

import pytest

from scheduler.devices.conflicts import find_conflict
from scheduler.devices.state import devices_of
from tests.builders import state
from tests.fakes.devices import allocated, claim, gpu, resource_slice


def part(name):
    return gpu(name, consumesCounters=[{"counterSet": "card", "counters": {"cores": {"value": "2"}}}])


def share(amount):
    return allocated("n", "shared", shareID=amount, consumedCapacity={"memory": amount})


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        (allocated("n", "plain"), allocated("n", "plain"), "is allocated to more than one claim"),
        (allocated("n", "plain"), allocated("n", "plain", adminAccess=True), None),
        (allocated("n", "plain"), allocated("m", "plain"), None),
        (share("6"), share("4"), None),
        (share("6"), share("5"), "is allocated beyond its capacity memory"),
        (allocated("n", "left"), allocated("n", "right"), "is allocated beyond the counter card/cores"),
        (allocated("n", "left"), allocated("n", "plain"), None),
    ],
)
def test_conflicts(first, second, expected):
    shared = gpu("shared", allowMultipleAllocations=True, capacity={"memory": {"value": "10"}})
    counters = [{"name": "card", "counters": {"cores": {"value": "3"}}}]
    cluster = state([])
    cluster.set_object("ResourceSlice", resource_slice("n", name="counters", count=2, sharedCounters=counters))
    cluster.set_object(
        "ResourceSlice", resource_slice("n", [gpu("plain"), shared, part("left"), part("right")], count=2)
    )
    cluster.set_object("ResourceClaim", claim("first", status=first))
    allocation = claim("second", status=second).status.allocation
    conflict = find_conflict(devices_of(cluster), ("default", "second"), allocation)
    assert (conflict and conflict.message.split(" ", 2)[2]) == expected
    assert conflict is None or conflict.others == {("default", "first")}
