"""allocate: places the pending tasks that request resources."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from scheduler.api.volcano import INQUEUE
from scheduler.volcano.actions.allocator import Allocator
from scheduler.volcano.actions.enqueue import pending_groups
from scheduler.volcano.actions.screen import Room, Screen
from scheduler.volcano.actions.turns import take_turns
from scheduler.volcano.model.task import TaskStatus

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.volcano.blocked import Need
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.session.session import Session


def allocate(session: Session) -> None:
    """Place each job's tasks until it is ready, and then one more task per turn."""
    if "enqueue" not in session.conf.actions:
        for job in pending_groups(session):
            job.phase = INQUEUE
    jobs = filter(session.by_demand(_requests_resources), session.waiting_jobs())
    screen = Screen(session, partial(_lacks_room, session, Room(session)), frees=False)
    take_turns(session, jobs, _allocator(session).turn, skip_overused=True, screen=screen)


def _requests_resources(job: Job) -> bool:
    return not all(task.best_effort or task.gated for task in job.with_status(TaskStatus.PENDING))


def _lacks_room(session: Session, room: Room, job: Job, needs: Sequence[Need]) -> bool:
    """Return whether fewer tasks can be placed than the job needs to keep any placement."""
    tiers = session.tiers
    most = sum(room.count(job, need) for need in needs)
    if most == 0 or tiers.check_overused(session.queues[job.queue]) is not None:
        return True
    return job.ready_count + most < job.min_member and not (tiers.job_ready(job) or tiers.job_pipelined(job))


def _allocator(session: Session) -> Allocator:
    if session.tiers.network is None:
        return Allocator(session)
    from scheduler.volcano.actions.hypernodes import HyperNodeAllocator

    return HyperNodeAllocator(session, session.tiers.network)
