"""The topologies of all nodes as arrays over node rows."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import numpy as np
import numpy.typing as npt

from scheduler import sdk
from scheduler.contrib.node_resource_topology.topology import SINGLE_CELL, Topology

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable

    from scheduler.contrib.node_resource_topology.ledger import Ledger

Ints = npt.NDArray[np.int64]
Mask = npt.NDArray[np.bool_]
Rows = npt.NDArray[np.intp]
Distances = tuple[tuple[int, ...], ...]

UNREPORTED: Final = -1

_NODE_CHANGES: Final = int(sdk.Change.NODE | sdk.Change.ALLOCATABLE)
_MAX_RESULTS: Final = 64
_ALWAYS_LISTED: Final = ("cpu", "memory", "ephemeral-storage", "pods")


class Columns:
    """Arrays over node rows. `refresh` rewrites only the rows that changed.

    - `usable`, `blocked`: the node has a topology without a problem, or one with a problem.
    - `single`: it is usable and has the policy single-numa-node.
    - `pod_scope`, `max_cells`: the other settings of its topology manager.
    - `cell_count`, `layout`: its number of cells, and the index of their distances in `layouts`.
    - `width`: the most cells that any node has had, and at least 1.
    """

    def __init__(self, state: sdk.ClusterState, ledger: Ledger) -> None:
        self._state, self._ledger = state, ledger
        self._position = -1
        self.version = 0
        """Increases when a topology changes."""
        self.usable, self.blocked, self.single, self.pod_scope = (np.zeros(0, np.bool_) for _ in range(4))
        self.max_cells, self.cell_count, self.layout = (np.zeros(0, np.int64) for _ in range(3))
        self.layouts: list[Distances] = []
        self.width = 1
        self._layout_ids: dict[Distances, int] = {}
        self._available: dict[str, Ints] = {}
        self._listed: dict[str, Mask] = {}
        self._results: dict[Hashable, tuple[npt.NDArray[np.uint8], Mask]] = {}
        """By key, least recently used first: each row's result, and whether it is outdated."""

    def refresh(self) -> None:
        """Apply the changes to nodes and topologies."""
        table, changed = self._state.nodes, self._ledger.changed
        if table.log.end != self._position:
            view = table.changed(self._position, _NODE_CHANGES) if self._position >= 0 else None
            self._position = table.log.end
            if table.size > len(self.usable):
                self._grow(2 * table.size - len(self.usable), 0)
            for row in range(table.size) if view is None else view.indices.tolist():
                self._write(row, table.objects[row])
        self.version += bool(changed)
        while changed:
            if (found := table.rows.get(changed.pop())) is not None:
                self._write(found, table.node(found))

    def results(self, key: Hashable, rows: Rows, compute: Callable[[Rows], npt.NDArray[Any]]) -> npt.NDArray[np.uint8]:
        """Return `compute(rows)`, which is called only for the rows written since the last call with this key.

        The framework discards its cached results for all nodes when any topology changes.
        """
        size = len(self.usable)
        if key not in self._results:
            self._results[key] = np.zeros(size, np.uint8), np.ones(size, np.bool_)
        values, outdated = self._results[key] = self._results.pop(key)
        if len(self._results) > _MAX_RESULTS:
            del self._results[next(iter(self._results))]
        if len(missing := rows[outdated[rows]]):
            values[missing], outdated[missing] = compute(missing), False
        return values[rows]

    def available(self, resource: str, rows: Rows) -> Ints:
        """Return a new int64[width, rows] of free amounts: UNREPORTED where a cell or its resource is absent."""
        column = self._available.get(resource)
        return np.full((self.width, len(rows)), UNREPORTED, np.int64) if column is None else column.take(rows, axis=1)

    def listed(self, resource: str, rows: Rows) -> Mask:
        """Return whether each node has the resource in `status.allocatable`."""
        if resource in _ALWAYS_LISTED or resource not in self._listed:
            return np.full(len(rows), resource in _ALWAYS_LISTED)
        return self._listed[resource][rows]

    def _write(self, row: int, node: sdk.Node | None) -> None:
        for _, outdated in self._results.values():
            outdated[row] = True
        found = None if node is None else self._ledger.topology(node.metadata.name)
        topology = found or Topology()
        manager, cells = topology.manager, topology.cells
        self.blocked[row] = bool(topology.problem)
        self.usable[row] = usable = found is not None and not topology.problem
        self.single[row] = usable and manager.policy == SINGLE_CELL
        self.pod_scope[row] = manager.scope == "pod"
        self.max_cells[row], self.cell_count[row] = manager.max_cells, len(cells)
        self.layout[row] = layout = self._layout_ids.setdefault(topology.distances, len(self.layouts))
        if layout == len(self.layouts):
            self.layouts.append(topology.distances)
        if len(cells) > self.width:
            self._grow(0, len(cells) - self.width)
        for column in self._available.values():
            column[:, row] = UNREPORTED
        for position, cell in enumerate(cells):
            for resource, amount in cell.available.items():
                if resource not in self._available:
                    self._available[resource] = np.full((self.width, len(self.usable)), UNREPORTED, np.int64)
                self._available[resource][position, row] = amount
        allocatable = {} if node is None else node.status.allocatable
        for resource in allocatable.keys() - self._listed.keys():
            self._listed[resource] = np.zeros(len(self.usable), np.bool_)
        for resource, listed in self._listed.items():
            listed[row] = resource in allocatable

    def _grow(self, rows: int, cells: int) -> None:
        def longer(column: npt.NDArray[Any]) -> npt.NDArray[Any]:
            return np.pad(column, (0, rows))

        for name in ("usable", "blocked", "single", "pod_scope", "max_cells", "cell_count", "layout"):
            setattr(self, name, longer(getattr(self, name)))
        self.width += cells
        self._results.clear()
        self._listed = {resource: longer(column) for resource, column in self._listed.items()}
        self._available = {
            resource: np.pad(column, ((0, cells), (0, rows)), constant_values=UNREPORTED)
            for resource, column in self._available.items()
        }
