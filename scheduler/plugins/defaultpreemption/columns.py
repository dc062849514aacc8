"""Selects victims on many nodes at once, if only resource amounts matter. `victims` handles the general case."""

from __future__ import annotations

from itertools import chain
from typing import TYPE_CHECKING, Final, Protocol

import numpy as np
import numpy.typing as npt

from scheduler.plugins.defaultpreemption.victims import NO_VICTIMS

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.cache.nominations import NominatedPods
    from scheduler.cache.shapes import Usage
    from scheduler.cache.what_if import ColumnTrial
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.interface import Eviction
    from scheduler.framework.status import Status
    from scheduler.plugins.defaultpreemption.filters import DryRunFilters
    from scheduler.plugins.defaultpreemption.victims import Order

NOBODY: Final = -1
"""Pads a node's list of potential victims."""

Rows = npt.NDArray[np.intp]
Mask = npt.NDArray[np.bool_]


class OrderColumns(Protocol):
    """The columns of `orders.Orders` that dry runs read."""

    by_row: list[Order | None]
    taken: Rows
    stale: Mask
    made: npt.NDArray[np.int64]
    usages: list[Usage]


def select_victims_by_columns(
    cycle: Cycle, filters: DryRunFilters, indices: Rows, orders: OrderColumns, rivals: NominatedPods
) -> dict[int, Eviction | Status]:
    """Return the eviction or the rejection for each row. The k-th pod of every row is reprieved in one step.

    `orders` must be up to date for the rows in `indices`. `rivals` are the nominated pods of equal or higher priority,
    on any node.
    """
    somebody = orders.taken[indices, 0] != NOBODY
    found: dict[int, Eviction | Status] = dict.fromkeys(indices[~somebody].tolist(), NO_VICTIMS)
    indices = indices[somebody]
    if not len(indices):
        return found
    taken = orders.taken[indices]
    present = taken != NOBODY
    most = int(np.count_nonzero(present.any(axis=0)))
    taken, present = taken[:, :most], present[:, :most]
    state = cycle.state
    chosen = np.zeros(cycle.nodes.size, np.bool_)
    chosen[indices] = True
    rivals = rivals.on(chosen)
    usages = [*rivals.usages, *orders.usages]
    taken = taken + len(rivals.usages)
    with state.what_if_columns(indices, usages) as trial:
        asked = _WithRivals(filters, trial, rivals, cycle.nodes.size)
        for place in range(most):
            some = np.flatnonzero(present[:, place])
            trial.move(indices[some], taken[some, place], -1)
        fits = np.ones(len(indices), np.bool_)
        for status, refused in asked.verdicts(indices):
            positions = refused[fits[refused]]
            fits[positions] = False
            found.update(dict.fromkeys(indices[positions].tolist(), status))
        victims = present & fits[:, None]
        for place in range(most):
            some = np.flatnonzero(victims[:, place])
            if not len(some):
                continue
            trial.move(indices[some], taken[some, place], 1)
            misfits = asked.infeasible(indices[some])
            victims[some[~misfits], place] = False
            gone = some[misfits]
            trial.move(indices[gone], taken[gone, place], -1)
    for row, chosen_ones in zip(indices[fits].tolist(), victims[fits].tolist(), strict=True):
        order = orders.by_row[row]
        assert order is not None
        found[row] = order.eviction(state.nodes.name(row), chosen_ones)
    return found


class _WithRivals:
    """Runs the filters on nodes both with and without their nominated pods."""

    def __init__(self, filters: DryRunFilters, trial: ColumnTrial, rivals: NominatedPods, size: int) -> None:
        self._filters = filters
        self._trial = trial
        self._rivals = rivals
        self._contested = np.zeros(size, np.bool_)
        self._contested[rivals.rows] = True

    def verdicts(self, rows: Rows) -> Iterator[tuple[Status, Rows]]:
        """Return (rejection, positions in `rows`) pairs. Only a node's first rejection counts."""
        contested = np.flatnonzero(self._contested[rows])
        with_rivals: list[tuple[Status, Rows]] = []
        if len(contested):
            self._move(1)
            with_rivals = [(status, contested[at]) for status, at in self._filters.verdicts(rows[contested])]
            self._move(-1)
        return chain(with_rivals, self._filters.verdicts(rows))

    def infeasible(self, rows: Rows) -> Mask:
        """Return a mask of the rows that the filters reject, with or without the nominated pods."""
        misfits = self._filters.infeasible(rows)
        contested = np.flatnonzero(self._contested[rows])
        if len(contested):
            self._move(1)
            misfits[contested] |= self._filters.infeasible(rows[contested])
            self._move(-1)
        return misfits

    def _move(self, sign: int) -> None:
        self._trial.move_all(self._rivals.rows, self._rivals.taken, sign)
