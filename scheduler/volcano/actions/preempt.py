"""preempt: evicts for starving jobs, first from other jobs of their queue and then from their own tasks."""

from __future__ import annotations

from functools import partial
from itertools import filterfalse
from typing import TYPE_CHECKING, Final

from scheduler.framework.names import NODE_UNSCHEDULABLE
from scheduler.volcano.actions.eviction import NEVER, VictimPool, evict_for, starving_jobs, worth_trying
from scheduler.volcano.actions.screen import Room, Screen
from scheduler.volcano.actions.search import ERROR_CACHE, NodeSearch
from scheduler.volcano.model.task import TaskStatus
from scheduler.volcano.session.nominations import STALE_NOMINATION, is_stale, victims_leaving
from scheduler.volcano.session.statement import Statement

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.volcano.blocked import Need
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.fit import Fit, Mask
    from scheduler.volcano.session.session import Session

_EVICTABLE: Final = (TaskStatus.BOUND, TaskStatus.RUNNING)


def preempt(session: Session) -> None:
    """Run both passes for each queue that has starving jobs."""
    starving, preemption = starving_jobs(session, with_topology=False), _Preemption(session)
    for queue in session.order.queues(starving).drain():
        members = session.jobs.usage[queue.name].jobs.values()
        pool = VictimPool(session, members, _EVICTABLE, partial(_victims, session, same_job=False))
        screen = Screen(session, partial(preemption.is_futile, pool), frees=True)
        for job in _in_order(session, starving[queue.name], screen):
            evict_for(session, job, pool, partial(preemption.place, pool))
        screen = Screen(session, partial(preemption.is_futile, None), frees=True)
        for job in _in_order(session, starving[queue.name], screen):
            if session.take_turn(job):
                with session.isolate(job):
                    preemption.within(job)


def _in_order(session: Session, jobs: list[Job], screen: Screen) -> Iterator[Job]:
    if screen.remaining(jobs):
        yield from filterfalse(screen.skips, session.order.jobs(jobs))


def _victims(session: Session, task: Task, tasks: list[Task], *, same_job: bool) -> Sequence[Task]:
    candidates = [t for t in tasks if (t.job == task.job) == same_job and (t.best_effort or not task.best_effort)]
    return session.tiers.preemptable(task, candidates) if candidates else ()


class _Preemption:
    def __init__(self, session: Session) -> None:
        self._session = session
        self._cache_errors = session.conf.action_arguments("preempt").get_bool(ERROR_CACHE, default=True)
        self._rejected: dict[tuple[str, str], Mask] = {}
        self._room = Room(session)

    def is_futile(self, pool: VictimPool | None, job: Job, needs: Sequence[Need]) -> bool:
        """Return whether `place` fails for every task. Without a pool, the victims are the job's own tasks."""
        if pool is None and job.count(*_EVICTABLE):
            pool = self._own_pool(job)
        return not any(self._may_place(pool, need) for need in needs if need.task.pod.preemption_policy != NEVER)

    def _may_place(self, pool: VictimPool | None, need: Need) -> bool:
        task, allocatable = need.task, self._allocatable(need.task)
        if allocatable and self._room.slots(need):
            return True
        if pool is None or not (rows := pool.occupied & ~pool.hopeless(task)).any():
            return False
        options = pool.options(task, (rows & self._room.nodes(need)).nonzero()[0])
        return any(next(victims, None) for _, victims in options)

    def _own_pool(self, job: Job) -> VictimPool:
        return VictimPool(self._session, [job], _EVICTABLE, partial(_victims, self._session, same_job=True))

    def within(self, job: Job) -> None:
        """Replace a job's tasks by its pending ones, committing each, until one finds no place."""
        session, pool = self._session, self._own_pool(job)
        for task in session.pending_tasks(job):
            with Statement(session, job) as statement:
                if not self.place(pool, statement, task):
                    return
                statement.commit()
                pool.note_placement()

    def place(self, pool: VictimPool, statement: Statement, task: Task) -> bool:
        """Pipeline a task on the best-scoring node where evictions make room, and return whether there is one."""
        session, nodes = self._session, self._session.nodes
        if task.pod.preemption_policy == NEVER:
            return False
        if not self._may_preempt_again(task):
            if is_stale(session, task):
                session.held(statement.job, STALE_NOMINATION)
            return False
        if (search := NodeSearch(session, task)).error is not None:
            return False
        candidates = self._candidates(task, nodes.fit(*search.predicates()))
        promising = pool.occupied.copy()
        if self._allocatable(task):
            promising[nodes.fit(nodes.insufficient(task.pod)).feasible] = True
        promising &= candidates & ~pool.hopeless(task) & search.freeze_topology()
        if not promising.any():
            return False
        rows = search.rank(candidates.nonzero()[0]).ordered()
        for row, victims in pool.options(task, rows[promising[rows]]):
            with Statement(session, statement.job) as attempt:
                if self._make_room(attempt, search, row, victims):
                    statement.merge(attempt)
                    return True
        return False

    def _make_room(self, attempt: Statement, search: NodeSearch, row: int, victims: Iterator[Task]) -> bool:
        while not self._fits(search, row):
            if (victim := next(victims, None)) is None:
                return False
            attempt.evict(victim, "preempt")
        return attempt.place(search.task, search.cycle, search.at(row), now=False)

    def _fits(self, search: NodeSearch, row: int) -> bool:
        nodes = self._session.nodes
        return (
            self._allocatable(search.task)
            and nodes.fits_future_idle(search.task.pod, row)
            and nodes.fit(*search.predicates()).passes(row)
        )

    def _allocatable(self, task: Task) -> bool:
        session = self._session
        return session.tiers.check_allocatable(session.queues[session.jobs[task.job].queue], task) is None

    def _candidates(self, task: Task, fit: Fit) -> Mask:
        tried = worth_trying(self._session, task)
        rejected = tried & ~fit.resolvable
        if self._cache_errors and task.role:
            key = task.job, task.role
            rejected = self._rejected[key] = rejected | self._rejected.get(key, False)
        return tried & ~rejected

    def _may_preempt_again(self, task: Task) -> bool:
        """Return False for a nominated task that should wait for its node.

        Volcano filters that node with the task's previous PreFilter state. If there is none, the filters fail.
        """
        session, state, node = self._session, self._session.state, task.pod.nominated_node_name
        if not node:
            return True
        row = state.nodes.rows.get(node)
        if row is None or (search := NodeSearch(session, task, probe=True)).error is not None:
            return False
        search.freeze_topology()
        topology = session.notes[task.job].topology.get(task)
        fit = session.nodes.fit(*search.predicates(), topology or [])
        lacks_state = topology is None and NODE_UNSCHEDULABLE in session.nodes.profile.plugins
        if fit.passes(row) and not lacks_state:
            return False
        leaving = victims_leaving(session, node)
        return not fit.resolvable[row] or all(pod.priority >= task.pod.priority for pod in leaving)
