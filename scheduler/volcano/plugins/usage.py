"""The usage plugin. Source: volcano pkg/scheduler/plugins/usage."""

from __future__ import annotations

import math
import pkgutil
from typing import TYPE_CHECKING, Any, Final, Protocol, cast

import numpy as np

from scheduler.config.volcano.catalog import USAGE
from scheduler.framework.runtime.scoring import MAX_NODE_SCORE, view_of
from scheduler.framework.status import unresolvable
from scheduler.volcano.model.roster import Roster
from scheduler.volcano.model.task import TaskStatus
from scheduler.volcano.nodes.fit import Rejection
from scheduler.volcano.plugins.usage_estimator import Estimator
from scheduler.volcano.session import plugin

if TYPE_CHECKING:
    from collections.abc import Iterable

    import numpy.typing as npt

    from scheduler.cache.nodes import Rows
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.config.volcano.types import PluginOption, VolcanoConf
    from scheduler.framework import interface
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.handle import Handle
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.ranking import Scores

    _Floats = npt.NDArray[np.float64]

_COMPANION: Final = "scheduler.contrib.trimaran.node_usage:NodeUsage"
_LIMITS: Final = {
    "cpu": unresolvable("the CPU load of the node exceeds the upper limit.").by(USAGE),
    "mem": unresolvable("the memory load of the node exceeds the upper limit.").by(USAGE),
}


class LoadSource(Protocol):
    """The companion, which shares its code with the load-aware plugins."""

    def measured(self, state: ClusterState, now: float, profile: str) -> tuple[_Floats, _Floats, float]:
        """Return the load in percent and the capacity, each float[2, rows], and when the load becomes stale."""

    def unmeasured_pods(self, state: ClusterState, now: float) -> Iterable[PodInfo]:
        """Return the assigned pods that are too new to show in the load."""


class Usage(plugin.Predicate, plugin.NodeOrder, plugin.NodeLocal, plugin.Accounting):
    """Avoids nodes with a high measured load. A node without a current measurement passes, and scores 0."""

    def __init__(self, option: PluginOption, session: plugin.SessionView) -> None:
        super().__init__(option, session)
        arguments, size = option.arguments, session.nodes.table.size
        self._weights = float(arguments.get_int("cpu.weight", 1)), float(arguments.get_int("memory.weight", 1))
        self._scale = float(arguments.get_int("usage.weight", 5))
        self._estimator = Estimator(arguments.section("estimator"))
        source = cast("LoadSource | None", session.nodes.profile.plugins.get(USAGE))
        load, capacity, stale_at = np.full((2, size), math.nan), np.zeros((2, size)), math.inf
        if source is not None:
            load, capacity, stale_at = source.measured(session.state, session.now, session.nodes.profile.name)
        self._measured = ~np.isnan(load).all(axis=0)
        self._divisors = np.where(capacity > 0, capacity, math.inf)
        self._real = np.nan_to_num(load).clip(-1e6, 1e6) / 100 * capacity
        self._expected = np.zeros((2, size))
        """The sums of `_estimates`."""
        self._estimates: dict[int, dict[str, tuple[float, float]]] = {}
        """By row and pod UID, the milli-CPU and bytes that the measurement does not include yet."""
        self._rows: dict[str, int] = {}
        self._evicted: dict[str, tuple[float, float]] = {}
        thresholds = arguments.section("thresholds")
        masks = (row > thresholds.get_int(key, 80) for key, row in zip(_LIMITS, load, strict=True))
        self._rejections = [Rejection(*pair) for pair in zip(_LIMITS.values(), masks, strict=True) if pair[1].any()]
        if self._rejections and stale_at < (session.result.wake_at or math.inf):
            session.result.wake_at = stale_at
        if source is not None and self._measured.any() and Roster.of(session.jobs).unplaced():
            for pod in source.unmeasured_pods(session.state, session.now):
                self._add(pod, pod.row)

    @classmethod
    def companion(cls, conf: VolcanoConf, handle: Handle, former: interface.Plugin | None) -> interface.Plugin | None:
        """Return the reader of the conf's metrics source. A reload keeps its poll if the source is the same."""
        del former
        if (source := conf.metrics) is None:
            return None
        build = pkgutil.resolve_name(_COMPANION)
        return cast("interface.Plugin", build(handle, source.address, source.interval.seconds, verify=source.verify))

    def predicate(self, task: Task, cycle: Cycle) -> list[Rejection]:
        """Reject the nodes whose measured load is above a threshold. Estimates do not count here."""
        del task, cycle
        return list(self._rejections)

    def node_order(self, task: Task, cycle: Cycle) -> Scores | None:
        """Return the weighted share of each node's capacity that neither its load nor its new pods take."""
        del task
        return cast("Scores", self._score(view_of(cycle).rows)) if any(self._weights) else None

    def is_node_local(self, cycle: Cycle) -> bool:
        """Return True: a placement changes only the estimate for its own node."""
        del cycle
        return True

    def usage_score(self, cycle: Cycle, row: int) -> float:
        """Return one node's whole score."""
        del cycle
        return float(self._score(row))

    def on_allocate(self, task: Task) -> None:
        """Add the estimate for a placed task. A task whose eviction is discarded gets back the one that it had."""
        if task.status in (TaskStatus.ALLOCATED, TaskStatus.PIPELINED):
            self._add(task.pod, self.session.nodes.table.rows[task.node])
        elif (estimate := self._evicted.pop(task.uid, None)) is not None:
            self._put(task.uid, self._rows[task.uid], estimate)

    def on_deallocate(self, task: Task) -> None:
        """Remove a task's estimate."""
        if (row := self._rows.get(task.uid)) is not None and task.uid in self._estimates[row]:
            estimate = self._estimates[row].pop(task.uid)
            if task.status is TaskStatus.RELEASING:
                self._evicted[task.uid] = estimate
            self._sum(row)

    def _add(self, pod: PodInfo, row: int) -> None:
        self._put(pod.uid, row, self._estimator.estimate(pod, float(self._mean(*self._utilization(row)))))

    def _put(self, uid: str, row: int, estimate: tuple[float, float]) -> None:
        self._rows[uid] = row
        self._estimates.setdefault(row, {})[uid] = estimate
        self._sum(row)

    def _sum(self, row: int) -> None:
        """Add up a node's estimates again, so that a discarded placement leaves no rounding error."""
        self._expected[:, row] = [math.fsum(each[i] for each in self._estimates[row].values()) for i in (0, 1)]

    def _utilization(self, rows: Rows | int) -> Any:
        return ((self._real[:, rows] + self._expected[:, rows]) / self._divisors[:, rows]).clip(0, 1)

    def _mean(self, cpu: Any, memory: Any) -> Any:
        return (cpu * self._weights[0] + memory * self._weights[1]) / (sum(self._weights) or 1)

    def _score(self, rows: Rows | int) -> Any:
        return self._mean(*(1 - self._utilization(rows))) * MAX_NODE_SCORE * self._scale * self._measured[rows]
