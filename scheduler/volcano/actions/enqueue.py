"""enqueue: admits pending groups, after which Volcano's Job controller creates their pods."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.volcano import INQUEUE
from scheduler.concurrency.suspension import checkpoint
from scheduler.volcano.actions.screen import Screen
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

    def is_rejected(job: Job, _needs: object) -> bool:
        return job.min_resources is not None and session.tiers.check_enqueueable(job) is not None

    screen = Screen(session, is_rejected, frees=False)
    take_turns(session, pending_groups(session), admit, skip_overused=False, screen=screen)


def pending_groups(session: Session) -> list[Job]:
    """Return the jobs that wait for admission and are well formed."""
    return [job for job in session.jobs.unplaced().values() if job.is_pending() and not job.error]
