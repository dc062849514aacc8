"""The parts that preempt and reclaim share: starving jobs, candidate nodes and victims."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np

from scheduler.concurrency.suspension import checkpoint
from scheduler.config.volcano.catalog import NETWORK_TOPOLOGY
from scheduler.volcano.actions.turns import by_queue
from scheduler.volcano.model.result import Hold
from scheduler.volcano.model.task import ALLOCATED_STATUSES, TaskStatus
from scheduler.volcano.nodes.cards import card_key
from scheduler.volcano.nodes.fit import Fit
from scheduler.volcano.session.statement import Statement

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Sequence

    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.fit import Mask, Rows
    from scheduler.volcano.session.session import Session

NEVER: Final = "Never"
MAX_FORGOTTEN: Final = 20_000
"""How many times in all a job's turn looks again at a node that lacked victims before its last placement."""
_LOOKS_PER_TRIAL: Final = 20
"""Selecting the victims of this many nodes takes about as long as one trial."""
_NO_PREEMPTION: Final = Hold(
    "a group with a network topology does not preempt, unless the conf has the action gangpreempt",
    limit="preempt",
    stage="preempt",
)


def starving_jobs(session: Session, *, with_topology: bool = True) -> dict[str, list[Job]]:
    """Return the jobs that may evict, by queue. Those that have a network topology count only `with_topology`."""

    def is_starving(job: Job) -> bool:
        starving = False
        with session.isolate(job):
            starving = session.tiers.job_starving(job)
        return starving  # noqa: RET504 - `isolate` catches exceptions

    starving = list(filter(session.by_demand(is_starving), session.waiting_jobs()))
    excluded = set() if with_topology else {job for job in starving if job.has_topology}
    for job in () if "gangpreempt" in session.conf.actions else excluded:
        session.held(job, _NO_PREEMPTION)
    return by_queue(job for job in starving if job not in excluded)


def worth_trying(session: Session, task: Task) -> Mask:
    """Return the nodes except those that an earlier action rejected for a reason that no eviction changes."""
    earlier = session.notes[task.job].fit_errors.get(task)
    return (earlier if isinstance(earlier, Fit) else session.nodes.fit()).resolvable


def evictable_tasks(session: Session, jobs: Iterable[Job], statuses: Sequence[TaskStatus]) -> Iterator[Task]:
    """Yield the preemptable tasks of this scheduler that have one of the statuses, on a node that exists."""
    rows, name = session.state.nodes.rows, session.nodes.profile.name
    for job in jobs:
        checkpoint()
        for status in () if job.error else statuses:
            for task in job.with_status(status):
                if task.preemptable and task.pod.scheduler_name == name and task.node in rows:
                    yield task


class VictimPool:
    """The evictable tasks of some jobs, by node. `select` narrows a node's tasks to a given task's victims.

    Many waiting tasks are alike, so nodes without enough victims are remembered until `invalidate` is called.
    """

    def __init__(
        self,
        session: Session,
        jobs: Iterable[Job],
        statuses: Sequence[TaskStatus],
        select: Callable[[Task, list[Task]], Sequence[Task] | None],
    ) -> None:
        self._session, self._statuses, self._select = session, statuses, select
        self._by_row: dict[int, list[Task]] = {}
        self._hopeless: dict[object, Mask] = {}
        self._forgotten = 0
        for task in evictable_tasks(session, jobs, statuses):
            self._by_row.setdefault(session.state.nodes.rows[task.node], []).append(task)
        for tasks in self._by_row.values():
            # Plugins with a budget take the first candidates. Volcano's order is random; ours spares important pods.
            tasks.sort(
                key=lambda task: (session.jobs[task.job].priority, task.priority, -task.pod.created, task.pod.key)
            )
        self.occupied = np.zeros(session.nodes.table.size, np.bool_)
        self.occupied[list(self._by_row)] = True

    def invalidate(self) -> None:
        """Forget the remembered nodes, after placements or evictions have changed."""
        self._hopeless.clear()
        self._forgotten = 0

    def note_placement(self) -> None:
        """Like `invalidate`, after one more task was placed, unless that has become expensive.

        A placement practically never helps on a node that lacked victims. Looking at all of them again for each member
        of a large job would cost members times nodes.
        """
        if self._forgotten < MAX_FORGOTTEN:
            self._forgotten += sum(int(np.count_nonzero(rows)) for rows in self._hopeless.values())
            self._hopeless.clear()

    def hopeless(self, task: Task) -> Mask:
        """Return the nodes known to lack enough victims for tasks that the plugins cannot tell from this one."""
        job = self._session.jobs[task.job]
        placed = job.count(*ALLOCATED_STATUSES, TaskStatus.PIPELINED)
        key = (
            job.key if placed else "",
            job.priority,
            task.priority,
            task.pod.priority,
            task.request,
            card_key(task.pod),
        )
        if key not in self._hopeless:
            self._hopeless[key] = np.zeros_like(self.occupied)
        return self._hopeless[key]

    def options(self, task: Task, rows: Rows) -> Iterator[tuple[int, Iterator[Task]]]:
        """Yield the rows where evicting all victims would free enough, each with its victims in order.

        The rows that the caller cannot use count as trials of the task's job, and none follows once those are used up.
        """
        session, hopeless, job = self._session, self.hopeless(task), self._session.jobs[task.job]
        queue = session.queues[job.queue]
        for looks, row in enumerate(rows[~hopeless[rows]].tolist(), 1):
            checkpoint()
            if session.is_exhausted(job):
                return
            if not looks % _LOOKS_PER_TRIAL:
                session.spend(job)
            victims = self._select(task, [each for each in self._by_row.get(row, ()) if each.status in self._statuses])
            if victims is not None and session.nodes.fits_future_idle(task.pod, row, (each.pod for each in victims)):
                yield row, session.order.victims(victims, queue)
                if victims:
                    session.spend(job)
            else:
                hopeless[row] = True


def _search_inputs(session: Session, task: Task) -> object:
    """Return a value that is equal for tasks of one job whose searches have the same outcome."""
    pod, earlier = task.pod, session.notes[task.job].fit_errors.get(task)
    if pod.shape.volumes is not None or pod.nominated_node_name or isinstance(earlier, Fit):
        return task
    return pod.shape, task.role, task.priority, pod.priority, pod.preemption_policy, card_key(pod)


def _breaks_topology(session: Session, job: Job) -> bool:
    """Return whether allocate could not use the room that evictions would make for a job, and record that."""
    if session.tiers.network is None or session.tiers.network.keeps_limits(job):
        return False
    message = "reclaim would free nodes that are too far apart for the network topology, which gangreclaim considers"
    return session.held(job, Hold(message, limit="reclaim", plugin=NETWORK_TOPOLOGY, stage="reclaim"))


def evict_for(session: Session, job: Job, pool: VictimPool, place: Callable[[Statement, Task], bool]) -> None:
    """Call `place` for a job's tasks while it starves. Nothing is evicted unless the job ends up pipelined."""
    if not session.take_turn(job):
        return
    placed = False
    failed: set[object] = set()
    with session.isolate(job), Statement(session, job) as statement:
        for task in session.pending_tasks(job):
            if not session.tiers.job_starving(job):
                break
            if (inputs := _search_inputs(session, task)) not in failed and place(statement, task):
                placed = True
                pool.note_placement()
                failed.clear()
            else:
                failed.add(inputs)
        if session.tiers.job_pipelined(job) and not (placed and _breaks_topology(session, job)):
            statement.commit()
            if placed:
                session.forgive(job)
    if placed:
        pool.invalidate()
