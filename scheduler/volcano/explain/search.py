"""Searches for changes that admit a Volcano group, with a whole session for each dry run."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.explain.groups import MAX_DRY_RUNS, UNSCHEDULABLE
from scheduler.gangs.explain.members import may_depend_on_ties
from scheduler.gangs.explain.search import ChangeSearch, Effects
from scheduler.volcano.explain.cluster_changes import cluster_candidates
from scheduler.volcano.explain.object_changes import group_candidates, queue_candidates, quota_candidates
from scheduler.volcano.explain.outcome import Outcome
from scheduler.volcano.explain.queues import queue_views
from scheduler.volcano.explain.topology_changes import topology_candidates
from scheduler.volcano.explain.trial import dry_run

if TYPE_CHECKING:
    from collections.abc import Hashable, Sequence

    from scheduler.cache.state import ClusterState
    from scheduler.gangs.explain.changes import Candidate, Change
    from scheduler.gangs.explain.competitors import Competitors
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.runner import VolcanoRunner


class Search(ChangeSearch[Outcome]):
    """A search for changes that place `member`, or that admit the group if it is None."""

    def __init__(
        self,
        state: ClusterState,
        runner: VolcanoRunner,
        baseline: Outcome,
        member: Task | None,
        deadline: float,
        *,
        dry_runs: int = MAX_DRY_RUNS,
        competitors: Competitors | None = None,
    ) -> None:
        super().__init__(baseline, deadline - 2 * baseline.session.seconds, dry_runs)
        self._state = state
        self._runner = runner
        self._member = member
        self._competitors = competitors

    def _dry_run(self, changes: Sequence[Change], seed: int) -> Outcome | None:
        key = self._baseline.job.key
        return dry_run(self._state, self._runner, key, changes, competitors=self._competitors, seed=seed)

    def _candidates(self, outcome: Outcome) -> list[Candidate]:
        daemons = self._competitors.daemons() if self._competitors else ()
        candidates = [
            *queue_candidates(outcome, queue_views(self._runner, outcome.session)),
            *quota_candidates(outcome, self._state),
            *topology_candidates(outcome, self._state),
            *group_candidates(outcome, self._state),
        ]
        if not outcome.refused or outcome.misfit(self._state).pod.uid not in outcome.refused:
            candidates += cluster_candidates(outcome, self._state, self._runner.engine.profile, self.notes, daemons)
        return sorted(candidates, key=lambda one: one.kind == "useQueue")

    def _admits(self, outcome: Outcome) -> bool:
        return outcome.verdict() != UNSCHEDULABLE if self._member is None else outcome.places(self._member)

    def _obstacles(self, outcome: Outcome) -> set[Hashable]:
        return {
            *((blocker.plugin, blocker.limit, blocker.queue) for blocker in outcome.blockers()),
            *((uid, task.fit_error) for uid, task in outcome.waiting.items()),
        }

    def _by_chance(self, outcome: Outcome) -> bool:
        pods = [task.pod for task in outcome.pending]
        return bool(outcome.ahead or _bound_for_others(outcome)) or may_depend_on_ties(pods)

    def _effects(self, outcome: Outcome) -> Effects:
        before = self._baseline
        evicted = outcome.session.evictions.keys() - before.session.evictions.keys()
        ahead = outcome.ahead + _bound_for_others(outcome) - before.ahead - _bound_for_others(before)
        return Effects(len(evicted), ahead, sum(not outcome.places(task) for task in outcome.pending))


def _bound_for_others(outcome: Outcome) -> int:
    return sum(bind.job != outcome.job.key for bind in outcome.session.binds.values())
