"""Exact amounts for counters and capacities, and how much of a device's capacity a request consumes.

Source: k8s.io/dynamic-resource-allocation/structured/internal/incubating/consumable_capacity.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.api import quantity
from scheduler.api.amount import NANO, Quantity
from scheduler.api.int64 import MAX_INT64

if TYPE_CHECKING:
    from scheduler.api.devices import CapacityRequestPolicy, CapacityRequestPolicyRange, DeviceCapacity

_MAX_EXPONENT: Final = 200
"""Larger exponents are reduced to this one, which bounds the cost of arithmetic."""


class CapacityError(ValueError):
    """A capacity request is negative, or too large for the device's policy to round."""


def nanos(text: str) -> int:
    """Return a quantity in billionths, which is exact. Raises QuantityError."""
    parsed = quantity.parse(text).round_up(NANO)
    return parsed.unscaled * int(10 ** min(parsed.scale - NANO, _MAX_EXPONENT))


def consumed(requested: str | None, capacity: DeviceCapacity) -> str:
    """Return what a request consumes: its amount as the policy rounds it, else the default, else everything.

    Raises CapacityError or QuantityError.
    """
    policy = capacity.request_policy
    if requested is None:
        amount = capacity.value if policy is None or policy.default is None else policy.default
    elif policy is None:
        amount = requested
    elif policy.valid_range is not None:
        amount = _round_to_range(requested, policy.valid_range)
    else:
        amount = next((valid for valid in policy.valid_values if nanos(requested) <= nanos(valid)), requested)
    if nanos(amount) < 0:
        raise CapacityError("capacity value is negative")
    return amount


def violates(amount: str, policy: CapacityRequestPolicy | None) -> bool:
    """Return whether a policy forbids an amount that `consumed` returned."""
    if policy is None or amount == policy.default:
        return False
    limits = policy.valid_range
    if limits is None:
        return bool(policy.valid_values) and nanos(amount) not in map(nanos, policy.valid_values)
    if limits.max is not None and nanos(amount) > nanos(limits.max):
        return True
    step = quantity.value(limits.step or "0")
    return bool(step and (quantity.value(amount) - quantity.value(limits.min or "0")) % step)


def _round_to_range(requested: str, limits: CapacityRequestPolicyRange) -> str:
    if limits.min is None:
        return requested
    if nanos(requested) < nanos(limits.min):
        return limits.min
    if limits.step is None or not (step := quantity.value(limits.step)):
        return requested
    lowest = quantity.value(limits.min)
    whole = -(-nanos(requested) // 10**-NANO)
    rounded = lowest - (lowest - whole) // step * step
    if rounded > MAX_INT64:
        raise CapacityError(f"rounding request {requested} up to the next step passes MaxInt64")
    return str(Quantity(rounded, 0, big=False, form=quantity.parse(limits.step).format))
