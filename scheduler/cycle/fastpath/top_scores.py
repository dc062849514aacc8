"""Tracks the top-scoring nodes between pods of a shape. Usually only one node's score has changed."""

from __future__ import annotations

from bisect import bisect_left
from functools import partial
from typing import TYPE_CHECKING

import numpy as np
import numpy.typing as npt

from scheduler.cycle.decision import TopScores
from scheduler.framework.runtime.scoring import cached_total
from scheduler.kernels.rows import leaders

if TYPE_CHECKING:
    from scheduler.cache.nodes import NodeView
    from scheduler.framework.resultcache.footprint import Vector
    from scheduler.framework.resultcache.score_sum import ScoreSum
    from scheduler.framework.runtime.filtering import Selection

Int64s = npt.NDArray[np.int64]
Rows = npt.NDArray[np.intp]


class TopNodes:
    """The rows, in ascending order, with the highest sum of the scores that need no normalization."""

    __slots__ = ("_rows", "_selection", "_sum", "_top", "_version")

    def __init__(self, total: ScoreSum) -> None:
        self._sum = total
        self._version = -1
        self._selection: Selection | None = None
        self._rows: list[int] | Rows = []
        self._top = 0

    def top_scores(self, selection: Selection, static: Int64s, added: int, view: NodeView) -> TopScores:
        """Return the top scores within `selection` for the current sum. `added` is a constant added to every total."""
        self._catch_up(selection, static)
        version = self._sum.version
        return TopScores(self._rows, partial(self._best, version), partial(self._totals, version, static, added, view))

    def vectors(self) -> list[Vector]:
        """Return the vectors, for `Footprint`."""
        return [self._rows] if self._selection is None else [self._rows, self._selection.feasible]

    def _catch_up(self, selection: Selection, static: Int64s) -> None:
        version, row = self._sum.version, self._sum.row
        if selection is self._selection:
            if version == self._version:
                return
            if version == self._version + 1 and row is not None and self._move(row, static.item(row)):
                self._version = version
                return
        self._top, self._rows = leaders(static, selection.feasible)
        self._version, self._selection = version, selection

    def _move(self, row: int, total: int) -> bool:
        """Apply one node's new total. Return False if no top node remains, so that all nodes must be scanned."""
        rows = self._rows
        if not isinstance(rows, list):  # convert only when a shape repeats: a list is cheaper to update
            rows = self._rows = rows.tolist()
        place = bisect_left(rows, row)
        if place < len(rows) and rows[place] == row:
            if total > self._top:
                self._rows, self._top = [row], total
            elif total < self._top:
                del rows[place]
        elif total >= self._top and self._fits(row):
            if total > self._top:
                self._rows, self._top = [row], total
            else:
                rows.insert(place, row)
        return len(self._rows) > 0

    def _fits(self, row: int) -> bool:
        assert self._selection is not None
        feasible = self._selection.feasible
        place = int(feasible.searchsorted(row))
        return place < len(feasible) and feasible.item(place) == row

    def _best(self, version: int) -> Rows:
        self._check(version)
        return np.array(self._rows, np.intp)

    def _totals(self, version: int, static: Int64s, added: int, view: NodeView) -> Int64s:
        self._check(version)
        return cached_total(static, added, view)

    def _check(self, version: int) -> None:
        if self._sum.version != version:
            raise RuntimeError("the scores of this decision were overwritten by a later decision")
