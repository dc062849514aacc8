"""Keeps measured load, capacity and the pods just placed as arrays over the node rows."""

from __future__ import annotations

import math
from datetime import datetime
from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from scheduler import sdk
from scheduler.contrib.trimaran.report import Load
from scheduler.sdk.resources import QuantityError, milli_value, quantity_value

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from scheduler.contrib.trimaran.report import Report

Floats = npt.NDArray[np.float64]

REPORTING_DELAY: Final = 60
"""A pod that was bound less than this many seconds before a report's end is taken to be missing from it."""

_NODE_CHANGES: Final = int(sdk.Change.NODE | sdk.Change.ALLOCATABLE)
_UNMEASURED: Final = Load()


class LoadColumns:
    """Arrays with one column per node row, which `update` brings up to date.

    - `load`: float[5, rows], the fields of `Load` in percent.
    - `capacity`: float[2, rows], milli-CPU and bytes.
    - `unseen`: float[2, rows], the sum of `demand` for the pods that the report does not include yet.

    They depend only on the cluster state and the report, so they survive a reload or a change of leader. With
    `trust_creation`, a pod without a PodScheduled condition counts as bound when it was created.
    """

    def __init__(
        self, state: sdk.ClusterState, demand: Callable[[sdk.PodShape], tuple[float, float]], *, trust_creation: bool
    ) -> None:
        self.state = state
        self.load: Floats = np.empty((len(_UNMEASURED), 0))
        self.capacity: Floats = np.empty((2, 0))
        self.unseen: Floats = np.empty((2, 0))
        self._demand = demand
        self._trust_creation = trust_creation
        self._touched = state.pods.follow()
        self._position = -1
        self._report: Report | None = None
        self._since = math.inf

    def update(self, report: Report | None) -> bool:
        """Apply the changes since the last call, and return whether `load` changed."""
        table = self.state.nodes
        changed = self._changed_rows()
        for row in changed:
            self.capacity[:, row] = _capacity(table.node(row)) if table.live[row] else 0.0
        stale = {*changed, *(table.rows[name] for name in self._touched if name in table)}
        self._touched.clear()
        is_new = report is not self._report
        if is_new:
            since = math.inf if report is None else math.floor(report.end) - REPORTING_DELAY
            # A later report can only take pods out of `unseen`.
            stale.update(
                np.flatnonzero(self.unseen.any(axis=0)).tolist() if since >= self._since else range(table.size)
            )
            self._report, self._since = report, since
        self._read_load(list(range(table.size)) if is_new else changed)
        for row in stale:
            self.unseen[:, row] = self._sum(self.state.pods.on_node(table.name(row))) if table.live[row] else 0.0
        return is_new or bool(changed)

    def is_unseen(self, pod: sdk.PodInfo) -> bool:
        """Return whether an assigned pod's use is missing from the report."""
        if self.state.is_assumed(pod.uid):
            return True
        condition = pod.scheduled_condition
        if condition is None:
            return self._trust_creation and pod.created > self._since
        if condition.status != "True":  # placed only hypothetically
            return True
        try:
            return datetime.fromisoformat(condition.last_transition_time or "").timestamp() > self._since
        except ValueError:
            return False

    def _changed_rows(self) -> list[int]:
        """Return the rows whose node is new, gone or resized, after making room for them."""
        table = self.state.nodes
        if (more := table.size - self.load.shape[1]) > 0:
            self.load, self.capacity, self.unseen = (
                np.pad(array, ((0, 0), (0, more))) for array in (self.load, self.capacity, self.unseen)
            )
        position, self._position = self._position, table.log.end
        if table.log.end_of(_NODE_CHANGES) <= position:
            return []
        rows = table.log.rows(position, _NODE_CHANGES)
        return list(range(table.size)) if rows is None else [row for row in rows.tolist() if row < table.size]

    def _read_load(self, rows: list[int]) -> None:
        if not rows:
            return
        table, report = self.state.nodes, self._report
        nodes = {} if report is None else report.nodes
        load = np.array([nodes.get(table.name(row), _UNMEASURED) if table.live[row] else _UNMEASURED for row in rows]).T
        if report is not None and report.absolute:
            load = ratio(100 * load, self.capacity[:, rows][[0, 0, 1, 0, 1]]) + 0 * load  # NaN stays NaN
        self.load[:, rows] = load

    def _sum(self, pods: Iterable[sdk.PodInfo]) -> tuple[float, float]:
        demands = [self._demand(pod.shape) for pod in pods if self.is_unseen(pod)]
        return sum(cpu for cpu, _ in demands), sum(memory for _, memory in demands)


def ratio(amounts: Floats, totals: Floats) -> Floats:
    """Divide, with 0 where the total is not positive."""
    quotients: Floats = np.divide(amounts, totals, out=np.zeros_like(amounts), where=totals > 0)
    return quotients


def _capacity(node: sdk.Node) -> tuple[int, int]:
    """Return a node's CPU and memory capacity. Simulated nodes often state only what is allocatable."""
    amounts = node.status.allocatable | node.status.capacity
    try:
        return milli_value(amounts.get("cpu", "0")), quantity_value(amounts.get("memory", "0"))
    except QuantityError:
        return 0, 0
