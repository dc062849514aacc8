"""Base classes for plugins that evaluate one node at a time, which is simpler but slower.

Subclass `NodeFilterPlugin`, `NodeScorePlugin` or both. They are called only for nodes that passed the earlier filters.
"""

from __future__ import annotations

import abc
import logging
from typing import TYPE_CHECKING, ClassVar, Final

import numpy as np

from scheduler.concurrency.suspension import checkpoint
from scheduler.framework.interface import FilterPlugin, ScorePlugin
from scheduler.framework.status import Code, PluginError, Status, checked_status, error

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

    from scheduler.api.objects import Node
    from scheduler.cache.nodes import NodeView
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.interface import Codes, Scores

log = logging.getLogger(__name__)


_STATUSES: Final = "/statuses"


class NodeInfoView:
    """The current state of one node, including assumed pods. Amounts are milli-CPU, bytes and counts."""

    __slots__ = ("_row", "_state", "node")

    def __init__(self, state: ClusterState, row: int) -> None:
        self.node: Node = state.nodes.node(row)
        self._state = state
        self._row = row

    @property
    def name(self) -> str:
        """The node's name."""
        return self.node.metadata.name

    @property
    def labels(self) -> Mapping[str, str]:
        """The node's labels."""
        return self.node.metadata.labels

    @property
    def annotations(self) -> Mapping[str, str]:
        """The node's annotations."""
        return self.node.metadata.annotations

    @property
    def pods(self) -> list[PodInfo]:
        """The node's pods, in kube-scheduler's order."""
        return self._state.pods.on_node(self.name)

    @property
    def allowed_pods(self) -> int:
        """The node's pod limit."""
        return int(self._state.nodes.allowed_pods[self._row])

    def allocatable(self, resource: str) -> int:
        """Return the allocatable amount of a resource, or 0 if the node has none."""
        if resource == "pods":
            return self.allowed_pods
        index = self._state.nodes.resources.get(resource)
        return 0 if index is None else int(self._state.nodes.allocatable[index, self._row])

    def requested(self, resource: str) -> int:
        """Return the sum of the pods' requests for a resource."""
        if resource == "pods":
            return int(self._state.nodes.pod_count[self._row])
        index = self._state.nodes.resource(resource)
        return int(self._state.nodes.requested[index, self._row])


class NodeFilterPlugin(FilterPlugin):
    """A filter that is called for each node."""

    feasible_only: ClassVar[bool] = True
    per_cycle: ClassVar[bool] = True
    """Per-node results are never cached. A class that also scores inherits this attribute."""
    may_fail: ClassVar[bool] = True

    @abc.abstractmethod
    def filter_node(self, cycle: Cycle, node: NodeInfoView) -> Status | None:
        """Return None if the pod fits, otherwise Unschedulable, UnschedulableAndUnresolvable or Error.

        An exception counts as Error, which ends the attempt.
        """

    def filter(self, cycle: Cycle, nodes: NodeView) -> Codes | None:
        """Return each node's 1-based index into this cycle's list of statuses."""
        known: dict[Status, int] = cycle.data.setdefault(self.name + _STATUSES, {})
        codes = np.zeros(len(nodes), np.uint32)
        for position, node in _nodes(cycle, nodes):
            status = self._call_filter(cycle, node)
            if status is not None and status.code is not Code.SUCCESS:
                codes[position] = known.setdefault(status, len(known) + 1)
        return codes if codes.any() else None

    def status(self, cycle: Cycle, code: int) -> Status:
        """Return the status that `filter_node` gave."""
        statuses: dict[Status, int] = cycle.data[self.name + _STATUSES]
        return list(statuses)[code - 1]

    def _call_filter(self, cycle: Cycle, node: NodeInfoView) -> Status | None:
        try:
            status = checked_status(self.filter_node(cycle, node))
        except PluginError as exc:
            return error(str(exc))
        except Exception as exc:
            log.exception("Plugin %s failed for pod %s on node %s", self.name, cycle.pod.key, node.name)
            return error(f"{type(exc).__name__}: {exc}")
        if status is None or status.rejected or status.code in (Code.SUCCESS, Code.ERROR):
            return status
        return error(f"unexpected status {status.code}: {status.message}")


class NodeScorePlugin(ScorePlugin):
    """A score plugin that is called for each node.

    Scores are integers in 0..100, unless the plugin overrides `normalizes` and `normalize`.
    """

    per_cycle: ClassVar[bool] = True

    @abc.abstractmethod
    def score_node(self, cycle: Cycle, node: NodeInfoView) -> int:
        """Return the node's score; higher is better. An exception ends the attempt."""

    def score(self, cycle: Cycle, nodes: NodeView) -> Scores:
        """Collect the results of `score_node`."""
        scores = np.zeros(len(nodes), np.int64)
        try:
            for position, node in _nodes(cycle, nodes):
                score = self.score_node(cycle, node)
                try:
                    scores[position] = score  # This truncates a float, which released plugins may rely on.
                except (TypeError, ValueError, OverflowError):
                    raise PluginError(f"score_node() returned {score!r:.40}, expected a 64-bit integer") from None
        except PluginError as exc:
            raise PluginError(f'running Score plugins: plugin "{self.name}" failed with: {exc}') from exc
        return scores


def _nodes(cycle: Cycle, nodes: NodeView) -> Iterator[tuple[int, NodeInfoView]]:
    live = cycle.state.nodes.live
    for position, row in enumerate(nodes.indices.tolist()):
        if live[row]:
            if cycle.trial is None:  # Binding cycles must not see the hypothetical state of a trial.
                checkpoint()
            yield position, NodeInfoView(cycle.state, row)
