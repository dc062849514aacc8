"""Exact amounts for counters and capacities, and how much of a device's capacity a request consumes.

Source: k8s.io/dynamic-resource-allocation/structured/internal/incubating/consumable_capacity.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, TypeVar

from scheduler.api import quantity
from scheduler.api.amount import MILLI, NANO, Quantity
from scheduler.api.int64 import MAX_INT64
from scheduler.devices.rules import BASE_RULES

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.api.devices import CapacityRequestPolicy, CapacityRequestPolicyRange, DeviceCapacity
    from scheduler.devices.rules import Rules

T = TypeVar("T")

_MAX_EXPONENT: Final = 200
"""Larger exponents are reduced to this one, which bounds the cost of arithmetic."""
_THOUSANDTH: Final = 10**6
"""In billionths."""


class CapacityError(ValueError):
    """A capacity request is negative or ambiguous, or the device's policy cannot round it."""


def nanos(text: str) -> int:
    """Return a quantity in billionths, which is exact. Raises QuantityError."""
    parsed = quantity.parse(text).round_up(NANO)
    return parsed.unscaled * int(10 ** min(parsed.scale - NANO, _MAX_EXPONENT))


def other_spelling(name: str, driver: str) -> str:
    """Return a name without the driver's domain if it has it, or with it if it has none. Other names stay."""
    return name.removeprefix(f"{driver}/") if "/" in name else f"{driver}/{name}"


def without_shadowed(values: Mapping[str, T], driver: str) -> dict[str, T]:
    """Return the values without those whose name is also there with the driver's domain."""
    return {name: each for name, each in values.items() if "/" in name or f"{driver}/{name}" not in values}


def respelled(requests: Mapping[str, str], capacities: Mapping[str, DeviceCapacity], driver: str) -> dict[str, str]:
    """Return the requests under the names that a device has for them. Raises CapacityError."""
    found: dict[str, str] = {}
    for name, amount in requests.items():
        other = other_spelling(name, driver)
        own = other if name not in capacities and other in capacities else name
        if own in found:
            short, full = sorted((name, other), key=len)
            raise CapacityError(f'capacity "{short}" requested both as "{short}" and as "{full}"')
        found[own] = amount
    return found


def consumed(requested: str | None, capacity: DeviceCapacity, rules: Rules = BASE_RULES) -> str:
    """Return what a request consumes: its amount as the policy rounds it, else the default, else everything.

    Raises CapacityError or QuantityError.
    """
    policy = capacity.request_policy
    if requested is None:
        amount = capacity.value if policy is None or policy.default is None else policy.default
    elif policy is None or (rules.refuses_negatives and nanos(requested) < 0):
        amount = requested
    elif policy.valid_range is not None:
        amount = _round_to_range(requested, policy.valid_range, rules)
    else:
        amount = next((valid for valid in policy.valid_values if nanos(requested) <= nanos(valid)), requested)
    if nanos(amount) < 0:
        raise CapacityError("capacity value is negative")
    return amount


def violates(amount: str, policy: CapacityRequestPolicy | None, rules: Rules = BASE_RULES) -> bool:
    """Return whether a policy forbids an amount that `consumed` returned."""
    if policy is None or amount == policy.default:
        return False
    limits = policy.valid_range
    if limits is None:
        return bool(policy.valid_values) and nanos(amount) not in map(nanos, policy.valid_values)
    if limits.max is not None and nanos(amount) > nanos(limits.max):
        return True
    if limits.step is not None and _counts_thousandths(limits, rules):
        return not _is_thousandths(amount) or bool((nanos(amount) - nanos(limits.min or "0")) % nanos(limits.step))
    step = quantity.value(limits.step or "0")
    return bool(step and (quantity.value(amount) - quantity.value(limits.min or "0")) % step)


def _round_to_range(requested: str, limits: CapacityRequestPolicyRange, rules: Rules) -> str:
    if limits.min is None:
        return requested
    if nanos(requested) < nanos(limits.min):
        return limits.min
    if limits.step is not None and _counts_thousandths(limits, rules):
        return _round_to_thousandths(requested, limits.min, limits.step)
    if limits.step is None or not (step := quantity.value(limits.step)):
        return requested
    lowest = quantity.value(limits.min)
    whole = -(-nanos(requested) // 10**-NANO)
    rounded = lowest - (lowest - whole) // step * step
    if rounded > MAX_INT64:
        raise CapacityError(f"rounding request {requested} up to the next step passes MaxInt64")
    return str(Quantity(rounded, 0, big=False, form=quantity.parse(limits.step).format))


def _round_to_thousandths(requested: str, lowest: str, step: str) -> str:
    if not _is_thousandths(requested):
        raise CapacityError(f"request {requested} is not a representable milli value")
    rounded = (nanos(lowest) - (nanos(lowest) - nanos(requested)) // nanos(step) * nanos(step)) // _THOUSANDTH
    if rounded > MAX_INT64:
        raise CapacityError(f"rounding request {requested} up to the next step passes the milli-value range")
    unscaled, scale = (rounded, MILLI) if rounded % 1000 else (rounded // 1000, 0)
    return str(Quantity(unscaled, scale, big=False, form=quantity.parse(step).format))


def _counts_thousandths(limits: CapacityRequestPolicyRange, rules: Rules) -> bool:
    """Return whether a range counts in thousandths. One with finer or very large limits counts in whole units."""
    if not rules.fractional_ranges:
        return False
    given = [each for each in (limits.min, limits.max, limits.step) if each is not None]
    return nanos(limits.step or "0") > 0 and all(map(_is_thousandths, given))


def _is_thousandths(amount: str) -> bool:
    whole, rest = divmod(nanos(amount), _THOUSANDTH)
    return not rest and abs(whole) <= MAX_INT64
