"""The bundles that gangpreempt and gangreclaim may evict for a job, in order."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.volcano import PREEMPTABLE
from scheduler.concurrency.suspension import checkpoint
from scheduler.config.volcano.types import as_bool
from scheduler.volcano.actions.bundles import Bundle, bundles_of
from scheduler.volcano.actions.eviction import evictable_tasks
from scheduler.volcano.model.task import TaskStatus

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.resource import Resource
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.session.session import Session


class GangVictims:
    """The running tasks of other queues if the action is to `reclaim`, and otherwise those of lower priority."""

    def __init__(self, session: Session, *, reclaim: bool, allow_whole: bool) -> None:
        self._session, self._reclaim = session, reclaim
        # Without shares, two queues could break each other's gangs for ever.
        self._allow_whole = allow_whole and (bool(session.tiers.lenders) or not reclaim)
        self._known: tuple[object, list[Task]] | None = None

    def candidates(self, job: Job) -> list[Task]:
        """Return the tasks that the action considers, before it asks the plugins."""
        session = self._session
        key = job.queue, self._reclaim or job.priority, len(session.workspace.plan.commits)
        if self._known is None or self._known[0] != key:
            statuses = (TaskStatus.RUNNING,) if self._reclaim else (TaskStatus.BOUND, TaskStatus.RUNNING)
            self._known = key, list(evictable_tasks(session, filter(_is_preemptable, self._jobs(job)), statuses))
        return self._known[1]

    def bundles(self, job: Job, candidates: Iterable[Task], need: Resource) -> list[Bundle]:
        """Return the bundles of some candidates that the plugins allow. A whole bundle needs all its tasks allowed."""
        session = self._session
        by_job: dict[str, list[Task]] = {}
        for task in candidates:
            by_job.setdefault(task.job, []).append(task)
        checkpoint()
        bundles = self._sorted(job, [one for key in by_job for one in bundles_of(session.jobs[key], by_job[key])], need)
        tasks = [task for bundle in bundles for task in bundle.tasks]
        allowed = set(session.tiers.gang_evictable(job, tasks, reclaim=self._reclaim))
        kept = [bundle._replace(tasks=[task for task in bundle.tasks if task in allowed]) for bundle in bundles]
        return [
            new
            for new, old in zip(kept, bundles, strict=True)
            if (self._allow_whole and new.tasks == old.tasks if new.whole else new.tasks) and self.takes(new)
        ]

    def takes(self, bundle: Bundle) -> Sequence[Task]:
        """Return the part of a bundle that may go now. Reclaiming needs a queue that is above its deserved share."""
        borrowed = self._session.tiers.borrowed(bundle.tasks) if self._reclaim else bundle.tasks
        return bundle.tasks if borrowed and bundle.whole else borrowed

    def _jobs(self, job: Job) -> Iterable[Job]:
        usage, queues = self._session.jobs.usage, self._session.queues
        if not self._reclaim:
            return (other for other in usage[job.queue].jobs.values() if other.priority < job.priority)
        names = (name for name in usage if name != job.queue and queues[name].spec.reclaimable)
        return (other for name in names for other in usage[name].jobs.values())

    def _sorted(self, job: Job, bundles: list[Bundle], need: Resource) -> list[Bundle]:
        """Put spare tasks first. Then follow the reverse job order, or for reclaim the queues' order and the gain."""
        session = self._session
        if not self._reclaim:
            return sorted(bundles, key=lambda one: (not one.whole, session.order.job_key(one.job)), reverse=True)
        samples = {bundle.job.queue: bundle.tasks[0] for bundle in bundles}
        losers = session.order.victims(samples.values(), session.queues[job.queue])
        ranks = {session.jobs[task.job].queue: rank for rank, task in enumerate(losers)}
        return sorted(bundles, key=lambda one: (one.whole, ranks[one.job.queue], -one.gain(need), one.job.key))


def _is_preemptable(job: Job) -> bool:
    meta = job.group.metadata
    return as_bool(meta.annotations.get(PREEMPTABLE, meta.labels.get(PREEMPTABLE, "true"))) is True
