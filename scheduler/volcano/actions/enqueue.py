"""enqueue: admits pending groups, after which Volcano's Job controller creates their pods."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.volcano import INQUEUE
from scheduler.concurrency.suspension import checkpoint
from scheduler.volcano.actions.turns import take_turns

if TYPE_CHECKING:
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.session.session import Session


def enqueue(session: Session) -> None:
    """Admit the groups that the plugins accept, and all groups without minResources."""

    def admit(job: Job) -> bool:
        checkpoint()
        if job.min_resources is None or not session.held(job, session.tiers.check_enqueueable(job)):
            session.tiers.job_enqueued(job)
            job.phase = INQUEUE
        return False

    take_turns(session, pending_groups(session), admit, skip_overused=False)


def pending_groups(session: Session) -> list[Job]:
    """Return the jobs that wait for admission and are well formed."""
    return [job for job in session.jobs.values() if job.is_pending() and not job.error]
