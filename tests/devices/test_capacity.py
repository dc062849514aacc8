"""How policies round and limit capacity requests."""

import msgspec
import pytest

from scheduler.api.devices import DeviceCapacity
from scheduler.devices.capacity import CapacityError, consumed, nanos, violates

RANGE = {"default": "2", "validRange": {"min": "2", "max": "8", "step": "3"}}
VALUES = {"default": "1", "validValues": ["1", "4"]}


def capacity(policy):
    return msgspec.convert({"value": "10", "requestPolicy": policy}, DeviceCapacity)


@pytest.mark.parametrize(
    ("policy", "requested", "amount", "forbidden"),
    [
        (None, None, "10", False),
        (None, "1500m", "1500m", False),
        (RANGE, None, "2", False),
        (RANGE, "1", "2", False),
        (RANGE, "2001m", "5", False),
        (RANGE, "9", "11", True),
        (VALUES, "2", "4", False),
        (VALUES, "5", "5", True),
    ],
)
def test_policies(policy, requested, amount, forbidden):
    assert consumed(requested, capacity(policy)) == amount
    assert violates(amount, capacity(policy).request_policy) == forbidden


@pytest.mark.parametrize(("policy", "requested"), [(None, "-1"), (RANGE, "1e30")])
def test_negative_and_overflowing_requests_are_errors(policy, requested):
    with pytest.raises(CapacityError):
        consumed(requested, capacity(policy))


def test_amounts_are_exact_and_bounded():
    assert (nanos("1n"), nanos("1Ki"), nanos("1e2000000000")) == (1, 1024 * 10**9, 10**200)
