"""Reuses a task's node search for its replicas, since a placement usually changes only its own node."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.cache.shapes import PinnedShape

if TYPE_CHECKING:
    from scheduler.cache.pods import PodInfo
    from scheduler.volcano.actions.search import NodeSearch
    from scheduler.volcano.nodes.fit import Fit
    from scheduler.volcano.nodes.ranking import Ranking
    from scheduler.volcano.session.session import Session


def replica_key(pod: PodInfo) -> tuple[object, ...] | None:
    """Return a key that pods share if they differ at most in labels, or None for a pod with a node of its own."""
    if pod.nominated_node_name or isinstance(pod.shape.shared, PinnedShape):
        return None
    return pod.shape.body, pod.usage, pod.priority


class ReplicaSearch:
    """The `fit` and the idle nodes' `ranking` of a task whose search is node-local. `previous` is part of `fit`."""

    def __init__(self, session: Session, search: NodeSearch, ranking: Ranking, fit: Fit, previous: Fit | None) -> None:
        self.fit = fit
        self.ranking = ranking
        self._session = session
        self._key = replica_key(search.task.pod)
        self._previous = previous
        self._row = self._log_end = -1
        self._before: dict[str, float] = {}

    def before_placing(self, search: NodeSearch, node: str) -> None:
        """Record the chosen node's scores. The next change to the cluster must be this placement."""
        table = self._session.nodes.table
        self._row, self._log_end = table.rows[node], table.log.end + 1
        self._before = self._session.tiers.usage_scores(search.cycle, self._row)

    def advance(self, search: NodeSearch, previous: Fit | None) -> bool:
        """Update the ranking for the next task. Return False if that needs a full search."""
        nodes, tiers, pod = self._session.nodes, self._session.tiers, search.task.pod
        if (
            nodes.table.log.end != self._log_end
            or replica_key(pod) != self._key
            or previous not in (self.fit, self._previous)
            or not nodes.has_room(pod, self._row)
            or not search.is_node_local(self.ranking.rows)
        ):
            return False
        self.ranking.replace(self._row, self._before, tiers.usage_scores(search.cycle, self._row))
        self.ranking = search.rescore(self.ranking)
        return True
