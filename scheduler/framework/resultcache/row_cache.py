"""Cached vectors over node rows. After the first computation, only rows in the change log are recomputed."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np
import numpy.typing as npt

from scheduler.cache.changes import Change
from scheduler.cache.nodes import NodeView
from scheduler.cache.versions import Versioned
from scheduler.framework.arithmetic import bounds
from scheduler.framework.codes import codes_in
from scheduler.kernels.rows import known as known_in

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable, Mapping

    from scheduler.cache.nodes import NodeTable
    from scheduler.framework.status import Status

Vector = npt.NDArray[Any]


class RowCache(Versioned):
    """A vector in which each entry depends only on its own node row.

    - `depends`, `mask`: the changes that invalidate an entry, as flags and as an int.
    - `version`: incremented when an entry changes or all are recomputed.
    - `patched`: the row or rows recomputed for this version, or None for all.
    - `users`: a reference count that the users maintain.
    - `position`, `epoch`: the change log position and epoch at which the vector is current.
    """

    __slots__ = (
        "__weakref__",
        "_statuses",
        "_statuses_version",
        "_uniform",
        "depends",
        "epoch",
        "mask",
        "patched",
        "position",
        "users",
        "version",
    )

    def __init__(self, depends: Change) -> None:
        super().__init__()
        self.depends = depends
        self.version = 0
        self.users = 0
        self.patched: int | npt.NDArray[np.intp] | None = None
        self.mask = int(depends) | int(Change.NODE)  # every entry depends on its node's existence
        self.position = -1
        self.epoch: Hashable = None
        self._statuses: dict[int, Status] = {}
        self._statuses_version = -1
        self._uniform: tuple[int, int | None] = -1, None

    def is_current(self, table: NodeTable, epoch: Hashable) -> bool:
        """Return whether the vector needs no refresh."""
        log = table.log
        if self.position < 0 or log.end_of(self.mask) > self.position or epoch != self.epoch:
            return False
        self.position = log.end
        return True

    def refresh(
        self,
        table: NodeTable,
        compute: Callable[[NodeView], Vector | None],
        epoch: Hashable = None,
        compute_row: Callable[[int], int | None] | None = None,
    ) -> Vector | None:
        """Update and return the vector for rows 0..size, or None if `compute` returned None for all rows.

        `compute` evaluates a view, and `compute_row` one row if it can. A new `epoch` invalidates all rows.
        """
        log = table.log
        end = log.end
        changed = None
        if self.position >= 0 and epoch == self.epoch:
            if self.position == end:
                return self.vector
            if compute_row is not None:  # usually one row changed
                row = log.only_row(self.position, self.mask)
                if row is not None and self.follow(row, compute_row(row), end):
                    return self.vector
            changed = table.changed(self.position, self.mask)
        if changed is not None and self.can_take(changed, self.position):
            self.take(changed, compute(changed) if len(changed) else None, end)
        else:
            vector = compute(NodeView(table))
            if vector is not None and vector.base is not None:
                vector = vector.copy()  # it may be a view of a mutable table column
            self.before_change()
            self.vector = vector
            self.patched = None
            self.version += 1
            # Advance last, so that a failed computation is repeated.
            self.position = end
        self.epoch = epoch
        return self.vector

    def can_take(self, changed: NodeView, position: int) -> bool:
        """Return whether the vector is valid up to `position` and few enough rows changed to patch it."""
        return 0 <= position <= self.position and 2 * len(changed) < changed.table.size

    def take(self, changed: NodeView, part: Vector | None, end: int) -> None:
        """Store new values for `changed`, the only rows that changed up to log position `end`."""
        if len(changed):
            self._patch(changed.indices, changed.table.size, part)
        self.position = end

    def uniform(self) -> int | None:
        """Return the value that all entries share, or None."""
        if self.vector is None or not len(self.vector):
            return None
        if self._uniform[0] != self.version:  # many shapes may share this cache
            lowest, highest = bounds(self.vector)
            self._uniform = self.version, (lowest if lowest == highest else None)
        return self._uniform[1]

    def words(self, word: Callable[[int], Status]) -> Mapping[int, Status]:
        """Return a status for at least each non-zero code in the vector, calling `word` once per code."""
        if self._statuses_version != self.version:
            vector = self.vector
            assert vector is not None
            if self._statuses_version == self.version - 1 and self.patched is not None:
                vector = np.atleast_1d(vector[self.patched])  # extend the mapping, which decision records share
            else:
                self._statuses = {}  # codes may have another meaning now
            for code in codes_in(vector):
                if code not in self._statuses:
                    self._statuses[code] = word(code)
            self._statuses_version = self.version
        return self._statuses

    def follow(self, row: int, value: int | None, end: int) -> bool:
        """Store the only entry that changed up to log position `end`.

        Returns False and does nothing if `value` is None or the vector has no entry for the row.
        """
        vector = self.vector
        if value is None or (value if vector is None else row >= len(vector)):
            return False
        self.position = end
        if vector is not None and vector.item(row) != value:
            self.before_patch(row)
            vector[row] = value
            self.patched = row
            self.version += 1
        return True

    def _patch(self, rows: npt.NDArray[np.intp], size: int, part: Vector | None) -> None:
        vector, known = self.vector, None
        if vector is None:
            if part is None:
                return
            vector = np.zeros(size, part.dtype)
        elif len(vector) < size:
            vector = np.concatenate([vector, np.zeros(size - len(vector), vector.dtype)])
        else:
            known = known_in(vector, rows, np.zeros(len(rows), vector.dtype) if part is None else part)
            if known is None:
                return
        self.vector = vector
        self.before_patch(rows, known)
        vector[rows] = 0 if part is None else part
        self.patched = rows
        self.version += 1
