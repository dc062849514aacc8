"""reclaim: evicts running tasks of other queues for starving jobs."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from scheduler.volcano.actions.eviction import NEVER, VictimPool, evict_for, starving_jobs, worth_trying
from scheduler.volcano.actions.search import NodeSearch
from scheduler.volcano.model.task import TaskStatus
from scheduler.volcano.session.statement import Statement

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.volcano.model.task import Task
    from scheduler.volcano.session.session import Session


def reclaim(session: Session) -> None:
    """Serve all starving jobs of one queue, unless it is overused, before those of the next."""
    starving = starving_jobs(session)
    if not starving:
        return
    # Queues that want nothing stay in the heap, because each pop compares the current shares again.
    queues = session.order.queues({job.queue for job in session.jobs.values() if not job.is_pending()})
    for queue in queues.drain():
        if not (waiting := starving.pop(queue.name, None)):
            continue
        if hold := session.check_overused(queue):
            for job in waiting:
                session.held(job, hold)
            continue
        others = {name for name, other in session.queues.items() if other is not queue and other.spec.reclaimable}
        jobs = (job for job in session.jobs.values() if job.queue in others)
        pool = VictimPool(session, jobs, (TaskStatus.RUNNING,), partial(_victims, session))
        for served, job in enumerate(session.order.jobs(waiting), 1):
            evict_for(session, job, pool, partial(_place, session, pool))
            if served < len(waiting):
                queues.push(queue)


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
