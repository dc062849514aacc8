"""Finds devices that the stored claims allocate twice, or beyond a capacity or counter."""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, NamedTuple

from scheduler.api.quantity import QuantityError
from scheduler.devices.capacity import nanos
from scheduler.devices.pools import consumption
from scheduler.devices.usage import free_counters, total_consumed, uses_of

if TYPE_CHECKING:
    from collections.abc import Container

    from scheduler.api.devices import AllocationResult, Device
    from scheduler.cache.objects import Name
    from scheduler.devices.pools import PoolId, PoolView
    from scheduler.devices.state import Devices
    from scheduler.devices.usage import PoolUses


class Conflict(NamedTuple):
    """An overcommitted device, and the other claims that take part."""

    driver: str
    message: str
    others: frozenset[Name]


def find_conflict(
    devices: Devices, claim: Name, allocation: AllocationResult, ignored: Container[Name] = ()
) -> Conflict | None:
    """Return a conflict between a claim's allocation and the stored allocations of other claims, except `ignored`."""
    own = uses_of(claim, allocation, rules=devices.rules)
    for pool_id in dict.fromkeys(pool_id for pool_id, _, _ in own):
        uses = {
            name: others
            for name, known in devices.usage.of(pool_id).items()
            if (others := [use for use in known if use.stored and use.claim != claim and use.claim not in ignored])
        }
        if not uses:
            continue
        mine = [(name, use) for pool, name, use in own if pool == pool_id]
        for name, use in mine:
            uses.setdefault(name, []).append(use)
        for name, _ in mine:
            message, involved = _check_device(devices, pool_id, name, uses)
            if claims := frozenset(use.claim for each in involved for use in uses[each]) - {claim}:
                return Conflict(pool_id.driver, f"device {pool_id}/{name} {message}", claims)
    return None


def _check_device(devices: Devices, pool_id: PoolId, name: str, uses: PoolUses) -> tuple[str, list[str]]:
    """Return what is wrong with a device and the devices involved, or no devices if nothing is."""
    if len(uses[name]) > 1 and any(use.consumed is None for use in uses[name]):
        return "is allocated to more than one claim", [name]
    pool = devices.inventory.pool(pool_id)
    view = None if pool is None else pool.whole()
    if view is None or name not in view.indices:
        return "", []
    entry = view.devices[view.indices[name]]
    device = entry.device
    with suppress(QuantityError):  # The allocator reports an unreadable capacity.
        for capacity, amount in total_consumed(uses[name], entry).items():
            if capacity in device.capacity and amount > nanos(device.capacity[capacity].value):
                return f"is allocated beyond its capacity {capacity}", [name]
    return _check_counters(view, device, uses)


def _check_counters(view: PoolView, device: Device, uses: PoolUses) -> tuple[str, list[str]]:
    if device.consumes_counters:
        free = free_counters(view, uses)
        for counter, amount in consumption(device).items():
            if amount and free[counter] < 0:
                involved = [each.device.name for each in view.devices if counter in consumption(each.device)]
                return f"is allocated beyond the counter {'/'.join(counter)}", [n for n in involved if n in uses]
    return "", []
