"""Gives jobs their turns, queue by queue."""

from __future__ import annotations

import heapq
from typing import TYPE_CHECKING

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


def take_turns(session: Session, jobs: Iterable[Job], turn: Callable[[Job], bool], *, skip_overused: bool) -> None:
    """Call `turn` with the first job of the first queue until none is left. It returns True for another turn."""
    keys = {name: sorted(map(session.order.job_key, members)) for name, members in by_queue(jobs).items()}
    queues = session.order.queues(keys)
    for queue in queues.drain():
        waiting = keys[queue.name]
        if not waiting:
            continue
        if skip_overused and (hold := session.check_overused(queue)):
            for *_, key in waiting:
                session.held(session.jobs[key], hold)
            continue
        job = session.jobs[heapq.heappop(waiting)[-1]]
        with session.isolate(job):
            if turn(job):
                heapq.heappush(waiting, session.order.job_key(job))
        queues.push(queue)
