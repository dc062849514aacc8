"""Packs all counters of a pool into one integer, so that one subtraction checks and takes what a device consumes."""

from __future__ import annotations

import math
from functools import lru_cache
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.devices.masks import indices, mask_of

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    Amounts = Mapping[tuple[str, str], int]

_REFUND_BITS: Final = 16
"""The room for negative consumption, which a device adds again each time that it is chosen."""


class Ledger(msgspec.Struct, frozen=True, cache_hash=True):
    """A pool's counters without their names. Each has a field of bits, whose highest is set unless it is overdrawn.

    `full` has the counters while nothing is allocated, and `guards` the highest bit of each field. `needs` has the
    consumption of each device. `consumers` is the mask of the devices that consume any, and `sets` splits it by
    counter set. `refunds` is true if some consumption is negative.
    """

    full: int
    guards: int
    needs: tuple[int, ...]
    consumers: int
    sets: tuple[int, ...]
    refunds: bool

    def fitting(self, devices: int, free: int) -> int:
        """Return the devices of a mask for which the `free` counters suffice, each on its own."""
        needs, guards = self.needs, self.guards
        for index in indices(devices & self.consumers):
            if (free - needs[index]) & guards != guards:
                devices ^= 1 << index
        return devices

    def most(self, devices: int, free: int) -> int:
        """Return an upper bound on how many devices of a mask fit together. It does not hold with `refunds`."""
        total = (devices & ~self.consumers).bit_count()
        for counter_set in self.sets:
            if own := devices & counter_set:
                least, left = _least(self, own), free
                for _ in range(own.bit_count()):
                    left -= least
                    if left & self.guards != self.guards:
                        break
                    total += 1
        return total


def ledger_of(counters: Amounts, devices: Sequence[Amounts], others: Sequence[Amounts]) -> Ledger:
    """Pack the counters and the consumption of the devices. The `needs` of `others` follow those of `devices`."""
    takers: dict[tuple[str, str], dict[int, int]] = {counter: {} for counter in counters}
    for index, amounts in enumerate((*devices, *others)):
        for counter, amount in amounts.items():
            takers[counter][index] = amount
    refunds = any(amount < 0 for taken in takers.values() for amount in taken.values())
    needs = [0] * (len(devices) + len(others))
    full = guards = 0
    for counter, taken in takers.items():
        unit, shift = math.gcd(*taken.values()) or abs(counters[counter]) or 1, guards.bit_length()
        value = counters[counter] // unit
        extent = abs(value) + 2 * sum(map(abs, taken.values())) // unit
        guard = 1 << (shift + extent.bit_length() + refunds * _REFUND_BITS)
        guards |= guard
        full += guard + (value << shift)
        for index, amount in taken.items():
            needs[index] += amount // unit << shift
    sets: dict[str, int] = {}
    for index, amounts in enumerate(devices):
        if amounts:
            name = next(iter(amounts))[0]
            sets[name] = sets.get(name, 0) | 1 << index
    return Ledger(full, guards, tuple(needs), mask_of(devices), tuple(sets.values()), refunds)


@lru_cache(maxsize=4096)
def _least(ledger: Ledger, devices: int) -> int:
    """Return the packed minimum of what each of the devices takes from each counter."""
    needs = [ledger.needs[index] for index in indices(devices)]
    least = shift = 0
    for guard in indices(ledger.guards):
        field = (1 << guard) - (1 << shift)
        least += min([need & field for need in needs])
        shift = guard + 1
    return least
