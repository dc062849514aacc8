"""reclaim: evicts running tasks of other queues for starving jobs."""

from __future__ import annotations

from functools import cache, partial
from typing import TYPE_CHECKING

from scheduler.volcano.actions.eviction import NEVER, VictimPool, evict_for, starving_jobs, worth_trying
from scheduler.volcano.actions.screen import Room, Screen
from scheduler.volcano.actions.search import NodeSearch
from scheduler.volcano.model.job import Job
from scheduler.volcano.model.task import TaskStatus
from scheduler.volcano.session.statement import Statement

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.volcano.blocked import Need
    from scheduler.volcano.model.queue import QueueInfo
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.session.session import Session


def reclaim(session: Session) -> None:
    """Serve all starving jobs of one queue, unless it is overused, before those of the next."""
    starving = starving_jobs(session)
    if not starving:
        return
    # Queues that want nothing stay in the heap, because each pop compares the current shares again.
    names = [name for name, usage in session.jobs.usage.items() if not all(map(Job.is_pending, usage.jobs.values()))]
    commits, room = session.workspace.plan.commits, Room(session)
    queues = session.order.queues(names, commits.__len__)
    for queue in queues.drain():
        if not starving:
            return
        if not (waiting := starving.pop(queue.name, None)):
            continue
        if hold := session.check_overused(queue):
            for job in Screen(session, lambda _job, _needs: True, frees=False).remaining(waiting):
                session.held(job, hold)
            continue
        pool = cache(partial(_pool, session, queue))
        screen = Screen(session, partial(_is_futile, session, room, pool), frees=True)
        for served, job in enumerate(session.order.jobs(waiting) if screen.remaining(waiting) else waiting, 1):
            if not screen.skips(job):
                evict_for(session, job, pool(), partial(_place, session, pool()))
            if starving and served < len(waiting):
                queues.push(queue)


def _pool(session: Session, queue: QueueInfo) -> VictimPool:
    others = {name for name, other in session.queues.items() if other is not queue and other.spec.reclaimable}
    jobs = (job for name, usage in session.jobs.usage.items() if name in others for job in usage.jobs.values())
    return VictimPool(session, jobs, (TaskStatus.RUNNING,), partial(_victims, session))


def _is_futile(session: Session, room: Room, pool: Callable[[], VictimPool], job: Job, needs: Sequence[Need]) -> bool:
    """Return whether `_place` fails for every task."""
    for need in needs:
        task = need.task
        if task.pod.preemption_policy == NEVER or session.tiers.check_preemptive(session.queues[job.queue], task):
            continue
        rows = pool().occupied & ~pool().hopeless(task)
        if rows.any() and any(pool().options(task, (rows & room.nodes(need)).nonzero()[0])):
            return False
    return True


def _victims(session: Session, task: Task, candidates: list[Task]) -> Sequence[Task] | None:
    """Return None for a node without candidates, which reclaim skips even if it has room."""
    return session.tiers.reclaimable(task, candidates) if candidates else None


def _place(session: Session, pool: VictimPool, statement: Statement, task: Task) -> bool:
    """Pipeline a task on the first node where evictions free enough. Nodes are not scored or filtered again."""
    job, nodes = statement.job, session.nodes
    promising = pool.occupied & ~pool.hopeless(task) & worth_trying(session, task)
    # A nominated task always gets its PreFilter, whose result preempt reads.
    if task.pod.preemption_policy == NEVER or not (promising.any() or task.pod.nominated_node_name):
        return False
    if session.held(job, session.tiers.check_preemptive(session.queues[job.queue], task)):
        return False
    if (search := NodeSearch(session, task)).error is not None:
        return False
    promising &= nodes.fit(*search.predicates()).resolvable
    for row, victims in pool.options(task, promising.nonzero()[0]):
        with Statement(session, job) as attempt:
            while not nodes.fits_future_idle(task.pod, row):
                attempt.evict(next(victims), "reclaim")
            if attempt.place(task, search.cycle, search.at(row), now=False):
                statement.merge(attempt)
                return True
    return False
