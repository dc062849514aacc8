"""Groups the nodes whose devices are equal and equally used, so that one search serves all nodes of a group."""

from __future__ import annotations

from collections import OrderedDict
from typing import TYPE_CHECKING, Final

import msgspec
import numpy as np
import numpy.typing as npt

from scheduler.cache.changes import Change
from scheduler.concurrency.suspension import checkpoint
from scheduler.devices.barriers import has_node_feature
from scheduler.devices.pools import PoolId, selects
from scheduler.devices.usage import records_counters

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable

    from scheduler.api.node import Node
    from scheduler.cache.nodes import NodeTable
    from scheduler.devices.inventory import Inventory
    from scheduler.devices.pools import Pool
    from scheduler.devices.usage import Usage

Rows = npt.NDArray[np.intp]
Int64s = npt.NDArray[np.int64]

_VISIBILITY: Final = int(Change.NODE | Change.LABELS | Change.FEATURES)
_MAX_TABLES: Final = 256
_NO_GROUP: Final = 0
"""The group of rows without a node."""


class _Group(msgspec.Struct, eq=False):
    id: int
    key: Hashable
    size: int = 0


class _Table(msgspec.Struct):
    """Two numbers for each group, and the stamp that the group had when they were computed."""

    stamps: Int64s
    values: Int64s


class NodeGroups:
    """Each node's group, updated by `sync`, and results cached by group.

    A group's key has the content and the use of the node's own pools, but only the identity of shared pools: an
    allocation from a shared pool gives its groups a new stamp instead of moving their nodes.
    """

    def __init__(self, nodes: NodeTable, inventory: Inventory, usage: Usage) -> None:
        self._nodes = nodes
        self._inventory = inventory
        self._usage = usage
        self._position = -1
        self._synced_usage = -1
        self._dirty: set[int] = set()
        self._groups: dict[Hashable, _Group] = {}
        self._free_ids: list[int] = []
        self._members: dict[int, tuple[_Group, tuple[PoolId, ...]]] = {}
        self._rows_by_pool: dict[PoolId, set[int]] = {}
        self._ids: Rows = np.zeros(0, np.intp)
        self._stamps: Int64s = np.zeros(1, np.int64)
        self._tables: OrderedDict[Hashable, _Table] = OrderedDict()
        self.version = 0
        """Increases whenever a result for some node may have changed."""

    def __len__(self) -> int:
        return len(self._groups)

    def sync(self) -> None:
        """Move the nodes that changed to their new groups."""
        self._collect_changes()
        self._ids = _grown(self._ids, self._nodes.size)
        while self._dirty:
            self._regroup(self._dirty.pop())
            checkpoint()

    def ids(self, rows: Rows) -> Rows:
        """Return the group of each row, as of the last `sync`."""
        return self._ids[rows]

    def stamps(self) -> Int64s:
        """Sync, and return a number for each row that changes with the node's devices and their use."""
        self.sync()
        return self._stamps[self._ids[: self._nodes.size]]

    def gather(self, key: Hashable, rows: Rows, compute: Callable[[int], tuple[int, int]]) -> Int64s:
        """Return int64[2, n] for the rows. `compute` is called with one row of each group that has no cached result.

        `key` must identify everything that `compute` reads besides the node's devices. Rows without a node get 0.
        """
        self.sync()
        table, ids = self._table(key), self._ids[rows]
        stale = np.flatnonzero(table.stamps[ids] != self._stamps[ids])
        groups, first = np.unique(ids[stale], return_index=True) if len(stale) > 1 else (ids[stale], slice(None))
        for group, row in zip(groups.tolist(), rows[stale[first]].tolist(), strict=True):
            table.values[:, group] = compute(row)
            # A binding cycle can release a device while `compute` yields. That result does not belong to the group.
            table.stamps[group] = self._stamps[group] if self._usage.version == self._synced_usage else -1
        return table.values.take(ids, axis=1)

    def _table(self, key: Hashable) -> _Table:
        table = self._tables.pop(key, None) or _Table(np.zeros(0, np.int64), np.zeros((2, 0), np.int64))
        self._tables[key] = table
        if len(self._tables) > _MAX_TABLES:
            self._tables.popitem(last=False)
        if missing := len(self._stamps) - len(table.stamps):
            table.stamps = np.pad(table.stamps, (0, missing))
            table.values = np.pad(table.values, ((0, 0), (0, missing)))
        return table

    def _collect_changes(self) -> None:
        nodes, inventory, usage = self._nodes, self._inventory, self._usage
        changed = None if self._position < 0 else nodes.log.rows(self._position, _VISIBILITY)
        self._dirty.update(range(nodes.size) if changed is None else changed.tolist())
        self._position = nodes.log.end
        for pool_id in inventory.changed or ():
            self._dirty.update(self._rows_by_pool.get(pool_id, ()))
            if changed is not None and (pool := inventory.pool(pool_id)) is not None:
                self._dirty.update(self._rows_seeing(pool))
        inventory.changed = set()
        for pool_id in usage.changed or ():
            rows = self._rows_by_pool.get(pool_id, ())
            pool = inventory.pool(pool_id)
            if pool is not None and not pool.node:
                self._restamp(self._ids[list(rows)])
            else:
                self._dirty.update(rows)
        usage.changed = set()
        self._synced_usage = usage.version

    def _rows_seeing(self, pool: Pool) -> list[int]:
        nodes = self._nodes
        if all(spec.node_name for spec in pool.slices):
            return [nodes.rows[spec.node_name] for spec in pool.slices if spec.node_name in nodes.rows]
        return [row for row in nodes.rows.values() if row not in self._dirty and pool.visible(nodes.node(row))]

    def _regroup(self, row: int) -> None:
        self.version += 1
        node = self._nodes.objects[row] if row < self._nodes.size else None
        group, pool_ids = None, tuple[PoolId, ...]()
        if node is not None:
            pools = self._inventory.visible(node)
            group = self._group(tuple([self._pool_key(pool, visible, node) for pool, visible in pools]))
            group.size += 1
            pool_ids = tuple([pool.id for pool, _ in pools])
        if row in self._members:
            self._leave(row)
        if row < len(self._ids):
            self._ids[row] = _NO_GROUP if group is None else group.id
        if group is not None:
            self._members[row] = group, pool_ids
            for pool_id in pool_ids:
                self._rows_by_pool.setdefault(pool_id, set()).add(row)

    def _pool_key(self, pool: Pool, visible: tuple[int, ...], node: Node) -> Hashable:
        capable = pool.skips and has_node_feature(node)
        if pool.node:
            uses = self._usage.of(pool.id)
            used = [(name, *[use.consumed for use in uses[name]]) for name in sorted(uses)]
            return pool.digest, capable, tuple(used), records_counters(uses)
        selecting = [spec for index in visible if (spec := pool.slices[index]).per_device_node_selection]
        return pool, capable, visible, bytes([selects(device, node) for spec in selecting for device in spec.devices])

    def _group(self, key: Hashable) -> _Group:
        group = self._groups.get(key)
        if group is None:
            group = _Group(self._free_ids.pop() if self._free_ids else len(self._groups) + 1, key)
            self._groups[key] = group
            self._stamps = _grown(self._stamps, group.id + 1)
            self._restamp(group.id)
        return group

    def _leave(self, row: int) -> None:
        group, pool_ids = self._members.pop(row)
        group.size -= 1
        if not group.size:
            del self._groups[group.key]
            self._free_ids.append(group.id)
        for pool_id in pool_ids:
            self._rows_by_pool[pool_id].discard(row)
            if not self._rows_by_pool[pool_id]:
                del self._rows_by_pool[pool_id]

    def _restamp(self, ids: int | Rows) -> None:
        self.version += 1
        self._stamps[ids] = self.version


def _grown(array: Int64s, size: int) -> Int64s:
    return array if size <= len(array) else np.pad(array, (0, max(size, 2 * len(array)) - len(array)))
