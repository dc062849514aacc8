"""The change log from which cached vectors find the rows to recompute."""

from __future__ import annotations

import enum
from typing import Final

import numpy as np
import numpy.typing as npt

from scheduler.kernels.rows import distinct


class Change(enum.IntFlag):
    """The parts of a node that verdicts and scores depend on."""

    NONE = 0
    NODE = 1 << 0
    """The node was added or removed, which also changes everything else."""
    LABELS = 1 << 1
    TAINTS = 1 << 2
    """Taints, or spec.unschedulable."""
    ALLOCATABLE = 1 << 3
    """Allocatable resources, or the registered vGPU cards."""
    REQUESTED = 1 << 4
    """Requests, non-zero requests or the number of pods."""
    PORTS = 1 << 5
    IMAGES = 1 << 6
    FEATURES = 1 << 7
    CONDITIONS = 1 << 8
    ANNOTATIONS = 1 << 9
    PODS = 1 << 10
    """A pod was added, removed or changed, regardless of its requests."""
    ALL = (1 << 11) - 1


_KEEP: Final = 1 << 16
"""The default log length at which the older half is dropped. Readers that fall behind recompute everything."""

_FEW: Final = 16
"""The most entries that `only_row` scans."""


class ChangeLog:
    """An append-only log of (row, value) whose oldest entries are dropped.

    The value is a `Change` for nodes, and a count delta for counters. `keep` is the most entries it holds.
    """

    __slots__ = ("_ends", "_keep", "_latest", "_recorded", "_rows", "_start", "_values")

    def __init__(self, keep: int = _KEEP) -> None:
        self._keep = keep
        self._rows: list[int] = []
        self._values: list[int] = []
        self._start = 0
        self._latest: dict[int, int] = {}
        """By value, the position after its newest entry; there are few distinct ones."""
        self._ends: dict[int, int] = {}
        self._recorded: dict[tuple[int, int], npt.NDArray[np.intp]] = {}
        """Cached results of `end_of` and `rows` since the last change. A shape's vectors repeat the same queries."""

    @property
    def end(self) -> int:
        """The position after the newest entry."""
        return self._start + len(self._rows)

    def append(self, row: int, value: int) -> None:
        """Append a change."""
        value = int(value)
        self._rows.append(row)
        self._values.append(value)
        self._latest[value] = self._start + len(self._rows)
        if self._ends:
            self._ends = {}
        if self._recorded:
            self._recorded = {}
        if len(self._rows) > self._keep:
            half = self._keep // 2
            del self._rows[:half], self._values[:half]
            self._start += half

    def end_of(self, mask: int) -> int:
        """Return the position after the newest change that matches `mask`, or 0."""
        end = self._ends.get(mask)
        if end is None:
            ends = [end for value, end in self._latest.items() if value & mask]
            end = self._ends[mask] = max(ends, default=0)
        return end

    def kinds(self, position: int) -> int:
        """Return a mask of all changes since `position`. For a negative position it may be a superset."""
        kinds = 0
        for value, end in self._latest.items():
            if end > position:
                kinds |= value
        return kinds

    def entries(self, position: int) -> tuple[list[int], list[int]] | None:
        """Return the rows and values since `position`, or None if they were dropped."""
        first = position - self._start
        if first < 0:
            return None
        return self._rows[first:], self._values[first:]

    def only_row(self, position: int, mask: int) -> int | None:
        """Return the only row with changes in `mask` since `position`, or None if there is no quick, unique result."""
        first, end = position - self._start, len(self._rows)
        if first < 0 or end - first > _FEW:
            return None
        found = None
        for index in range(first, end):
            if self._values[index] & mask:
                row = self._rows[index]
                if found is not None and row != found:
                    return None
                found = row
        return found

    def rows(self, position: int, mask: int) -> npt.NDArray[np.intp] | None:
        """Return the distinct rows with changes in `mask` since `position`, or None if entries were dropped."""
        first = position - self._start
        if first < 0:
            return None
        if first == len(self._rows):
            return _NO_ROWS
        mask = int(mask)  # plain ints are compared many times as quickly as flags
        result = self._recorded.get((position, mask))
        if result is None:
            result = self._recorded[position, mask] = distinct(self._rows, self._values, first, mask)
        return result


_NO_ROWS: Final = np.empty(0, np.intp)
