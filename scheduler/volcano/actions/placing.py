"""Places a list of a job's tasks, one by one, for allocate."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from scheduler.volcano.actions.replicas import ReplicaSearch, replica_key
from scheduler.volcano.actions.search import ERROR_CACHE, NodeSearch
from scheduler.volcano.model.task import TaskStatus

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.result import Placement
    from scheduler.volcano.model.subgroups import SubGroup
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.fit import Fit, Rejection
    from scheduler.volcano.session.order import TaskQueue
    from scheduler.volcano.session.session import Session
    from scheduler.volcano.session.statement import Statement


class Scope(NamedTuple):
    """The sub-group that is placed. In a domain, also the nodes outside it, and what receives each chosen node."""

    sub_group: SubGroup | None = None
    outside: tuple[Rejection, ...] = ()
    on_placed: Callable[[str], None] | None = None


class TaskPlacer:
    """Searches for nodes. Consecutive replicas share a search."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._cache_errors = session.conf.action_arguments("allocate").get_bool(ERROR_CACHE, default=True)
        self._role_fits: dict[str, Fit] = {}
        self._replicas: ReplicaSearch | None = None
        self._scope = Scope()

    def place(self, statement: Statement, tasks: TaskQueue, scope: Scope) -> None:
        """Take tasks from the queue and place them, until their sub-group or job is ready or cannot become so."""
        self._role_fits.clear()
        if scope.outside or self._scope.outside:
            self._replicas = None
        self._scope = scope
        while tasks and self._try(statement, tasks.popleft()):
            pass

    def _try(self, statement: Statement, task: Task) -> bool:
        """Try to place a task, and return whether to continue."""
        session, job, scope = self._session, statement.job, self._scope
        failed_roles = session.notes[job.key].failed_roles
        if session.held(job, session.tiers.check_allocatable(session.queues[job.queue], task)):
            return True
        if task.role and task.role in failed_roles:
            message = f"Task {task.pod.name} with role spec {task.role} has already predicated failed, skip"
            session.fit_failed(task, message)
            return True
        if scope.on_placed is not None:
            session.spend(job)
        search = NodeSearch(session, task)
        found = self._find_node(search)
        if found is None:
            return _may_still_get_ready(job, scope.sub_group, failed_roles)
        placement, now = found
        if self._replicas is not None:
            self._replicas.before_placing(search, placement.node)
        if not statement.place(task, search.cycle, placement, now=now):
            return True
        if scope.on_placed is not None:
            scope.on_placed(placement.node)
        return not session.tiers.sub_group_ready(job, scope.sub_group)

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
        fit = nodes.fit(
            list(self._scope.outside), nodes.insufficient(task.pod), *search.predicates(), previous=previous
        )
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


def _may_still_get_ready(job: Job, sub_group: SubGroup | None, failed_roles: set[str]) -> bool:
    if sub_group is not None and job.sub_groups is not None and job.sub_groups.policies:
        return job.min_member != len(job.tasks) and sub_group.size < len(sub_group.tasks)
    if job.min_member >= len(job.tasks):
        return False
    if job.roles_apply:
        return all(map(job.role_ready, failed_roles))
    untried = sum(task.role not in failed_roles for task in job.with_status(TaskStatus.PENDING))
    return job.ready_count + untried >= job.min_member
