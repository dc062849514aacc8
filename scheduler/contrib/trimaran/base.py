"""The base of both load-aware plugins: selects the source, and scores and explains with its load."""

from __future__ import annotations

import abc
import logging
from typing import TYPE_CHECKING, ClassVar

import numpy as np

from scheduler import sdk
from scheduler.contrib.trimaran.args import PROMETHEUS
from scheduler.contrib.trimaran.endpoint import Endpoint
from scheduler.contrib.trimaran.metrics_api import MetricsApi
from scheduler.contrib.trimaran.prometheus import DEFAULT_ADDRESS, Prometheus
from scheduler.contrib.trimaran.source import LoadSource
from scheduler.contrib.trimaran.watcher import Watcher
from scheduler.sdk.background import Secret
from scheduler.sdk.resources import QuantityError

if TYPE_CHECKING:
    from scheduler.contrib.trimaran.args import TrimaranArgs
    from scheduler.contrib.trimaran.columns import Floats, LoadColumns
    from scheduler.contrib.trimaran.report import LoadFeed

log = logging.getLogger(__name__)


class LoadPlugin(sdk.ScorePlugin, sdk.ScoreExplainer):
    """A score from measured load. Nodes without a measurement score 0."""

    per_cycle = True  # A report and a pod's binding time change without a change to any node.
    bounded = True
    sees_labels = False

    needs: ClassVar[list[int]]
    """The fields of `Load` of which a node needs at least one."""

    def __init__(self, args: TrimaranArgs, handle: sdk.Handle) -> None:
        self._source = LoadSource(handle, feed_of(args), self.needs, self._demand)
        self.polls = (self._source.poll,)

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
        columns = self._source.columns(cycle.state)
        self._source.count_unmeasured(columns, self.name, cycle.profile_name, log)
        added = columns.unseen[:, nodes.rows] + np.array(self._demand(cycle.shape))[:, None]
        with np.errstate(over="ignore", invalid="ignore"):  # absurd measurements end up at 0
            rates = self.rate(columns, nodes, added)
        return rounded(np.fmin(np.fmax(rates, 0), sdk.MAX_NODE_SCORE)).astype(np.int64)

    def describe_scores(self, pair: sdk.ScorePair) -> str:
        """Give each node's load, or say why it is unknown."""
        columns = self._source.columns(pair.state)
        unmeasured = self._source.unmeasured(columns)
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
        unmeasured = self._source.unmeasured(self._source.columns(pair.state))
        if names := [pair.state.nodes.name(row) for row in pair.rows if unmeasured[row]]:
            return self._source.missing(names)
        return f"the load is from an earlier fetch ({self._source.problem()})" if self._source.problem() else ""

    def simulation_notes(self) -> list[str]:
        """Name the nodes that a simulation had no load for."""
        return self._source.simulation_notes()

    def _demand(self, shape: sdk.PodShape) -> tuple[float, float]:
        try:
            return self.demand(shape)
        except QuantityError:  # One pod with an absurd amount must not fail the attempts of all others.
            return 2.0**63, 2.0**63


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
