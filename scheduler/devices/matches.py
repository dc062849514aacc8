"""Finds the devices of a pool that suit a request, once for all pools that are equal in what the request reads."""

from __future__ import annotations

import hashlib
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.devices.capacity import nanos
from scheduler.devices.masks import indices
from scheduler.devices.requests import AllocationError, Rejection

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.devices.plan import Criteria
    from scheduler.devices.pools import PoolDevice, PoolView
    from scheduler.devices.requests import Request
    from scheduler.devices.selectors import SelectorCache

_MAX_CRITERIA: Final = 1024
_MAX_MATCHES: Final = 1 << 14


class Matches(msgspec.Struct, gc=False):
    """Masks over a pool's devices, filled in for those that are `known`.

    `suitable` devices pass the selectors and have the capacity while they are unused. `amounts` has what the request
    would take from each capacity of such a device, in billionths.
    """

    known: int = 0
    suitable: int = 0
    tainted: int = 0
    selector_errors: int = 0
    capacity_errors: int = 0
    amounts: dict[int, tuple[int, ...]] = {}


class MatchCache:
    """The `Matches` of each request's criteria, by the pool's layout and the attributes that the selectors read."""

    def __init__(self, selectors: SelectorCache) -> None:
        self._selectors = selectors
        self._reads: dict[bytes, frozenset[str] | None] = {}
        self._matches: dict[tuple[bytes, bytes], Matches] = {}

    def of(self, criteria: Criteria, view: PoolView, wanted: int, limit: float, tick: Callable[[], None]) -> Matches:
        """Return the matches, after adding the `wanted` devices until `SelectorCache.evaluations` reaches `limit`.

        `tick` is called before each slow step.
        """
        if criteria.key not in self._reads:
            reads = self._selectors.reads(criteria.expressions, tick)
            if len(self._reads) >= _MAX_CRITERIA:
                self._reads.clear()
            self._reads[criteria.key] = reads
        key = criteria.key, self.digest(view, self._reads[criteria.key])
        found = self._matches.get(key)
        if found is None:
            if len(self._matches) >= _MAX_MATCHES:
                self._matches.clear()
            found = self._matches[key] = Matches()
        if missing := wanted & ~found.known:
            tick()
            for index in indices(missing):
                if self._selectors.evaluations >= limit:
                    break
                self._add(found, criteria.request, view.devices[index], index, tick)
                found.known |= 1 << index
        return found

    @staticmethod
    def digest(view: PoolView, reads: frozenset[str] | None) -> bytes:
        """Return a value that is equal for the pools that selectors which read these attributes cannot tell apart."""
        return view.remember(reads, _digest)

    def _add(self, found: Matches, request: Request, entry: PoolDevice, index: int, tick: Callable[[], None]) -> None:
        try:
            if request.failing_selector(entry, self._selectors, tick) is not None:
                return
        except AllocationError:
            found.selector_errors |= 1 << index
            return
        try:
            consumes = request.consumes(entry)
        except AllocationError:
            found.capacity_errors |= 1 << index
            return
        if not isinstance(consumes, Rejection):
            found.suitable |= 1 << index
            found.tainted |= (request.check_taints(entry) is not None) << index
            if consumes:
                found.amounts[index] = tuple(map(nanos, consumes.values()))


def _digest(view: PoolView, reads: frozenset[str] | None) -> bytes:
    """Return a digest of a pool's layout and of the attributes with these unqualified names, or of all attributes."""
    names = [name for name in view.layout.attributes if reads is None or name.rpartition("/")[2] in reads]
    if not names:
        return view.layout.digest
    values = [[entry.device.attributes.get(name) for entry in view.devices] for name in names]
    return hashlib.sha256(msgspec.json.encode((view.layout.digest, names, values))).digest()
