"""The search for one task's node, which all placing actions share."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np

from scheduler.concurrency.suspension import checkpoint
from scheduler.framework.names import INTER_POD_AFFINITY, POD_TOPOLOGY_SPREAD
from scheduler.volcano.model.result import Placement
from scheduler.volcano.nodes.ranking import Ranking

if TYPE_CHECKING:
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.fit import Mask, Rejection, Rows
    from scheduler.volcano.session.session import Session

_TOPOLOGY: Final = (INTER_POD_AFFINITY, POD_TOPOLOGY_SPREAD)
ERROR_CACHE: Final = "predicateErrorCacheEnable"
"""The action argument that keeps a node rejected for the later tasks of a role."""


class NodeSearch:
    """A task's cycle after PreFilter. If `error` is set, the task fits on no node. A `probe` records nothing."""

    def __init__(self, session: Session, task: Task, *, probe: bool = False) -> None:
        checkpoint()
        self.task = task
        self.cycle = session.nodes.cycle(task.pod)
        self.error = session.nodes.pre_filter(self.cycle)
        self._session = session
        if task.pod.nominated_node_name and self.error is None and not probe:
            session.notes[task.job].topology[task] = self._topology_rejections()

    def predicates(self) -> list[list[Rejection]]:
        """Return each plugin's rejections."""
        return self._session.tiers.predicates(self.task, self.cycle)

    def freeze_topology(self) -> Mask:
        """Return the nodes that pod affinity and topology spread accept now, and stop running those filters.

        Volcano counts matching pods once, in PreFilter, so evictions do not change these verdicts.
        """
        accepted = np.ones(self._session.nodes.table.size, np.bool_)
        for rejection in self._topology_rejections():
            accepted &= ~rejection.mask
        self.cycle.filters = [plugin for plugin in self.cycle.filters if plugin.name not in _TOPOLOGY]
        return accepted

    def _topology_rejections(self) -> list[Rejection]:
        filters = self.cycle.filters
        self.cycle.filters = [plugin for plugin in filters if plugin.name in _TOPOLOGY]
        rejections = self._session.nodes.filter(self.cycle)
        self.cycle.filters = filters
        return rejections

    def rank(self, rows: Rows, *, detailed: bool = False) -> Ranking:
        """Score nodes. Scores are normalized over these rows."""
        self.cycle.feasible = rows
        scores = self._session.tiers.node_scores(self.task, self.cycle, detailed=detailed)
        self.cycle.feasible = None  # the cycle is kept until the pod is bound
        return Ranking(rows, scores)

    def rescore(self, ranking: Ranking) -> Ranking:
        """Return a replica's ranking with this task's scores from the plugins that are not node-local."""
        self.cycle.feasible = ranking.rows
        renewed = self._session.tiers.global_scores(self.task, self.cycle)
        self.cycle.feasible = None
        if not renewed:
            return ranking
        scores = {**ranking.scores, **renewed}
        return Ranking(ranking.rows, {name: part for name, part in scores.items() if part is not None})

    def is_node_local(self, rows: Rows) -> bool:
        """Return whether placing a replica on one of these nodes leaves the results for the others unchanged."""
        self.cycle.feasible = rows
        local = self._session.tiers.is_node_local(self.cycle)
        self.cycle.feasible = None
        return local

    def best(self, rows: Rows) -> Placement:
        """Choose among one or more nodes. A single node is not scored."""
        return self.at(rows.item(0)) if len(rows) == 1 else self.choose(self.rank(rows))

    def choose(self, ranking: Ranking) -> Placement:
        """Choose a top-scoring node. With `keep_scores`, record all totals and break the top scores into parts."""
        session, task, rows = self._session, self.task, ranking.rows
        name, chosen = session.state.nodes.name, ranking.best(session.random)
        if session.keep_scores:
            totals = zip(rows.tolist(), ranking.totals.tolist(), strict=True)
            session.result.scores[task.pod.key] = {name(row): total for row, total in totals}
            ranking = self.rank(rows, detailed=True)
        top = {name(row): scores for row, scores in ranking.top(chosen)}
        return Placement(task.pod, task.job, name(chosen), len(rows), top)

    def at(self, row: int) -> Placement:
        """Return the placement on a given node."""
        return Placement(self.task.pod, self.task.job, self._session.state.nodes.name(row), 1)
