"""Caches dry-run outcomes for the next preemptor of the same shape, since few nodes change between attempts."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np
import numpy.typing as npt

from scheduler.cache.changes import Change
from scheduler.framework.interface import Eviction
from scheduler.framework.runtime.batch_filter import nominated_pods_of
from scheduler.plugins.defaultpreemption.columns import select_victims_by_columns

if TYPE_CHECKING:
    from collections.abc import Hashable, Sequence

    from scheduler.cache.nodes import NodeTable
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.status import Status
    from scheduler.plugins.defaultpreemption.columns import OrderColumns
    from scheduler.plugins.defaultpreemption.filters import DryRunFilters

Rows = npt.NDArray[np.intp]
Int64s = npt.NDArray[np.int64]

_ANYTHING: Final = int(Change.ALL)
_NEVER: Final = -1


HELPING: Final = 0
BREAKING: Final = 1
"""Preemption would succeed, but violate a budget."""
REFUSED: Final = 2


class Tried(NamedTuple):
    """The dry-run results of n nodes: an eviction or rejection each (object[n]), and its kind (int8[n])."""

    outcomes: npt.NDArray[np.object_]
    kinds: npt.NDArray[np.int8]

    @classmethod
    def of(cls, found: Sequence[Eviction | Status]) -> Tried:
        """Build the arrays from a list of outcomes."""
        outcomes = np.empty(len(found), np.object_)
        outcomes[:] = found
        return cls(outcomes, np.array([_kind(outcome) for outcome in found], np.int8))


def _kind(outcome: Eviction | Status) -> int:
    if not isinstance(outcome, Eviction):
        return REFUSED
    return BREAKING if outcome.violations else HELPING


class Outcomes:
    """The cached eviction or rejection of each row, for one preemptor shape.

    An entry is invalidated by a change to the node, its reprieve order, or the requests of its nominated pods.
    """

    def __init__(self, table: NodeTable) -> None:
        self._by_row: npt.NDArray[np.object_] = np.full(table.size, None, np.object_)
        self._kinds = np.full(table.size, REFUSED, np.int8)
        self._made = np.full(table.size, _NEVER, np.int64)
        """The version of the order that each outcome used (`Orders.made`)."""
        self._loads: Int64s = np.zeros((0, table.size), np.int64)
        """int64[resources, rows]: the requests of the nominated pods that each outcome included."""
        self._position = table.log.end

    def of(self, cycle: Cycle, filters: DryRunFilters, rows: Rows, orders: OrderColumns) -> Tried:
        """Return the outcomes for `rows`. `orders` must be up to date there, and `filters` must be `columns_only`."""
        table = cycle.state.nodes
        log = table.log
        changed = log.rows(self._position, _ANYTHING)
        self._made[slice(None) if changed is None else changed] = _NEVER
        self._position = log.end
        rivals = nominated_pods_of(cycle)
        loads = rivals.loads(table)
        if len(loads) != len(self._loads):  # a new resource has appeared
            self._loads = np.zeros_like(loads)
            self._made[:] = _NEVER
        stale = (self._made[rows] != orders.made[rows]) | orders.stale[rows]
        stale |= (self._loads[:, rows] != loads[:, rows]).any(axis=0)
        anew = rows[stale]
        if len(anew):
            for row, outcome in select_victims_by_columns(cycle, filters, anew, orders, rivals).items():
                self._by_row[row] = outcome
                self._kinds[row] = _kind(outcome)
            self._made[anew] = orders.made[anew]
            self._loads[:, anew] = loads[:, anew]
        return Tried(self._by_row[rows], self._kinds[rows])


def key_of(cycle: Cycle) -> Hashable:
    """Return the cache key for outcomes: the shape, the filters and their epochs."""
    shape = cycle.shape if any(plugin.out_of_tree for plugin in cycle.filters) else cycle.shape.shared
    return shape, tuple((plugin, plugin.epoch(cycle)) for plugin in cycle.filters)
