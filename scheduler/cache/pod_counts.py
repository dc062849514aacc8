"""Counts of pods by node and by topology domain, in memory proportional to the pods counted.

A cluster has thousands of selectors, and most match a few pods. Counts are therefore stored sparsely, and a vector is
built on request. It is kept and updated only if enough of it is in use.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final
from weakref import WeakValueDictionary

import numpy as np
import numpy.typing as npt

from scheduler.cache.changes import ChangeLog

if TYPE_CHECKING:
    from collections.abc import Hashable, Mapping

    from scheduler.cache.labels import LabelColumn

Int64s = npt.NDArray[np.int64]
Mask = npt.NDArray[np.bool_]

_ENTRIES_PER_NODE: Final = 16
"""A vector is kept if it has at most this many entries for each node with a counted pod."""
_LOG_LENGTH: Final = 32


class PodCounter:
    """The number of pods of one kind: `by_row` for the rows that have any, and their `total`."""

    __slots__ = ("__weakref__", "_tallies", "_vector", "by_row", "log", "total")

    def __init__(self) -> None:
        self.by_row: dict[int, int] = {}
        self._vector: Int64s | None = None
        self.log = ChangeLog(_LOG_LENGTH)
        self.total = 0
        self._tallies: WeakValueDictionary[str, DomainTally] | None = None

    @property
    def tallies(self) -> WeakValueDictionary[str, DomainTally]:
        """The shared tallies by topology key, held weakly because each refers back to this counter."""
        if self._tallies is None:
            self._tallies = WeakValueDictionary()
        return self._tallies

    def add(self, row: int, difference: int) -> None:
        """Adjust the count of a row."""
        count = self.by_row.pop(row, 0) + difference
        if count:
            self.by_row[row] = count
        if self._vector is not None:
            if row < len(self._vector) and self.is_dense(len(self._vector)):
                self._vector[row] = count
            else:
                self._vector = None
        self.total += difference
        self.log.append(row, difference)

    def begin(self, pods: Mapping[int, int], size: int) -> None:
        """Set the initial counts by row, before the first read."""
        del size  # part of the released signature
        self.by_row = {row: count for row, count in pods.items() if count}
        self.total = sum(pods.values())

    def is_dense(self, length: int) -> bool:
        """Return whether the pods are on enough nodes to keep a vector of this length."""
        return length <= _ENTRIES_PER_NODE * (len(self.by_row) + 1)

    def per_node(self, size: int) -> Int64s:
        """Return the counts of rows 0..size, read-only and valid until the next change."""
        if self._vector is not None and size <= len(self._vector):
            return self._vector[:size]
        rows, counts = self._entries()
        vector = np.zeros(max(size, max(self.by_row, default=0) + 1), np.int64)
        vector[rows] = counts
        self._vector = vector if self.is_dense(len(vector)) else None
        return vector[:size]

    def occupied(self, size: int) -> tuple[npt.NDArray[np.intp], Int64s]:
        """Return the rows that have pods, and their counts. `size` is the number of rows of the table."""
        if not self.is_dense(size):
            return self._entries()
        counts = self.per_node(size)
        rows = counts.nonzero()[0]
        return rows, counts[rows]

    def _entries(self) -> tuple[npt.NDArray[np.intp], Int64s]:
        by_row = self.by_row
        return np.fromiter(by_row, np.intp, len(by_row)), np.fromiter(by_row.values(), np.int64, len(by_row))


class DomainTally:
    """Sums a counter by the values of a label key, over the nodes in an optional mask.

    Always pass a tally the same mask, with a new `mask_version` when it changes. Index 0 stands for nodes without the
    label and is always 0.
    """

    __slots__ = ("__weakref__", "_column_version", "_mask_version", "_position", "_sums", "column", "counter")

    def __init__(self, counter: PodCounter, column: LabelColumn) -> None:
        self.counter = counter
        self.column = column
        self._sums: Int64s | None = None
        self._position = -1
        self._column_version = -1
        self._mask_version: Hashable = None

    def sums(self, size: int, mask: Mask | None = None, mask_version: Hashable = None) -> Int64s:
        """Return read-only int64 sums by id of the column. `size` is the number of rows of the table."""
        counter, column, sums = self.counter, self.column, self._sums
        domains = len(column.values)
        current = self._column_version == column.version and self._mask_version == mask_version
        entries = counter.log.entries(self._position) if current and sums is not None else None
        if sums is None or entries is None or len(sums) != domains:
            sums = self._summed(size, mask)
            self._column_version, self._mask_version = column.version, mask_version
        else:
            ids = column.ids
            for row, difference in zip(*entries, strict=True):
                domain = ids[row]
                if domain and (mask is None or mask[row]):
                    sums[domain] += difference
        self._sums = sums if counter.is_dense(domains) else None
        self._position = counter.log.end
        return sums

    def vectors(self) -> list[Int64s]:
        """Return the sums, if they are kept."""
        return [] if self._sums is None else [self._sums]

    def _summed(self, size: int, mask: Mask | None) -> Int64s:
        rows, counts = self.counter.occupied(size)
        sums = np.zeros(len(self.column.values), np.int64)
        np.add.at(sums, self.column.ids[rows], counts if mask is None else counts * mask[rows])
        sums[0] = 0
        return sums
