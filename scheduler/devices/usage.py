"""Tracks which claims use each device, including allocations that are not written yet."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.api.quantity import QuantityError
from scheduler.devices.capacity import nanos, other_spelling, without_shadowed
from scheduler.devices.pools import PoolId, consumption
from scheduler.devices.rules import BASE_RULES

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping

    from scheduler.api.devices import AllocationResult, DeviceRequestAllocationResult, ResourceClaim
    from scheduler.cache.objects import Name, ObjectStore
    from scheduler.devices.pools import Counters, PoolDevice, PoolView
    from scheduler.devices.rules import Rules

CLAIMS: Final = "ResourceClaim"
HOLDS: Final = "ResourceClaimHold"
"""The key in the object store for claims that are being written. Each item has `metadata` and an `allocation`."""


class Use(NamedTuple):
    """One claim's use of a device. `consumed` is None unless it is a share. `stored` is false until it is written.

    `records_counters` is true if it has `consumedCounters`, so that the slices do not tell what it takes.
    """

    claim: Name
    consumed: tuple[tuple[str, int], ...] | None
    stored: bool
    records_counters: bool = False


PoolUses = dict[str, list[Use]]
"""The uses of a pool's devices, by device name. Unused devices are absent."""


class Usage:
    """The uses of all devices. A claim's stored allocation takes precedence over its hold.

    `version` increases with every change. `changed` collects the pools that changed, while a reader has set it to a
    set. `on_stored` receives each claim whose stored allocation is new.
    """

    def __init__(self, objects: ObjectStore, rules: Rules = BASE_RULES) -> None:
        self._objects = objects
        self._rules = rules
        self._counted: dict[Name, tuple[AllocationResult, bool]] = {}
        self._pools: dict[PoolId, PoolUses] = {}
        self.version = 0
        self.changed: set[PoolId] | None = None
        self.on_stored: Callable[[ResourceClaim], None] = lambda _claim: None
        for kind in (CLAIMS, HOLDS):
            objects.listen(kind, self._update)
            for item in objects.all(kind):
                self._update((item.metadata.namespace, item.metadata.name))

    def of(self, pool_id: PoolId) -> PoolUses:
        """Return the uses of a pool's devices. Do not modify them."""
        return self._pools.get(pool_id, {})

    def _update(self, name: Name) -> None:
        claim, hold = self._objects.get(CLAIMS, *name), self._objects.get(HOLDS, *name)
        stored = None if claim is None else claim.status.allocation
        allocation = stored if stored is not None or hold is None else hold.allocation
        old, new = self._counted.pop(name, None), None if allocation is None else (allocation, stored is not None)
        if new is not None:
            self._counted[name] = new
        if old == new:
            return
        self.version += 1
        if old is not None:
            self._remove(name, old[0])
        if new is not None:
            for pool_id, device, use in uses_of(name, new[0], stored=new[1], rules=self._rules):
                self._pools.setdefault(pool_id, {}).setdefault(device, []).append(use)
                self._touch(pool_id)
        if claim is not None and stored is not None:
            self.on_stored(claim)

    def _remove(self, name: Name, allocation: AllocationResult) -> None:
        for pool_id, device in {(pool_id, device) for pool_id, device, _ in uses_of(name, allocation)}:
            uses = self._pools[pool_id]
            uses[device] = [use for use in uses[device] if use.claim != name]
            if not uses[device]:
                del uses[device]
            if not uses:
                del self._pools[pool_id]
            self._touch(pool_id)

    def _touch(self, pool_id: PoolId) -> None:
        if self.changed is not None:
            self.changed.add(pool_id)


def uses_of(
    claim: Name, allocation: AllocationResult, *, stored: bool = True, rules: Rules = BASE_RULES
) -> list[tuple[PoolId, str, Use]]:
    """Return (pool, device name, use) for each result of an allocation. Admin access does not use a device."""
    return [
        (
            PoolId(result.driver, result.pool),
            result.device,
            Use(claim, _consumed(result, rules), stored, bool(result.consumed_counters)),
        )
        for result in allocation.devices.results
        if not result.admin_access
    ]


def total_consumed(uses: Iterable[Use], entry: PoolDevice | None = None) -> dict[str, int]:
    """Return the capacity that the shares among these uses consume, in billionths, by the names that `entry` has."""
    total: dict[str, int] = {}
    for use in uses:
        for name, amount in use.consumed or ():
            total[name] = total.get(name, 0) + amount
    if entry is not None and entry.rules.qualified_capacities:
        for name in total.keys() - entry.device.capacity.keys():
            if (own := other_spelling(name, entry.pool.driver)) in entry.device.capacity:
                total[own] = total.get(own, 0) + total.pop(name)
    return total


def records_counters(uses: PoolUses) -> bool:
    """Return whether some use takes amounts from a pool's counters that its slices do not tell."""
    return any(use.records_counters for own in uses.values() for use in own)


def free_counters(view: PoolView, uses: Mapping[str, object]) -> Counters:
    """Return what is left of a pool's counters while the devices named in `uses` are allocated."""
    free = dict(view.counters)
    for device in (*(each.device for each in view.devices), *view.others):
        if device.name in uses:
            for counter, amount in consumption(device).items():
                free[counter] -= amount
    return free


def _consumed(result: DeviceRequestAllocationResult, rules: Rules) -> tuple[tuple[str, int], ...] | None:
    if result.share_id is None:
        return None
    try:
        amounts = {name: nanos(amount) for name, amount in result.consumed_capacity.items()}
    except QuantityError:
        return None  # An unreadable share takes the whole device.
    if rules.refuses_negatives and min(amounts.values(), default=0) < 0:
        return None  # kube-scheduler then allocates no device at all, which would let one claim stall every tenant.
    return tuple(sorted((without_shadowed(amounts, result.driver) if rules.qualified_capacities else amounts).items()))
