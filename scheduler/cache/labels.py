"""Node labels as columns of interned ids, built on demand for each key."""

from __future__ import annotations

import itertools
import weakref
from collections import Counter, OrderedDict
from typing import TYPE_CHECKING, Any, Final

import numpy as np
import numpy.typing as npt

from scheduler.cache.interning import InternTable

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence

    from scheduler.api.objects import Node

ABSENT: Final = 0
"""The id of a node that lacks the label (and of rows without a node)."""

_RECENT_KEYS: Final = 256
_versions = itertools.count()
"""Shared by all columns, so that a column that was dropped and built again never repeats a version."""


class LabelColumn(InternTable[str | None]):
    """The interned value of one label key on each node.

    `ids` is intp by row and may be longer than the table. `values[id]` is the text, or None for `ABSENT`. `version`
    increases when any row's id changes.
    """

    __slots__ = ("__weakref__", "key", "version")

    def __init__(self, key: str, capacity: int) -> None:
        super().__init__(capacity, None)
        self.key = key
        self.version = next(_versions)

    def set(self, row: int, value: str | None) -> None:
        """Store a row's value, None where the node lacks the label or is gone."""
        identifier = self._intern(value)
        if self.ids[row] != identifier:
            self.ids[row] = identifier
            self.version = next(_versions)

    def decide(self, rule: Callable[[str | None], Any], dtype: npt.DTypeLike) -> npt.NDArray[Any]:
        """Apply `rule` to each distinct value. Index the result with `ids` to get a result per node."""
        return np.fromiter((rule(value) for value in self.values), dtype, len(self.values))


class LabelColumns:
    """The columns of a node table by label key. A column lives while it is referenced or was recently requested."""

    def __init__(self, nodes: Sequence[Node | None], capacity: int) -> None:
        self._nodes = nodes
        self._capacity = capacity
        self._columns: weakref.WeakValueDictionary[str, LabelColumn] = weakref.WeakValueDictionary()
        self._recent: OrderedDict[str, LabelColumn] = OrderedDict()
        self._nodes_with: Counter[str] = Counter()

    def get(self, key: str) -> LabelColumn:
        """Return the column of a key, and build it if needed."""
        column = self._recent.get(key)
        if column is not None:
            self._recent.move_to_end(key)
            return column
        column = self._recent[key] = self._columns.get(key) or self._build(key)
        if len(self._recent) > _RECENT_KEYS:
            self._recent.popitem(last=False)
        return column

    def update(self, row: int, old: Mapping[str, str], new: Mapping[str, str]) -> None:
        """Replace the labels of a row."""
        self._nodes_with.update(new.keys())
        for key in old:
            self._nodes_with[key] -= 1
            if not self._nodes_with[key]:
                del self._nodes_with[key]
        for key, column in self._columns.items():
            if key in old or key in new:
                column.set(row, new.get(key))

    def resize(self, capacity: int) -> None:
        """Make room for more rows."""
        self._capacity = capacity
        for column in self._columns.values():
            column.resize(capacity)

    def _build(self, key: str) -> LabelColumn:
        column = self._columns[key] = LabelColumn(key, self._capacity)
        if key in self._nodes_with:  # a pod may name thousands of keys that no node has
            for row, node in enumerate(self._nodes):
                if node is not None:
                    column.set(row, node.metadata.labels.get(key))
        return column
