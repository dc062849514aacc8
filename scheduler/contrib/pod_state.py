"""PodState prefers nodes with terminating pods, and avoids those with nominated ones. Source: pkg/podstate."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from scheduler import sdk
from scheduler.contrib.scaling import min_max

if TYPE_CHECKING:
    from collections.abc import Callable


class PodState(sdk.ScorePlugin, sdk.ScoreExplainer):
    """Scores a node's terminating pods minus its nominated pods. As in the original, gated pods do not count."""

    name = "PodState"
    per_cycle = True
    sees_labels = False
    normalizes = True
    bounded = True

    def __init__(self, args: object, handle: sdk.Handle) -> None:
        del args
        self._state = handle.state
        self._touched = handle.state.pods.follow()
        self._nodes_version = -1
        self._terminating: dict[str, int] = {}

    def score(self, cycle: sdk.Cycle, nodes: sdk.NodeView) -> sdk.Scores:
        """Return the difference for each node. Only nodes that have such pods are visited."""
        self._count_terminating()
        table, nominations = cycle.state.nodes, cycle.state.nominations
        scores = np.zeros(table.size, np.int64)
        for name, count in self._terminating.items():
            scores[table.rows[name]] = count
        for name in nominations.nodes():
            if name in table:
                scores[table.rows[name]] -= sum(not pod.gates for pod in nominations.on_node(name))
        return scores[nodes.indices]

    def normalize(self, cycle: sdk.Cycle, scores: sdk.Scores) -> sdk.Scores:
        """Scale the scores to 0..100."""
        del cycle
        return min_max(scores)

    def normalizer(self, cycle: sdk.Cycle) -> Callable[[sdk.Scores], sdk.Scores]:
        """Return the normalization function, which is the same in every cycle."""
        del cycle
        return min_max

    def describe_scores(self, pair: sdk.ScorePair) -> str:
        """Give both differences."""
        first, second = (f"{raw} on {pair.state.nodes.name(row)}" for row, raw in zip(pair.rows, pair.raw, strict=True))
        return f"terminating minus nominated pods: {first}, {second}"

    def _count_terminating(self) -> None:
        table = self._state.nodes
        if table.version != self._nodes_version:
            self._nodes_version = table.version
            self._terminating.clear()
            self._touched.update(table.rows)
        for name in self._touched:
            count = sum(pod.terminating for pod in self._state.pods.on_node(name))
            if count and name in table:
                self._terminating[name] = count
            else:
                self._terminating.pop(name, None)
        self._touched.clear()
