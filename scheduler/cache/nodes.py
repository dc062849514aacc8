"""The nodes of the cluster: a stable row each, and columns over the rows."""

from __future__ import annotations

from collections.abc import Hashable
from typing import TYPE_CHECKING, Any, ClassVar, Final

import msgspec
import numpy as np
import numpy.typing as npt

from scheduler.api.quantity import milli_value, value
from scheduler.api.vgpu import REGISTER
from scheduler.cache.changes import Change, ChangeLog
from scheduler.cache.images import ImageTable
from scheduler.cache.interning import InternTable
from scheduler.cache.labels import LabelColumn, LabelColumns
from scheduler.cache.order import NodeOrder
from scheduler.cache.ports import PortTable
from scheduler.cache.resources import CPU, EPHEMERAL_STORAGE, MEMORY, Columns, Int64s, ResourceColumns
from scheduler.cache.versions import Versioned

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.api.objects import Node, Taint

__all__ = ["CPU", "EPHEMERAL_STORAGE", "MEMORY", "Columns", "DistinctColumn", "Int64s", "NodeTable", "NodeView", "Rows"]

Rows = slice | npt.NDArray[np.intp]

_FIRST_CAPACITY: Final = 16


class DistinctColumn(InternTable[Hashable]):
    """Any hashable value per node, interned: decide once per distinct value, gather per node."""

    __slots__ = ()

    def set(self, row: int, item: Hashable) -> None:
        """Store a row's value."""
        self.ids[row] = self._intern(item)


class NodeTable(ResourceColumns):
    """Columns over node rows.

    A node keeps its row while it lives; the rows of removed nodes are masked in `live` and used again. Only the first
    `size` rows have ever been used; arrays may be longer.

    - `names`: object[capacity], None in a row without a node.
    - `taints`: distinct tuples of `api.Taint`; `features`: distinct frozensets of declared features.
    """

    def __init__(self) -> None:
        capacity = _FIRST_CAPACITY
        super().__init__(capacity)
        self.size = 0
        self.count = 0
        self.rows: dict[str, int] = {}
        self.objects: list[Node | None] = []
        self.names = Versioned()
        self.names.vector = np.full(capacity, None, np.object_)
        self.live: npt.NDArray[np.bool_] = np.zeros(capacity, np.bool_)
        self.unschedulable: npt.NDArray[np.bool_] = np.zeros(capacity, np.bool_)
        self.taints = DistinctColumn(capacity, ())
        self.features = DistinctColumn(capacity, frozenset())
        self.ports = PortTable()
        self.images = ImageTable()
        self.order = NodeOrder()
        self.log = ChangeLog()
        self.version = 0
        """Increases when a node is added or removed."""
        self._labels = LabelColumns(self.objects, capacity)
        self._free: list[int] = []
        self._changed: dict[tuple[int, int], NodeView] = {}
        self._changed_at = -1

    def __len__(self) -> int:
        return self.count

    def __contains__(self, name: str) -> bool:
        return name in self.rows

    def __iter__(self) -> Iterator[Node]:
        """The nodes, by row."""
        return (node for node in self.objects if node is not None)

    def name(self, row: int) -> str:
        """The name of the node in a row in use."""
        node = self.objects[row]
        assert node is not None
        return node.metadata.name

    def node(self, row: int) -> Node:
        """The node in a row in use."""
        node = self.objects[row]
        assert node is not None
        return node

    def changed(self, position: int, mask: int) -> NodeView | None:
        """Return the rows with changes in `mask` since a log position, or None if entries were dropped.

        Equal queries share one view, and its `kept` cache, until the next change.
        """
        end = self.log.end
        if end != self._changed_at:
            self._changed, self._changed_at = {}, end
        view = self._changed.get((position, mask))
        if view is None:
            rows = self.log.rows(position, mask)
            if rows is None:
                return None
            view = self._changed[position, mask] = NodeView(self, rows)
            view.kept = {}
        return view

    def labels(self, key: str) -> LabelColumn:
        """The column of a label key, made on first use."""
        return self._labels.get(key)

    def set(self, node: Node) -> tuple[int, Change]:
        """Add or replace a node, and return its row and changes. Raises QuantityError before changing anything."""
        amounts = allocatable_amounts(node)
        node = self.images.deduplicated(node)
        name = node.metadata.name
        row = self.rows.get(name)
        if row is None:
            row = self._new_row()
            self.rows[name] = row
            self._rename(row, name)
            self.live[row] = True
            self.count += 1
            self.version += 1
            old = None
            changed = Change.ALL & ~(Change.REQUESTED | Change.PORTS | Change.PODS)
        else:
            old = self.objects[row]
            changed = _difference(old, node) if old is not None else Change.ALL
        self.order.set(old, node, row)
        self._put(row, old, node, changed, amounts)
        return row, changed

    def substitute(self, node: Node) -> None:
        """Replace a node for a trial, or restore it.

        Unlike `set`, this preserves its position in `order` when its zone changes.
        """
        row = self.rows[node.metadata.name]
        old = self.node(row)
        self._put(row, old, node, _difference(old, node), allocatable_amounts(node))

    def _put(self, row: int, old: Node | None, node: Node, changed: Change, amounts: dict[str, int]) -> None:
        self.objects[row] = node
        if changed & Change.ALLOCATABLE:
            self._set_allocatable(row, () if old is None else old.status.allocatable, amounts)
        if changed:
            self._store(row, old, node, changed)
            self.log.append(row, changed)

    def remove(self, name: str) -> int:
        """Free a node's row; its pods must have been taken off before."""
        row = self.rows.pop(name)
        old = self.node(row)
        self.images.remove(row, old)
        self.order.remove(old)
        self.objects[row] = None
        self._rename(row, None)
        self.live[row] = False
        self.unschedulable[row] = False
        self.requested[:, row] = 0
        self.nonzero[:, row] = 0
        self._set_allocatable(row, old.status.allocatable, {})
        self.pod_count[row] = 0
        self.taints.set(row, ())
        self.features.set(row, frozenset())
        self._labels.update(row, old.metadata.labels, {})
        self._free.append(row)
        self.count -= 1
        self.version += 1
        self.log.append(row, Change.ALL)
        return row

    def _store(self, row: int, old: Node | None, node: Node, changed: Change) -> None:
        if changed & Change.TAINTS:
            self.taints.set(row, _without_times(node.spec.taints))
            self.unschedulable[row] = node.spec.unschedulable
        if changed & Change.LABELS:
            self._labels.update(row, {} if old is None else old.metadata.labels, node.metadata.labels)
        if changed & Change.FEATURES:
            self.features.set(row, frozenset(node.status.declared_features))
        if changed & Change.IMAGES:
            if old is not None:
                self.images.remove(row, old)
            self.images.add(row, node)

    def _new_row(self) -> int:
        if self._free:
            return self._free.pop()
        if self.size == self.capacity:
            self._grow()
        self.size += 1
        self.objects.append(None)
        return self.size - 1

    def _rename(self, row: int, name: str | None) -> None:
        vector = self.names.vector
        assert vector is not None
        self.names.before_patch(row)
        vector[row] = name

    def _grow(self) -> None:
        capacity = self.capacity + max(_FIRST_CAPACITY, self.capacity // 2)
        more = capacity - self.capacity

        def longer(array: npt.NDArray[np.generic]) -> npt.NDArray[np.generic]:
            return np.concatenate([array, np.zeros((*array.shape[:-1], more), array.dtype)], axis=-1)

        for name in (
            "live",
            "unschedulable",
            "allocatable",
            "requested",
            "nonzero",
            "allowed_pods",
            "pod_count",
        ):
            setattr(self, name, longer(getattr(self, name)))
        names = self.names.vector
        assert names is not None
        self.names.vector = np.concatenate([names, np.full(more, None, np.object_)])
        self.taints.resize(capacity)
        self.features.resize(capacity)
        self._labels.resize(capacity)
        self.capacity = capacity
        self._columns = None


def allocatable_amounts(node: Node) -> dict[str, int]:
    """Return a node's allocatable amounts in milli-CPU, bytes and counts. Raises QuantityError."""
    return {name: milli_value(text) if name == "cpu" else value(text) for name, text in node.status.allocatable.items()}


def _without_times(taints: tuple[Taint, ...]) -> tuple[Taint, ...]:
    """The taints without the times at which they were added, which would make every list of them distinct."""
    return tuple(msgspec.structs.replace(taint, time_added=None) if taint.time_added else taint for taint in taints)


def _difference(old: Node, new: Node) -> Change:
    """Return the differences between two versions of a node that affect scheduling."""
    changed = Change.NONE
    if old.metadata.labels != new.metadata.labels:
        changed |= Change.LABELS
    if old.spec.taints != new.spec.taints or old.spec.unschedulable != new.spec.unschedulable:
        changed |= Change.TAINTS
    if old.status.allocatable != new.status.allocatable:
        changed |= Change.ALLOCATABLE
    if old.status.images != new.status.images:
        changed |= Change.IMAGES
    if old.status.declared_features != new.status.declared_features:
        changed |= Change.FEATURES
    if old.status.conditions != new.status.conditions:
        changed |= Change.CONDITIONS
    if old.metadata.annotations != new.metadata.annotations:
        changed |= Change.ANNOTATIONS
        if old.metadata.annotations.get(REGISTER) != new.metadata.annotations.get(REGISTER):
            changed |= Change.ALLOCATABLE
    return changed


class NodeView:
    """A plugin's view of some or all rows of the node table. Every array has one entry per row of the view.

    `rows` indexes the columns of `table`: a slice for all rows, which avoids copies, or an array. It may include unused
    rows, whose results are ignored.

    `kept` caches derived values on views that are discarded at the next change. On other views it is None.
    """

    __slots__ = ("kept", "rows", "size", "table")

    bare: ClassVar[bool] = False
    """Whether the nodes are treated as having no pods."""

    def __init__(self, table: NodeTable, rows: npt.NDArray[np.intp] | None = None) -> None:
        self.table = table
        self.rows: Rows = slice(0, table.size) if rows is None else rows
        self.size = table.size if rows is None else len(rows)
        self.kept: dict[Any, Any] | None = None

    def __len__(self) -> int:
        return self.size

    @property
    def indices(self) -> npt.NDArray[np.intp]:
        """The rows as an array of indices."""
        return np.arange(self.size) if isinstance(self.rows, slice) else self.rows

    @property
    def chosen(self) -> int | npt.NDArray[np.intp]:
        """The row indices, or the row count if the view has all rows."""
        return self.size if isinstance(self.rows, slice) else self.rows

    @property
    def unschedulable(self) -> npt.NDArray[np.bool_]:
        """spec.unschedulable, bool."""
        return self.table.unschedulable[self.rows]

    @property
    def allowed_pods(self) -> Int64s:
        """Each node's pod limit."""
        return self.table.allowed_pods[self.rows]

    @property
    def pod_count(self) -> Int64s:
        """Each node's number of pods."""
        return self.table.pod_count[self.rows]

    def allocatable(self, resource: int | str) -> Int64s:
        """Return the allocatable amounts of a resource, given by name or index. Nodes without it have 0."""
        index = self.table.lookup(resource) if isinstance(resource, str) else resource
        column: Int64s = self.allowed_pods if resource == "pods" else self.table.allocatable[index][self.rows]
        return column

    def requested(self, resource: int | str) -> Int64s:
        """Return the sum of the pods' requests for a resource, given by name or index."""
        if isinstance(resource, str):
            if resource == "pods":
                return self.pod_count
            resource = self.table.resource(resource)
        column: Int64s = self.table.requested[resource][self.rows]
        return column

    def nonzero(self, resource: int | str) -> Int64s:
        """Return the CPU or memory requests, with the scoring defaults for pods that request none."""
        if isinstance(resource, str):
            if resource not in ("cpu", "memory"):
                raise ValueError(f'nonzero() takes "cpu" or "memory", not "{resource}"')
            resource = self.table.lookup(resource)
        column: Int64s = self.table.nonzero[resource][self.rows]
        return column

    def label_ids(self, key: str) -> npt.NDArray[np.intp]:
        """Ids of the values of a label key (`table.labels(key).values`), 0 where it is absent."""
        return self.table.labels(key).ids[self.rows]

    @property
    def taint_ids(self) -> npt.NDArray[np.intp]:
        """Ids of the nodes' taint lists (`table.taints.values`)."""
        return self.table.taints.ids[self.rows]
