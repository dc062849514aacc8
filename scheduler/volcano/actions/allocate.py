"""allocate: places the pending tasks that request resources."""

from __future__ import annotations

from collections import deque
from functools import partial
from typing import TYPE_CHECKING

from scheduler.api.volcano import INQUEUE
from scheduler.volcano.actions.enqueue import pending_groups
from scheduler.volcano.actions.replicas import ReplicaSearch, replica_key
from scheduler.volcano.actions.screen import Room, Screen
from scheduler.volcano.actions.search import ERROR_CACHE, NodeSearch
from scheduler.volcano.actions.turns import take_turns
from scheduler.volcano.model.task import TaskStatus
from scheduler.volcano.session.statement import Statement

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.volcano.blocked import Need
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.result import Placement
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.fit import Fit
    from scheduler.volcano.session.session import Session


def allocate(session: Session) -> None:
    """Place each job's tasks until it is ready, and then one more task per turn."""
    if "enqueue" not in session.conf.actions:
        for job in pending_groups(session):
            job.phase = INQUEUE
    jobs = filter(session.by_demand(_requests_resources), session.waiting_jobs())
    screen = Screen(session, partial(_lacks_room, session, Room(session)), frees=False)
    take_turns(session, jobs, _Allocator(session).turn, skip_overused=True, screen=screen)


def _requests_resources(job: Job) -> bool:
    return not all(task.best_effort or task.gated for task in job.with_status(TaskStatus.PENDING))


def _lacks_room(session: Session, room: Room, job: Job, needs: Sequence[Need]) -> bool:
    """Return whether fewer tasks can be placed than the job needs to keep any placement."""
    tiers = session.tiers
    most = sum(room.count(job, need) for need in needs)
    if most == 0 or tiers.check_overused(session.queues[job.queue]) is not None:
        return True
    return job.ready_count + most < job.min_member and not (tiers.job_ready(job) or tiers.job_pipelined(job))


class _Allocator:
    def __init__(self, session: Session) -> None:
        self._session = session
        self._cache_errors = session.conf.action_arguments("allocate").get_bool(ERROR_CACHE, default=True)
        self._untried: dict[Job, deque[Task]] = {}
        self._role_fits: dict[str, Fit] = {}
        self._replicas: ReplicaSearch | None = None

    def turn(self, job: Job) -> bool:
        """Bind, keep or discard one statement, and return whether the job gets another turn."""
        session = self._session
        if not session.take_turn(job):
            return False
        if job not in self._untried:
            self._untried[job] = deque(task for task in session.pending_tasks(job) if not task.best_effort)
        tasks = self._untried[job]
        self._role_fits.clear()
        with Statement(session, job) as statement:
            while tasks and self._try(statement, tasks.popleft()):
                pass
            if session.tiers.job_ready(job):
                statement.bind()
                return bool(tasks)
            if session.tiers.job_pipelined(job):
                statement.keep()
        return False

    def _try(self, statement: Statement, task: Task) -> bool:
        """Try to place a task, and return whether the turn continues."""
        session, job = self._session, statement.job
        failed_roles = session.notes[job.key].failed_roles
        if session.held(job, session.tiers.check_allocatable(session.queues[job.queue], task)):
            return True
        if task.role and task.role in failed_roles:
            message = f"Task {task.pod.name} with role spec {task.role} has already predicated failed, skip"
            session.fit_failed(task, message)
            return True
        search = NodeSearch(session, task)
        found = self._find_node(search)
        if found is None:
            return _may_still_get_ready(job, failed_roles)
        placement, now = found
        if self._replicas is not None:
            self._replicas.before_placing(search, placement.node)
        return not (statement.place(task, search.cycle, placement, now=now) and session.tiers.job_ready(job))

    def _find_node(self, search: NodeSearch) -> tuple[Placement, bool] | None:
        """Return the task's placement and whether it fits now. If there is none, record the error."""
        task, previous = search.task, self._role_fits.get(search.task.role)
        replicas, self._replicas = self._replicas, None
        if search.error is not None:
            self._session.fit_failed(task, search.error)
            return None
        if replicas is None or not replicas.advance(search, previous):
            return self._search_all(search, previous)
        self._replicas = replicas
        self._cache_fit(task, replicas.fit)
        return search.choose(replicas.ranking), True

    def _search_all(self, search: NodeSearch, previous: Fit | None) -> tuple[Placement, bool] | None:
        """Filter and score all nodes. A feasible nominated node is taken without scoring."""
        session, task, nodes = self._session, search.task, self._session.nodes
        fit = nodes.fit(nodes.insufficient(task.pod), *search.predicates(), previous=previous)
        nominated = nodes.table.rows.get(task.pod.nominated_node_name)
        if nominated is not None and fit.passes(nominated):
            return search.at(nominated), nodes.fits_idle(task.pod, nominated)
        self._cache_fit(task, fit)
        if not len(rows := fit.feasible):
            session.fit_failed(task, fit)
            return None
        rows, now = nodes.candidates(task.pod, rows)
        if now and len(rows) > 1 and replica_key(task.pod) and search.is_node_local(rows):
            self._replicas = ReplicaSearch(session, search, search.rank(rows), fit, previous)
            return search.choose(self._replicas.ranking), True
        return search.best(rows), now

    def _cache_fit(self, task: Task, fit: Fit) -> None:
        if self._cache_errors and task.role:
            self._role_fits[task.role] = fit


def _may_still_get_ready(job: Job, failed_roles: set[str]) -> bool:
    if job.min_member >= len(job.tasks):
        return False
    if job.roles_apply:
        return all(map(job.role_ready, failed_roles))
    untried = sum(task.role not in failed_roles for task in job.with_status(TaskStatus.PENDING))
    return job.ready_count + untried >= job.min_member
