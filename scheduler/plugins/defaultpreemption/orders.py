"""Caches each node's potential victims in reprieve order."""

from __future__ import annotations

from collections import OrderedDict
from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from scheduler.plugins.defaultpreemption.columns import NOBODY
from scheduler.plugins.defaultpreemption.outcomes import Outcomes, key_of
from scheduler.plugins.defaultpreemption.victims import Order

if TYPE_CHECKING:
    from collections.abc import Hashable

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.shapes import Usage
    from scheduler.cache.state import ClusterState
    from scheduler.framework.cycle import Cycle
    from scheduler.plugins.defaultpreemption.budgets import Budgets

Rows = npt.NDArray[np.intp]

_PRIORITIES: Final = 8
"""The number of preemptor priorities whose orders are cached."""
_SHAPES: Final = 8
"""The number of preemptor shapes per priority whose outcomes are cached; about 0.4 MB each at 5,000 nodes."""
_MOST_USAGES: Final = 1024


class Orders:
    """The cached reprieve orders for preemptors of one priority.

    - `by_row`: each node's order, or None if it has no potential victim.
    - `taken`: intp[rows, positions], each pod's index in `usages`, padded with NOBODY.
    - `made`: the version of each row's order, incremented when it is replaced.
    - `outcomes`: the results of the dry runs that used these orders.
    """

    def __init__(self, size: int) -> None:
        self.by_row: list[Order | None] = [None] * size
        self.taken: Rows = np.full((size, 1), NOBODY, np.intp)
        self.stale: npt.NDArray[np.bool_] = np.ones(size, np.bool_)
        self.made: npt.NDArray[np.int64] = np.zeros(size, np.int64)
        self.usages: list[Usage] = []
        self.outcomes: OrderedDict[Hashable, Outcomes] = OrderedDict()
        self._places: dict[int, int] = {}

    def set(self, row: int, order: Order | None) -> None:
        """Store a row's order."""
        self.made[row] += 1
        self.by_row[row] = order
        self.taken[row] = NOBODY
        if order is None:
            return
        line = [self._place(pod.usage) for pod in order.pods]
        missing = len(line) - self.taken.shape[1]
        if missing > 0:
            more = np.full((len(self.taken), missing), NOBODY, np.intp)
            self.taken = np.concatenate([self.taken, more], axis=1)
        self.taken[row, : len(line)] = line

    def outcomes_of(self, cycle: Cycle) -> Outcomes:
        """Return the cached dry-run outcomes for the pod's shape."""
        key = key_of(cycle)
        known = self.outcomes.get(key)
        if known is None:
            known = self.outcomes[key] = Outcomes(cycle.state.nodes)
            if len(self.outcomes) > _SHAPES:
                self.outcomes.popitem(last=False)
        else:
            self.outcomes.move_to_end(key)
        return known

    def _place(self, usage: Usage) -> int:
        place = self._places.get(id(usage))
        if place is None:
            place = self._places[id(usage)] = len(self.usages)
            self.usages.append(usage)
        return place


class KnownOrders:
    """The reprieve orders of a cluster's nodes, computed on demand.

    One attempt tries a tenth of the nodes or more, and few of them have changed since the attempt before.
    """

    def __init__(self, state: ClusterState) -> None:
        self.state = state
        self._touched: set[str] | None = None
        """The nodes whose pods changed since the last refresh; None until the first preemption."""
        self._nodes_version = -1
        self._budgets: Budgets | None = None
        self._by_priority: OrderedDict[int, Orders] = OrderedDict()

    def of(self, cycle: Cycle, rows: Rows, budgets: Budgets, now: float) -> Orders:
        """Return the orders, refreshed for `rows`. `now` must never decrease."""
        self._catch_up(budgets)
        priority = cycle.pod.priority
        orders = self._by_priority.get(priority)
        if orders is None or len(orders.usages) > _MOST_USAGES:
            orders = self._by_priority[priority] = Orders(self.state.nodes.size)
            if len(self._by_priority) > _PRIORITIES:
                self._by_priority.popitem(last=False)
        else:
            self._by_priority.move_to_end(priority)
        for row in rows[orders.stale[rows]].tolist():
            possible = self._possible(row, priority)
            orders.set(row, Order(possible, budgets, now, self.state.release) if possible else None)
            # A pod without a start time counts as started now, so its position may depend on the time.
            orders.stale[row] = any(pod.start_time is not None and pod.start_time >= now for pod in possible)
        return orders

    def _possible(self, row: int, priority: int) -> list[PodInfo]:
        state = self.state
        return [pod for pod in state.pods.on_node(state.nodes.name(row)) if pod.priority < priority]

    def _catch_up(self, budgets: Budgets) -> None:
        nodes = self.state.nodes
        if nodes.version != self._nodes_version or budgets is not self._budgets:
            self._by_priority.clear()
            self._nodes_version, self._budgets = nodes.version, budgets
        elif self._touched and self._by_priority:
            rows = [nodes.rows[name] for name in self._touched if name in nodes.rows]
            for orders in self._by_priority.values():
                orders.stale[rows] = True
        if self._touched is None:
            self._touched = self.state.pods.follow()
        self._touched.clear()
