"""backfill: places BestEffort tasks, regardless of queue limits."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.api.resource_names import PODS
from scheduler.framework.names import NODE_RESOURCES_FIT
from scheduler.framework.status import unschedulable
from scheduler.volcano.actions.search import NodeSearch
from scheduler.volcano.actions.turns import by_queue
from scheduler.volcano.nodes.fit import Rejection
from scheduler.volcano.session.statement import Statement, unpipeline

if TYPE_CHECKING:
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.session.session import Session

_NO_POD_SLOT: Final = unschedulable(f"Insufficient {PODS}").by(NODE_RESOURCES_FIT)


def backfill(session: Session) -> None:
    """Place the tasks one by one, in an order fixed at the start. They are bound once their job is ready."""
    for placement in list(session.result.pipelined.values()):
        if (task := session.tasks[placement.pod.uid]).best_effort:
            unpipeline(session, task)
    unplaced = session.jobs.unplaced().values()
    jobs = by_queue(job for job in unplaced if job.pending_best_effort and session.is_active(job))
    for job in [job for queue in session.order.queues(jobs).drain() for job in session.order.jobs(jobs[queue.name])]:
        if session.take_turn(job):
            with session.isolate(job):
                for task in session.pending_tasks(job):
                    if task.best_effort:
                        _place(session, job, task)


def _place(session: Session, job: Job, task: Task) -> None:
    search, nodes = NodeSearch(session, task), session.nodes
    if search.error is not None:
        session.fit_failed(task, search.error)
        return
    # Volcano leaves the pod limit to the predicates plugin, which may be off and does not count evicted pods.
    every = slice(0, nodes.table.size)
    full = Rejection(_NO_POD_SLOT, nodes.used(PODS, every) >= nodes.allocatable(PODS, every))
    fit = nodes.fit(*search.predicates(), [full])
    if not len(rows := fit.feasible):
        session.fit_failed(task, fit)
        return
    with Statement(session, job) as statement:
        if statement.place(task, search.cycle, search.best(rows), now=True) and session.tiers.job_ready(job):
            statement.bind()
        else:
            statement.keep()
