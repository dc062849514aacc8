"""Reads a feed's latest report, or in a simulation the input's NodeMetrics, and says which load is missing."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from scheduler.contrib.trimaran.columns import LoadColumns
from scheduler.contrib.trimaran.metrics_api import NODE_METRICS, report_of
from scheduler.contrib.trimaran.report import Report
from scheduler.sdk.background import gauge

if TYPE_CHECKING:
    from collections.abc import Callable
    from logging import Logger

    from scheduler import sdk
    from scheduler.contrib.trimaran.report import LoadFeed

_NO_INPUT: Final = f"the input has no NodeMetrics ({NODE_METRICS.resource.api_version})"


class LoadSource:
    """One plugin's view of a feed. A node is measured if it has one of the fields of `Load` that `needs` lists."""

    def __init__(
        self,
        handle: sdk.Handle,
        feed: LoadFeed,
        needs: list[int],
        demand: Callable[[sdk.PodShape], tuple[float, float]],
    ) -> None:
        self.poll = handle.polls.of(feed)
        self._counted = False
        self._handle, self._needs, self._demand = handle, needs, demand
        self._columns: LoadColumns | None = None
        self._input = Report({}, 0.0)
        self._input_version = -1
        self._input_problems: list[str] = []

    def report(self) -> Report | None:
        """Return the latest report, or None if there is none or it has expired."""
        if self.poll.live:
            return self.poll.value
        version = self._handle.state.objects.version(NODE_METRICS.key)
        if version != self._input_version:
            problems = self._input_problems = []
            items = self._handle.watched(NODE_METRICS).all(on_invalid=problems.append)
            self._input = report_of(items, problems.append, now=self._handle.polls.created)
            self._input_version = version
        return self._input

    def columns(self, state: sdk.ClusterState) -> LoadColumns:
        """Return the columns, brought up to date."""
        if self._columns is None or self._columns.state is not state:
            # A simulation stamps the pods of its input with the current time.
            self._columns = LoadColumns(state, self._demand, trust_creation=self.poll.live)
        if self._columns.update(self.report()):
            self._counted = False
        return self._columns

    def unmeasured(self, columns: LoadColumns) -> npt.NDArray[np.bool_]:
        """Return a mask of the nodes without load."""
        table = columns.state.nodes
        return table.live[: table.size] & np.isnan(columns.load[self._needs, : table.size]).all(axis=0)

    def problem(self) -> str:
        """Return why there is no current report, or ""."""
        if not self.poll.live:
            return "" if self._input.nodes else _NO_INPUT
        return self.poll.error and f"{self.poll.feed.name}: {self.poll.error}"

    def missing(self, names: list[str]) -> str:
        """Return the message for nodes without load."""
        cause = self.problem() or f"{self.poll.feed.name} has no measurements under these names"
        return f"nodes without load data score 0: {_abbreviated(names)} ({cause})"

    def count_unmeasured(self, columns: LoadColumns, plugin: str, profile: str, log: Logger) -> None:
        """Export the number of nodes without load, if the load has changed, and log an increase."""
        if self._counted:
            return
        self._counted = True
        rows = np.flatnonzero(self.unmeasured(columns))
        description = "Number of nodes that had no load data, and so scored 0, when a pod was last scored."
        family = gauge(self._handle.metrics, "berth_load_unmeasured_nodes", description, "plugin", "profile")
        series = family.labels(plugin, profile)
        if len(rows) > series.value and self.poll.live:
            log.warning("%s: %s", plugin, self.missing([columns.state.nodes.name(row) for row in rows.tolist()]))
        series.set(len(rows))

    def simulation_notes(self) -> list[str]:
        """Name the nodes that a simulation had no load for."""
        state = self._handle.state
        names = [state.nodes.name(row) for row in np.flatnonzero(self.unmeasured(self.columns(state))).tolist()]
        if not self._input.nodes and not self._input_problems:
            return [f"{_NO_INPUT}, so every node scores 0"]
        if not names:
            return self._input_problems
        return [*self._input_problems, f"nodes without NodeMetrics score 0: {_abbreviated(names)}"]


def _abbreviated(names: list[str]) -> str:
    return ", ".join(sorted(names)[:3]) + (f" and {len(names) - 3} more" if len(names) > 3 else "")
