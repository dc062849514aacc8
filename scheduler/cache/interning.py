"""Columns that store one small integer per node for a value that many nodes may share."""

from __future__ import annotations

from collections.abc import Hashable
from typing import Final, Generic, TypeVar

import numpy as np
import numpy.typing as npt

V = TypeVar("V", bound=Hashable)

_SLACK: Final = 64
"""Unused values that a column may hold, in addition to one for each value in use."""


class InternTable(Generic[V]):
    """Interned values by row: `ids[row]` is an index into `values`, and `index` is the reverse mapping.

    Id 0 is the value of rows without a node. An id is stable while a row uses it. After that it may be given to
    another value, so a cache keyed by id must follow `reuses` and `reused_since`, as
    `framework.vector.by_value.ByValue` does.
    """

    __slots__ = ("_free", "_reused_at", "_sweep_at", "ids", "index", "reuses", "values")

    def __init__(self, capacity: int, empty: V) -> None:
        self.ids: npt.NDArray[np.intp] = np.zeros(capacity, np.intp)
        self.values: list[V] = [empty]
        self.index: dict[V, int] = {empty: 0}
        self.reuses = 0
        self._reused_at: dict[int, int] = {}
        """The value of `reuses` after the last reuse of each id, oldest first."""
        self._free: list[int] = []
        self._sweep_at = _SLACK

    def resize(self, capacity: int) -> None:
        """Make room for more rows."""
        self.ids = np.concatenate([self.ids, np.zeros(capacity - len(self.ids), np.intp)])

    def reused_since(self, reuses: int) -> list[int]:
        """Return the ids that got another value since `self.reuses` was `reuses`."""
        found = []
        for identifier, when in reversed(self._reused_at.items()):
            if when <= reuses:
                break
            found.append(identifier)
        return found

    def _intern(self, value: V) -> int:
        identifier = self.index.get(value)
        if identifier is not None:
            return identifier
        if not self._free and len(self.values) >= self._sweep_at:
            self._sweep()
        if self._free:
            identifier = self._free.pop()
            self.values[identifier] = value
            self.reuses += 1
            self._reused_at.pop(identifier, None)
            self._reused_at[identifier] = self.reuses
        else:
            identifier = len(self.values)
            self.values.append(value)
        self.index[value] = identifier
        return identifier

    def _sweep(self) -> None:
        """Free the ids that no row uses."""
        unused = np.ones(len(self.values), np.bool_)
        unused[self.ids] = unused[0] = False
        self._free = np.flatnonzero(unused).tolist()
        for identifier in self._free:
            del self.index[self.values[identifier]]
        self._sweep_at = 2 * len(self.index) + _SLACK
