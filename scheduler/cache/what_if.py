"""Hypothetical changes to the cluster state, applied and undone by the normal incremental updates."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from scheduler.cache.amounts import amounts

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.api.objects import Node
    from scheduler.cache.nodes import NodeTable
    from scheduler.cache.pods import PodInfo, PodTable
    from scheduler.cache.shapes import Usage

Rows = npt.NDArray[np.intp]

_MAX_AMOUNT: Final = 1 << 46
_MAX_SUM: Final = 1 << 62
"""Below these limits, adding up to 65,536 pods to a row cannot overflow."""


class WhatIf:
    """Temporarily adds and removes pods, and undoes the changes in reverse order.

    Columns, counters and pod order are restored exactly. Caches follow the change logs as usual. `steps` lists (1, pod)
    for each addition and (-1, pod) for each removal.
    """

    __slots__ = ("_orders", "_pods", "_put", "_take", "steps")

    def __init__(self, pods: PodTable, put: Callable[[PodInfo], None], take: Callable[[PodInfo], None]) -> None:
        self._pods = pods
        self._put = put
        self._take = take
        self._orders: dict[str, list[PodInfo]] = {}
        self.steps: list[tuple[int, PodInfo]] = []

    def add(self, pod: PodInfo, node_name: str) -> PodInfo:
        """Add a pod to a node and return the assigned record."""
        placed = pod.on(node_name)
        self._note_order(node_name)
        self._put(placed)
        self.steps.append((1, placed))
        return placed

    def remove(self, pod: PodInfo) -> None:
        """Remove an assigned pod."""
        self._note_order(pod.node_name)
        self._take(pod)
        self.steps.append((-1, pod))

    def restore(self, pod: PodInfo) -> None:
        """Put back a pod that this trial removed."""
        self._put(pod)
        self.steps.append((1, pod))

    def undo(self, between: Callable[[], None] | None = None) -> None:
        """Undo all changes, calling `between` before each."""
        while self.steps:
            if between is not None:
                between()
            sign, pod = self.steps.pop()
            (self._take if sign > 0 else self._put)(pod)
        for name, pods in self._orders.items():
            self._pods.arrange(name, pods)

    def _note_order(self, name: str) -> None:
        if name not in self._orders:
            self._orders[name] = self._pods.on_node(name)


class ColumnTrial:
    """Temporarily changes `requested`, `nonzero` and `pod_count` of many nodes at once.

    The pod table, counters, ports and change log are not updated, so only filters that read nothing but columns may
    run.
    """

    __slots__ = ("_amounts", "_exact", "_exact_moves", "_indices", "_nodes", "_rows", "_saved", "_usages")

    def __init__(self, nodes: NodeTable, rows: Rows, usages: Sequence[Usage]) -> None:
        self._amounts = amounts(nodes, usages)
        self._nodes = nodes
        self._rows = rows
        self._saved = nodes.requested[:, rows].copy(), nodes.nonzero[:, rows].copy(), nodes.pod_count[rows].copy()
        self._usages = usages
        self._indices = list(nodes.resources.values())
        self._exact_moves: list[tuple[int, Usage, int]] = []
        largest_sum = max(self._saved[0].max(initial=0), self._saved[1].max(initial=0))
        # Sums that may overflow and resources without an index need the bookkeeping of `add_usage`.
        self._exact = (
            largest_sum >= _MAX_SUM
            or self._amounts.max(initial=0) >= _MAX_AMOUNT
            or not all(usage.requests.keys() <= nodes.resources.keys() for usage in usages)
        )

    def move(self, rows: Rows, usages: Rows, sign: int) -> None:
        """Add (sign 1) or remove (-1) one pod on each of these distinct rows. `usages` holds usage indices."""
        if self._exact:
            for row, index in zip(rows.tolist(), usages.tolist(), strict=True):
                self._nodes.add_usage(row, self._usages[index], sign)
                self._exact_moves.append((row, self._usages[index], sign))
            return
        if len(rows) == 1:  # common: one node changed since the last attempt
            self._move_one(rows.item(), sign * self._amounts[:, usages.item()])
            return
        taken = self._amounts[:, usages]
        if sign < 0:
            taken = -taken
        self._nodes.requested[: len(taken) - 3, rows] += taken[:-3]
        self._nodes.nonzero[:, rows] += taken[-3:-1]
        self._nodes.pod_count[rows] += sign

    def _move_one(self, row: int, taken: npt.NDArray[np.int64]) -> None:
        requested = self._nodes.requested[: len(taken) - 3, row]
        requested += taken[:-3]
        nonzero = self._nodes.nonzero[:, row]
        nonzero += taken[-3:-1]
        self._nodes.pod_count[row] += taken.item(-1)

    def move_all(self, rows: Rows, usages: Rows, sign: int) -> None:
        """Like `move`, but rows may repeat."""
        if self._exact or len(rows) == len(set(rows.tolist())):
            self.move(rows, usages, sign)
            return
        taken = sign * self._amounts[:, usages]
        for column, amount in zip(self._nodes.requested, taken[:-3], strict=False):
            np.add.at(column, rows, amount)
        for column, amount in zip(self._nodes.nonzero, taken[-3:-1], strict=True):
            np.add.at(column, rows, amount)
        np.add.at(self._nodes.pod_count, rows, sign)

    def undo(self) -> None:
        """Put the columns back as they were."""
        nodes, rows = self._nodes, self._rows
        while self._exact_moves:
            row, usage, sign = self._exact_moves.pop()
            nodes.add_usage(row, usage, -sign)
        requested, nodes.nonzero[:, rows], nodes.pod_count[rows] = self._saved
        # A filter may have given a resource its index during the trial. Its amounts are not in the saved copy.
        for index in self._indices:
            nodes.requested[index, rows] = requested[index]


class NodeTrial:
    """Temporarily changes and adds nodes, and undoes the changes in reverse order.

    Rows, columns and node order are restored, even if they were read meanwhile. Caches follow the change log. The next
    new node reuses the row of an added one.
    """

    __slots__ = ("_add", "_nodes", "_order", "_remove", "_steps")

    def __init__(self, nodes: NodeTable, add: Callable[[Node], object], remove: Callable[[str], None]) -> None:
        self._nodes = nodes
        self._add = add
        self._remove = remove
        self._steps: list[Node | str] = []
        self._order = nodes.order.names()

    def set(self, node: Node) -> None:
        """Add or replace a node."""
        name = node.metadata.name
        row = self._nodes.rows.get(name)
        if row is None:
            self._add(node)
            self._steps.append(name)
        else:
            self._steps.append(self._nodes.node(row))
            self._nodes.substitute(node)

    def undo(self) -> None:
        """Undo all changes."""
        while self._steps:
            step = self._steps.pop()
            if isinstance(step, str):
                self._remove(step)
            else:
                self._nodes.substitute(step)
        self._nodes.order.restore(self._order)
