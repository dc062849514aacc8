"""Job and plugin accounting on top of a group transaction."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple, Self

from scheduler.concurrency.suspension import checkpoint
from scheduler.framework.group import OperationKind, Participant
from scheduler.volcano.model.result import Eviction
from scheduler.volcano.model.task import TaskStatus
from scheduler.volcano.session.session import Attempt
from scheduler.volcano.session.tiers import PluginCallError, call

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.framework.cycle import Cycle
    from scheduler.framework.group import Operation
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.result import Placement
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.session.plugin import Accounting
    from scheduler.volcano.session.session import Session

_STATUS: Final = {
    OperationKind.ALLOCATE: TaskStatus.ALLOCATED,
    OperationKind.PIPELINE: TaskStatus.PIPELINED,
    OperationKind.EVICT: TaskStatus.RELEASING,
}


class JobAccounts(Participant):
    """Mirrors a workspace's operations in the jobs and in the session's plugins."""

    def __init__(self, session: Session) -> None:
        self._session: Session | None = session

    def detach(self) -> None:
        """Stop following. The plugins are dropped with the session, so they need not see the final rollback."""
        self._session = None

    def apply(self, operation: Operation) -> None:
        """Move the task and notify the plugins. If one raises, nothing has changed."""
        session = self._session
        assert session is not None
        task, plugins = session.tasks[operation.pod.uid], session.tiers.accounting
        session.move(task, _STATUS[operation.kind], operation.pod.node_name)
        for done, plugin in enumerate(plugins):
            try:
                _notify(plugin, task, added=operation.kind is not OperationKind.EVICT)
            except PluginCallError:
                _undo(session, operation, plugins[:done])
                raise

    def revert(self, operation: Operation) -> None:
        """Undo `apply`."""
        if self._session is not None:
            _undo(self._session, operation, self._session.tiers.accounting)


def _notify(accounting: Accounting, task: Task, *, added: bool) -> None:
    call(accounting, lambda plugin: plugin.on_allocate(task) if added else plugin.on_deallocate(task))


def _undo(session: Session, operation: Operation, plugins: Iterable[Accounting]) -> None:
    task = session.tasks[operation.pod.uid]
    session.move_back(task)
    for plugin in plugins:
        try:
            _notify(plugin, task, added=operation.kind is OperationKind.EVICT)
        except PluginCallError as exc:
            session.report(exc)


class Step(NamedTuple):
    """The arguments of a call of `Statement.place` that succeeded."""

    task: Task
    cycle: Cycle
    placement: Placement
    now: bool


class Statement:
    """Tentative operations for one job. On exit it discards those that were not committed, kept or merged."""

    def __init__(self, session: Session, job: Job) -> None:
        self.job = job
        self._session = session
        self._notes = session.notes[job.key]
        self._transaction = session.workspace.begin()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        if self._transaction.operations:
            self._transaction.discard()

    @property
    def has_operations(self) -> bool:
        """Whether there is anything to commit or discard."""
        return bool(self._transaction.operations)

    def place(self, task: Task, cycle: Cycle, placement: Placement, *, now: bool, nominate: bool = False) -> bool:
        """Allocate a task if it fits `now`, or else pipeline it. Return whether Reserve succeeded.

        A pipelined task is nominated if it follows an eviction, or with `nominate`.
        """
        transaction = self._transaction
        evicted = bool(transaction.operations) and transaction.operations[-1].kind is OperationKind.EVICT
        # preempt does not nominate a pod whose victims are all BestEffort.
        evicted = evicted and any(
            each.reason != "preempt" or not self._session.tasks[each.pod.uid].best_effort
            for each in transaction.operations
        )
        rejection = (transaction.allocate if now else transaction.pipeline)(cycle, placement.node)
        if rejection is None:
            self._notes.attempts[task] = Attempt(task.status, placement, evicted or nominate)
        else:
            self._notes.fit_errors[task] = rejection.message
        return rejection is None

    def evict(self, victim: Task, reason: str) -> None:
        """Evict a bound task."""
        checkpoint()
        self._transaction.evict(victim.pod, reason)

    def steps(self) -> list[Step]:
        """Return the placements, so that `replay` can repeat them after they were discarded."""
        return [
            Step(task, each.cycle, self._notes.attempts[task].placement, each.kind is OperationKind.ALLOCATE)
            for each in self._transaction.operations
            if each.cycle is not None
            for task in [self._session.tasks[each.pod.uid]]
        ]

    def replay(self, steps: Iterable[Step]) -> None:
        """Repeat placements in the state in which they were first made. Raises RuntimeError if one fails now."""
        for task, cycle, placement, now in steps:
            if not self.place(task, cycle, placement, now=now):
                raise RuntimeError(f"{task.pod.key} lost its place on {placement.node}: {self._notes.fit_errors[task]}")

    def merge(self, other: Statement) -> None:
        """Take over the operations of a nested statement."""
        self._transaction.merge(other._transaction)

    def keep(self) -> None:
        """Leave the placements in effect without binding them."""
        for operation in self._transaction.operations:
            if operation.kind is OperationKind.PIPELINE:
                self._publish(operation)
        self._notes.kept = self._notes.kept or self._session.workspace.begin()
        self._notes.kept.merge(self._transaction)

    def bind(self) -> None:
        """Commit for a ready job, together with the placements that it kept earlier and that its readiness counts."""
        if (kept := self._notes.kept) is not None:
            kept.merge(self._transaction)
            self._transaction.merge(kept)
        self.commit()

    def commit(self) -> None:
        """Add the operations to the session's plan."""
        for operation in self._transaction.operations:
            self._publish(operation)
        self._transaction.commit(self.job.key)

    def _publish(self, operation: Operation) -> None:
        result, task = self._session.result, self._session.tasks[operation.pod.uid]
        if operation.kind is OperationKind.EVICT:
            result.evictions[task.pod.key] = Eviction(task.pod, task.job, operation.reason)
        elif operation.kind is OperationKind.PIPELINE:
            result.pipelined[task.pod.key] = self._notes.attempts[task].placement
        else:
            result.binds[task.pod.key] = self._notes.attempts[task].placement
            self._session.move(task, TaskStatus.BINDING, task.node)


def unpipeline(session: Session, task: Task) -> None:
    """Take back a task that preempt or reclaim pipelined. The evictions remain."""
    for commit in session.workspace.plan.commits:
        for operation in commit.of(OperationKind.PIPELINE):
            if operation.pod.uid == task.uid:
                commit.operations.remove(operation)
                session.workspace.revert([operation])
                del session.result.pipelined[task.pod.key], session.notes[task.job].attempts[task]
