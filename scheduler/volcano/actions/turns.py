"""Gives jobs their turns, queue by queue."""

from __future__ import annotations

import heapq
from typing import TYPE_CHECKING

from scheduler.volcano.actions.screen import Screen
from scheduler.volcano.model.task import TaskStatus

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from scheduler.volcano.model.job import Job
    from scheduler.volcano.session.session import Session


def by_queue(jobs: Iterable[Job]) -> dict[str, list[Job]]:
    """Group jobs by the name of their queue."""
    groups: dict[str, list[Job]] = {}
    for job in jobs:
        groups.setdefault(job.queue, []).append(job)
    return groups


def take_turns(
    session: Session,
    jobs: Iterable[Job],
    turn: Callable[[Job], bool],
    *,
    skip_overused: bool,
    screen: Screen | None = None,
) -> None:
    """Call `turn` with the first job of the first queue until none is left. It returns True for another turn.

    A queue stays first until a turn has an effect, so the jobs that `screen` skips cannot influence the order.
    """
    screen = screen or Screen(session, lambda _job, _needs: False, frees=False)
    members = by_queue(jobs)
    keys = {name: sorted(map(session.order.job_key, screen.remaining(each))) for name, each in members.items()}
    queues = session.order.queues(keys)
    for queue in queues.drain():
        waiting = keys[queue.name]
        hold = session.check_overused(queue) if waiting and skip_overused else None
        while waiting:
            job = session.jobs[heapq.heappop(waiting)[-1]]
            if screen.skips(job) or session.held(job, hold):
                continue
            before = job.phase, job.count(TaskStatus.PENDING)
            with session.isolate(job):
                if turn(job):
                    heapq.heappush(waiting, session.order.job_key(job))
            if before != (job.phase, job.count(TaskStatus.PENDING)):
                screen.changed()
                queues.push(queue)
                break
