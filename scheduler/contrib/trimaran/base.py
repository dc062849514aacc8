"""The base of both load-aware plugins: selects the source, reads its report, and reports missing load."""

from __future__ import annotations

import abc
import logging
from typing import TYPE_CHECKING, ClassVar, Final

import numpy as np
import numpy.typing as npt

from scheduler import sdk
from scheduler.contrib.trimaran.args import PROMETHEUS
from scheduler.contrib.trimaran.columns import LoadColumns
from scheduler.contrib.trimaran.endpoint import Endpoint
from scheduler.contrib.trimaran.metrics_api import NODE_METRICS, MetricsApi, report_of
from scheduler.contrib.trimaran.prometheus import DEFAULT_ADDRESS, Prometheus
from scheduler.contrib.trimaran.report import Report
from scheduler.contrib.trimaran.watcher import Watcher
from scheduler.sdk.background import Secret, gauge
from scheduler.sdk.resources import QuantityError

if TYPE_CHECKING:
    from scheduler.contrib.trimaran.args import TrimaranArgs
    from scheduler.contrib.trimaran.columns import Floats
    from scheduler.contrib.trimaran.report import LoadFeed

log = logging.getLogger(__name__)

_NO_INPUT: Final = f"the input has no NodeMetrics ({NODE_METRICS.resource.api_version})"


class LoadPlugin(sdk.ScorePlugin, sdk.ScoreExplainer):
    """A score from measured load. Nodes without a measurement score 0."""

    per_cycle = True  # A report and a pod's binding time change without a change to any node.
    bounded = True
    sees_labels = False

    needs: ClassVar[list[int]]
    """The fields of `Load` of which a node needs at least one."""

    def __init__(self, args: TrimaranArgs, handle: sdk.Handle) -> None:
        self._handle = handle
        self._poll = handle.polls.of(feed_of(args))
        self.polls = (self._poll,)
        self._columns: LoadColumns | None = None
        self._input = Report({}, 0.0)
        self._input_version = -1
        self._input_problems: list[str] = []
        self._counted = False

    @abc.abstractmethod
    def demand(self, shape: sdk.PodShape) -> tuple[float, float]:
        """Return the milli-CPU and bytes that a pod is expected to use."""

    @abc.abstractmethod
    def rate(self, columns: LoadColumns, nodes: sdk.NodeView, added: Floats) -> Floats:
        """Return unrounded scores, NaN without a measurement. `added` is float[2, nodes]: the load to come."""

    @abc.abstractmethod
    def describe(self, columns: LoadColumns, node: sdk.NodeView, added: Floats) -> str:
        """Return the figures behind the score of one measured node."""

    def score(self, cycle: sdk.Cycle, nodes: sdk.NodeView) -> sdk.Scores:
        """Score the nodes with the pod and the pods just placed added to their load."""
        columns = self._current(cycle.state)
        if not self._counted:
            self._count_unmeasured(columns, cycle.profile_name)
        added = columns.unseen[:, nodes.rows] + np.array(self._demand(cycle.shape))[:, None]
        with np.errstate(over="ignore", invalid="ignore"):  # absurd measurements end up at 0
            rates = self.rate(columns, nodes, added)
        return rounded(np.fmin(np.fmax(rates, 0), sdk.MAX_NODE_SCORE)).astype(np.int64)

    def describe_scores(self, pair: sdk.ScorePair) -> str:
        """Give each node's load, or say why it is unknown."""
        columns = self._current(pair.state)
        unmeasured = self._unmeasured(columns)
        placed = pair.state.pods.get(pair.pod.uid)
        parts = []
        for row in pair.rows:
            added = columns.unseen[:, [row]]
            if placed is None or placed.row != row:  # otherwise it is measured, or among the pods just placed
                added = added + np.array(self._demand(pair.pod.shape))[:, None]
            node = sdk.NodeView(pair.state.nodes, np.array([row]))
            figures = "has no load data" if unmeasured[row] else self.describe(columns, node, added)
            parts.append(f"{pair.state.nodes.name(row)} {figures}")
        return "; ".join(parts)

    def score_note(self, pair: sdk.ScorePair) -> str:
        """Say which of the nodes have no load, or that the load is no longer refreshed."""
        unmeasured = self._unmeasured(self._current(pair.state))
        if names := [pair.state.nodes.name(row) for row in pair.rows if unmeasured[row]]:
            return self._missing(names)
        return f"the load is from an earlier fetch ({self._problem()})" if self._problem() else ""

    def simulation_notes(self) -> list[str]:
        """Name the nodes that a simulation had no load for."""
        state = self._handle.state
        names = [state.nodes.name(row) for row in np.flatnonzero(self._unmeasured(self._current(state))).tolist()]
        if not self._input.nodes and not self._input_problems:
            return [f"{_NO_INPUT}, so every node scores 0"]
        if not names:
            return self._input_problems
        return [*self._input_problems, f"nodes without NodeMetrics score 0: {_abbreviated(names)}"]

    def _demand(self, shape: sdk.PodShape) -> tuple[float, float]:
        try:
            return self.demand(shape)
        except QuantityError:  # One pod with an absurd amount must not fail the attempts of all others.
            return 2.0**63, 2.0**63

    def _missing(self, names: list[str]) -> str:
        cause = self._problem() or f"{self._poll.feed.name} has no measurements under these names"
        return f"nodes without load data score 0: {_abbreviated(names)} ({cause})"

    def _problem(self) -> str:
        if not self._poll.live:
            return "" if self._input.nodes else _NO_INPUT
        return self._poll.error and f"{self._poll.feed.name}: {self._poll.error}"

    def _report(self) -> Report | None:
        if self._poll.live:
            return self._poll.value
        version = self._handle.state.objects.version(NODE_METRICS.key)
        if version != self._input_version:
            problems = self._input_problems = []
            items = self._handle.watched(NODE_METRICS).all(on_invalid=problems.append)
            self._input = report_of(items, problems.append, now=self._handle.polls.created)
            self._input_version = version
        return self._input

    def _current(self, state: sdk.ClusterState) -> LoadColumns:
        if self._columns is None or self._columns.state is not state:
            # A simulation stamps the pods of its input with the current time.
            self._columns = LoadColumns(state, self._demand, trust_creation=self._poll.live)
        if self._columns.update(self._report()):
            self._counted = False
        return self._columns

    def _unmeasured(self, columns: LoadColumns) -> npt.NDArray[np.bool_]:
        table = columns.state.nodes
        return table.live[: table.size] & np.isnan(columns.load[self.needs, : table.size]).all(axis=0)

    def _count_unmeasured(self, columns: LoadColumns, profile: str) -> None:
        self._counted = True
        rows = np.flatnonzero(self._unmeasured(columns))
        description = "Number of nodes that had no load data, and so scored 0, when a pod was last scored."
        family = gauge(self._handle.metrics, "berth_load_unmeasured_nodes", description, "plugin", "profile")
        series = family.labels(self.name, profile)
        if len(rows) > series.value and self._poll.live:
            log.warning("%s: %s", self.name, self._missing([columns.state.nodes.name(row) for row in rows.tolist()]))
        series.set(len(rows))


def feed_of(args: TrimaranArgs) -> LoadFeed:
    """Return the source that validated arguments select."""
    provider = args.metric_provider
    if args.watcher_address is not None:
        return Watcher(Endpoint("watcherAddress", args.watcher_address))
    if provider.type != PROMETHEUS:
        return MetricsApi()
    address = provider.address or Secret(DEFAULT_ADDRESS, DEFAULT_ADDRESS)
    return Prometheus(Endpoint("metricProvider.address", address, provider.token, not provider.insecure_skip_verify))


def rounded(values: Floats) -> Floats:
    """Round non-negative values as Go's math.Round does: halves go up."""
    whole = np.floor(values)
    result: Floats = whole + (values - whole >= 0.5)
    return result


def _abbreviated(names: list[str]) -> str:
    return ", ".join(sorted(names)[:3]) + (f" and {len(names) - 3} more" if len(names) > 3 else "")
