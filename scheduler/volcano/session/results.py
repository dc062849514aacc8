"""Keeps the jobs' results from session to session."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.concurrency.suspension import checkpoint
from scheduler.volcano.model.result import changed_keys
from scheduler.volcano.session.report import job_result

if TYPE_CHECKING:
    from scheduler.volcano.blocked import BlockedJobs
    from scheduler.volcano.model.result import GroupEvent, JobResult
    from scheduler.volcano.model.roster import Entry
    from scheduler.volcano.session.session import Session


class JobResults:
    """Describes only the jobs that changed or had a turn. The others keep their result objects."""

    def __init__(self) -> None:
        self._results: dict[str, JobResult] = {}
        self._entries: dict[str, Entry] = {}
        self._parents: dict[str, str] = {}
        self._transient: dict[str, None] = {}
        """The jobs whose results depend on what the last session did."""

    def fill(self, session: Session, blocked: BlockedJobs | None) -> None:
        """Set the jobs and events of a session's result, and add the jobs that stay blocked to `blocked`."""
        jobs, moved = session.jobs, session.moved_jobs()
        kept = {key: one for key, one in session.blocked.items() if one.phase == one.job.phase and key not in moved}
        transient = dict.fromkeys((*session.notes, *moved))
        searched = [key for key in jobs.unplaced() if key not in kept]
        results = self._results | {key: one.result for key, one in kept.items()}
        for key in dict.fromkeys((*self._changed(session), *self._transient, *transient, *searched)):
            if key not in jobs:
                results.pop(key, None)
            elif key not in kept:
                checkpoint()
                result = job_result(session, jobs[key])
                if result.waiting or result != results.get(key):
                    results[key] = result
        events = [event for event in session.result.events if event.job not in kept]
        if blocked is not None:
            _remember(session, blocked, [results[key] for key in searched], events)
        session.result.events = events + [event for one in kept.values() for event in one.events]
        session.result.jobs, self._results, self._transient = dict(results), results, transient
        self._entries, self._parents = dict(jobs.entries), _parents(session)

    def _changed(self, session: Session) -> list[str]:
        """Return the jobs that changed. A change to the hierarchy can make any job valid or invalid."""
        if _parents(session) != self._parents:
            return [*self._entries, *session.jobs]
        return changed_keys(self._entries, session.jobs.entries)


def _parents(session: Session) -> dict[str, str]:
    return {name: queue.spec.parent for name, queue in session.queues.items()}


def _remember(session: Session, blocked: BlockedJobs, results: list[JobResult], events: list[GroupEvent]) -> None:
    """Add the jobs that had all their turns without effect, and remove the others."""
    moved = session.moved_jobs()
    by_job: dict[str, list[GroupEvent]] = {}
    for event in events:
        by_job.setdefault(event.job, []).append(event)
    for result in results:
        checkpoint()
        job = session.jobs[result.key]
        failed = any(hold.stage == "error" for hold in result.holds)
        if not job.is_unplaced() or result.key in moved or result.deferred or failed:
            blocked.discard(result.key)
        else:
            blocked.add(job, result, by_job.get(result.key, ()))
