"""Tracks pods that are nominated to a node but not yet assigned (backend/queue/nominator.go)."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

import numpy as np
import numpy.typing as npt

from scheduler.cache.amounts import amounts

if TYPE_CHECKING:
    from collections.abc import Sequence
    from collections.abc import Set as AbstractSet

    from scheduler.cache.nodes import NodeTable
    from scheduler.cache.pods import PodInfo, PodTable
    from scheduler.cache.shapes import Usage

Rows = npt.NDArray[np.intp]

_FIRST_CAPACITY = 16
_UNKNOWN = -2
_MISSING = -1


class NominatedPods(NamedTuple):
    """Nominated pods as columns: each pod's node row, and its index into `usages`."""

    rows: Rows
    taken: Rows
    usages: Sequence[Usage]

    def on(self, wanted: npt.NDArray[np.bool_]) -> NominatedPods:
        """Return the pods on the rows in a mask."""
        chosen = wanted[self.rows]
        return NominatedPods(self.rows[chosen], self.taken[chosen], self.usages)

    def loads(self, table: NodeTable) -> npt.NDArray[np.int64]:
        """Return their total usage per node, as int64[resources + 3, rows] in the layout of `amounts`."""
        each = amounts(table, self.usages)
        loads = np.zeros((len(each), table.size), np.int64)
        if len(self.rows):
            for load, amount in zip(loads, each[:, self.taken], strict=True):
                np.add.at(load, self.rows, amount)
        return loads


class Nominations:
    """The nominated pods by node. `version` increases with every change."""

    __slots__ = ("_by_node", "_by_uid", "_columns", "version")

    def __init__(self) -> None:
        self._by_node: dict[str, dict[str, PodInfo]] = {}
        self._by_uid: dict[str, str] = {}
        self._columns = _Columns()
        self.version = 0

    def __len__(self) -> int:
        return len(self._by_uid)

    def add(self, pod: PodInfo, node_name: str) -> None:
        """Set a pod's nominated node. An empty name clears it."""
        self.remove(pod.uid)
        if node_name:
            self._by_node.setdefault(node_name, {})[pod.uid] = pod
            self._by_uid[pod.uid] = node_name
            self._columns.add(pod, node_name)
            self.version += 1

    def remove(self, uid: str) -> None:
        """Clear a pod's nomination, if any."""
        node_name = self._by_uid.pop(uid, None)
        if node_name is None:
            return
        nominated = self._by_node[node_name]
        del nominated[uid]
        if not nominated:
            del self._by_node[node_name]
        self._columns.remove(uid)
        self.version += 1

    def node_of(self, uid: str) -> str:
        """The node that a pod is nominated to, or ""."""
        return self._by_uid.get(uid, "")

    def on_node(self, node_name: str) -> list[PodInfo]:
        """The pods nominated to a node."""
        return list(self._by_node.get(node_name, {}).values())

    def nodes(self) -> list[str]:
        """The names of all nodes with a nominated pod."""
        return list(self._by_node)

    def exempt(self, pod: PodInfo, assigned: PodTable) -> AbstractSet[str]:
        """Return the UIDs of the nominated pods that never compete with a pod: itself, and the assigned ones."""
        uids = assigned.among(self._by_uid.keys())
        return uids | {pod.uid} if pod.uid in self._by_uid else uids

    def competing(self, pod: PodInfo, table: NodeTable, assigned: PodTable) -> NominatedPods:
        """Return the other pods of equal or higher priority that are nominated to existing nodes.

        Assigned pods are excluded, since they already count on their nodes.
        """
        columns = self._columns
        rows = columns.rows(table)
        hit = (columns.priorities >= pod.priority) & (rows >= 0)
        for uid in self.exempt(pod, assigned):
            hit[columns.places[uid]] = False
        places = np.flatnonzero(hit)
        return NominatedPods(rows[places], columns.taken[places], columns.usages)


class _Columns:
    """The nominations as unordered columns. Removal moves the last entry into the gap.

    `places` maps UIDs to positions. `taken` holds indices into the distinct `usages`.
    """

    __slots__ = (
        "_indices",
        "_nodes",
        "_priorities",
        "_rows",
        "_table_version",
        "_taken",
        "_uids",
        "places",
        "usages",
    )

    def __init__(self) -> None:
        self._uids: list[str] = []
        self._nodes: list[str] = []
        self._priorities: npt.NDArray[np.int64] = np.zeros(_FIRST_CAPACITY, np.int64)
        self._rows: Rows = np.zeros(_FIRST_CAPACITY, np.intp)
        self._taken: Rows = np.zeros(_FIRST_CAPACITY, np.intp)
        self._indices: dict[int, int] = {}
        self._table_version = -1
        self.places: dict[str, int] = {}
        self.usages: list[Usage] = []

    @property
    def priorities(self) -> npt.NDArray[np.int64]:
        return self._priorities[: len(self._uids)]

    @property
    def taken(self) -> Rows:
        return self._taken[: len(self._uids)]

    def rows(self, table: NodeTable) -> Rows:
        """Return the row of each pod's node, negative if the node does not exist."""
        rows = self._rows[: len(self._uids)]
        if table.version != self._table_version:
            rows[:] = _UNKNOWN
            self._table_version = table.version
        for place in np.flatnonzero(rows == _UNKNOWN).tolist():
            rows[place] = table.rows.get(self._nodes[place], _MISSING)
        return rows

    def add(self, pod: PodInfo, node_name: str) -> None:
        place = len(self._uids)
        if place == len(self._rows):
            for name in ("_priorities", "_rows", "_taken"):
                old = getattr(self, name)
                setattr(self, name, np.concatenate([old, np.zeros_like(old)]))
        index = self._indices.get(id(pod.usage))
        if index is None:
            index = self._indices[id(pod.usage)] = len(self.usages)
            self.usages.append(pod.usage)
        self.places[pod.uid] = place
        self._uids.append(pod.uid)
        self._nodes.append(node_name)
        self._priorities[place], self._rows[place], self._taken[place] = pod.priority, _UNKNOWN, index

    def remove(self, uid: str) -> None:
        place = self.places.pop(uid)
        last_uid, last_node = self._uids.pop(), self._nodes.pop()
        last = len(self._uids)
        if place != last:
            self._uids[place], self._nodes[place] = last_uid, last_node
            self.places[last_uid] = place
            for column in (self._priorities, self._rows, self._taken):
                column[place] = column[last]
        if not last:
            self._indices, self.usages = {}, []
        elif len(self.usages) > 2 * last + _FIRST_CAPACITY:
            used, self._taken[:last] = np.unique(self.taken, return_inverse=True)
            self.usages = [self.usages[index] for index in used.tolist()]
            self._indices = {id(usage): index for index, usage in enumerate(self.usages)}
