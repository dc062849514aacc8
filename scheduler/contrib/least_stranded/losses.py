"""Keeps the usable capacity of each node up to date, now and after a pod of each recent shape."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np
import numpy.typing as npt

from scheduler import sdk
from scheduler.contrib.least_stranded.mix import Mix
from scheduler.contrib.least_stranded.room import Floats, Rows, Supply
from scheduler.contrib.least_stranded.usable import NODE, Usable

if TYPE_CHECKING:
    from collections.abc import Hashable

    from scheduler.contrib.least_stranded.shapes import Shape

ALL_WEIGHTS: Final = 1_000_000
_UNSEEN: Final = 0.01
"""The demand that is assumed for a pod that takes the largest node, as a share of all demand."""
_PACKING: Final = 0.002
"""The weight of what stays free on the node. Between equal losses, it prefers the fuller node."""
_MAX_BYTES: Final = 24 << 20
_FIXED: Final = int(sdk.Change.NODE | sdk.Change.LABELS | sdk.Change.TAINTS | sdk.Change.ALLOCATABLE)


class _Table(NamedTuple):
    """The usable capacity that a pod of one shape removes, and the `Losses` clock at which each row was computed.

    The last line of `lost` instead has the capacity that stays free.
    """

    lost: Floats
    times: npt.NDArray[np.int64]


class Losses:
    """Scores nodes. The results depend only on the cluster's current state; everything kept here is a cache."""

    def __init__(self, handle: sdk.Handle) -> None:
        self._state, self._mix = handle.state, Mix(handle)
        self._version: Hashable = None
        self.supply = Supply(handle.state)
        self._usable: Usable | None = None
        self._tables: dict[Shape, _Table] = {}
        self._before = self._total = np.zeros(0)
        self._clock = self._position = 0
        self._changed = self._stamps = np.zeros(0, np.int64)

    def sync(self) -> tuple[Usable, Floats]:
        """Apply the cluster's changes. Return the current `Usable`, and a whole weight for each of its uses.

        A use counts by its demand divided by what the cluster still has for it.
        """
        table, entries, stamps = self._state.nodes, self._mix.leaders(), self.supply.devices.stamps()
        version = table.log.end_of(_FIXED), table.resources_version, self.supply.devices.version
        if version != self._version:
            self.supply, self._usable, self._version = Supply(self._state), None, version
        usable = self._usable
        self._clock += 1
        changed = table.log.rows(self._position, int(sdk.Change.REQUESTED))
        if usable is None or changed is None or usable.entries != entries:
            self._usable, self._tables = None, {}  # in case the next line is interrupted
            usable = Usable(self.supply, entries)
            self._before = usable.of(np.arange(table.size))
            self._usable, self._total = usable, self._before.sum(1)
            self._changed = np.full(table.size, self._clock)
        else:
            stale = stamps != self._stamps
            stale[changed] = True
            if len(rows := np.flatnonzero(stale)):
                now = usable.of(rows)
                self._total += (now - self._before[:, rows]).sum(1)
                self._before[:, rows], self._changed[rows] = now, self._clock
        self._position, self._stamps, supply = table.log.end, stamps, self._total[:-1]
        demand = usable.demand()
        demand[demand == 0] = _UNSEEN * max(demand.sum(), NODE)
        weights = demand / (supply + NODE) * (supply > 0)
        return usable, np.floor(weights * (ALL_WEIGHTS / (weights.sum() or 1)))

    def of(self, shape: Shape, rows: Rows) -> Floats:
        """Return the weighted loss on each node, where `NODE * ALL_WEIGHTS` is all of the largest node."""
        usable, weights = self.sync()
        table = self._table(shape)
        if len(stale := rows[table.times[rows] < self._changed[rows]]):
            lost = usable.of(stale, shape)
            lost[:-1] = self._before[:-1, stale] - lost[:-1]
            table.lost[:, stale], table.times[stale] = lost, self._clock
        total: Floats = np.einsum("k,kn->n", np.append(weights, _PACKING * ALL_WEIGHTS), table.lost)
        return total[rows]

    def _table(self, shape: Shape) -> _Table:
        """Return a shape's table, and drop the least recently used one if there are too many."""
        table = self._tables.pop(shape, None) or _Table(np.zeros_like(self._before), np.zeros_like(self._changed))
        if self._tables and len(self._tables) >= _MAX_BYTES // max(table.lost.nbytes, 1 << 16):
            del self._tables[next(iter(self._tables))]
        self._tables[shape] = table
        return table
