"""Tentative placements and evictions on the cluster state.

A search for groups runs in a `Workspace`, which undoes everything when it closes and leaves only a `Plan`. A failed
or hypothetical search therefore needs no cleanup, and nothing takes effect until the plan is executed.
"""

from __future__ import annotations

import asyncio
import sys
from contextlib import ExitStack
from functools import partial
from typing import TYPE_CHECKING, Any, Final, Self

import msgspec

from scheduler.concurrency.suspension import checkpoint
from scheduler.framework.group import Operation, OperationKind, Participant
from scheduler.framework.runtime.reserve_permit import run_reserve, run_unreserve

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Sequence

    from scheduler.cache.assumed import Key
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.interface import ReservePlugin
    from scheduler.framework.runtime.profile import Profile
    from scheduler.framework.status import Status

_UNINTERRUPTED: Final = 256
"""Operations that are undone between two checkpoints."""


class Commit(msgspec.Struct, frozen=True):
    """Operations that take effect together or not at all. They depend on the first commit of the same group."""

    group: str
    operations: list[Operation]

    def of(self, kind: OperationKind) -> list[Operation]:
        """Return the operations of one kind."""
        return [operation for operation in self.operations if operation.kind is kind]


class Plan(msgspec.Struct, frozen=True):
    """The outcome of a search. `undecided` are the operations that were neither committed nor discarded."""

    profile: Profile
    commits: list[Commit] = []
    undecided: list[Operation] = []


class Workspace:
    """A context manager that starts transactions and restores the state on exit, after which `plan` is complete.

    With `hide_nominations`, the profile's own nominations are hidden, for a search that decides about all its pods.
    """

    def __init__(
        self,
        state: ClusterState,
        profile: Profile,
        participants: Iterable[Participant] = (),
        *,
        hide_nominations: bool = True,
    ) -> None:
        self._hide_nominations = hide_nominations
        self.state = state
        self.plan = Plan(profile)
        self.participants = [*participants, *(p for p in profile.plugins.values() if isinstance(p, Participant))]
        self._undo: dict[Operation, Callable[[], None]] = {}
        self._on_exit = ExitStack()

    def __enter__(self) -> Self:
        nominations = self.state.nominations
        for node in nominations.nodes() if self._hide_nominations else ():
            for pod in nominations.on_node(node):
                if pod.scheduler_name == self.plan.profile.name:
                    nominations.remove(pod.uid)
                    self._on_exit.callback(nominations.add, pod, node)
        return self

    def __exit__(self, *_: object) -> None:
        committed = {operation for commit in self.plan.commits for operation in commit.operations}
        self.plan.undecided.extend(operation for operation in self._undo if operation not in committed)
        with self._on_exit:
            self.revert(list(self._undo))

    def begin(self) -> Transaction:
        """Start a transaction. It sees the operations of all others that were not discarded."""
        return Transaction(self)

    def record(self, operation: Operation, undo: Callable[[], None]) -> None:
        """Pass an applied operation to the participants. If one raises, the operation is undone at once."""
        for index, participant in enumerate(self.participants):
            try:
                participant.apply(operation)
            except BaseException:
                _revert(operation, self.participants[:index], undo)
                raise
        self._undo[operation] = undo

    def revert(self, operations: Sequence[Operation]) -> None:
        """Undo operations in reverse order. An exception from a participant is raised after all are undone.

        Many operations let the event loop run in between, unless the search has failed or is cancelled.
        """
        errors, left, may_yield = [], list(operations), sys.exception() is None
        try:
            while left:
                operation = left.pop()
                errors += _revert(operation, self.participants, self._undo.pop(operation))
                if may_yield and left and not len(left) % _UNINTERRUPTED:
                    checkpoint()
        except asyncio.CancelledError:
            self.revert(left)
            raise
        if errors:
            raise errors[0]


class Transaction:
    """Operations that filters and scores see at once. It is empty and reusable after `commit` or `discard`."""

    __slots__ = ("_workspace", "operations")

    def __init__(self, workspace: Workspace) -> None:
        self._workspace = workspace
        self.operations: list[Operation] = []

    def allocate(self, cycle: Cycle, node: str) -> Status | None:
        """Place the cycle's pod on a node, to be bound on commit. If Reserve fails, change nothing and return why."""
        return self._place(OperationKind.ALLOCATE, cycle, node)

    def pipeline(self, cycle: Cycle, node: str) -> Status | None:
        """Like `allocate`, for a pod that has to wait for others to terminate. It is not bound on commit."""
        return self._place(OperationKind.PIPELINE, cycle, node)

    def evict(self, pod: PodInfo, reason: str) -> None:
        """Take a pod off its node, to be deleted on commit.

        Raises ValueError unless the pod is bound: the binding cycle of an assumed pod still reads its record.
        """
        state = self._workspace.state
        victim = state.pods.get(pod.uid)
        if victim is None or state.is_assumed(pod.uid):
            raise ValueError(f"pod {pod.key} cannot be evicted because it is not bound")
        undo = partial(_restore, state, victim, state.pods.on_node(victim.node_name))
        state.remove_pod(victim.uid)
        self._record(Operation(OperationKind.EVICT, victim, reason=reason), undo)

    def merge(self, other: Transaction) -> None:
        """Take over the operations of a nested transaction."""
        self.operations += other.operations
        other.operations = []

    def commit(self, group: str) -> None:
        """Add the operations to the plan on behalf of a group."""
        if self.operations:
            self._workspace.plan.commits.append(Commit(group, self.operations))
            self.operations = []

    def discard(self) -> None:
        """Undo the operations."""
        operations, self.operations = self.operations, []
        self._workspace.revert(operations)

    def _place(self, kind: OperationKind, cycle: Cycle, node: str) -> Status | None:
        state, plugins = self._workspace.state, self._workspace.plan.profile.reserve
        placed = state.assume(cycle.pod, node)
        reserved = False
        try:
            with state.assumed_objects.journal() as before:
                rejection = run_reserve(plugins, cycle, node)
            reserved = rejection is None
        finally:
            if not reserved:
                _unreserve(plugins, cycle, node, before)
        if reserved:
            self._record(Operation(kind, placed, cycle), partial(_unreserve, plugins, cycle, node, before))
        return rejection

    def _record(self, operation: Operation, undo: Callable[[], None]) -> None:
        self._workspace.record(operation, undo)
        self.operations.append(operation)


def _revert(operation: Operation, participants: Sequence[Participant], undo: Callable[[], None]) -> list[Exception]:
    """Undo an operation, whatever the participants raise, and return their exceptions."""
    errors = []
    for participant in reversed(participants):
        try:
            participant.revert(operation)
        except Exception as exc:
            errors.append(exc)
    undo()
    return errors


def _unreserve(plugins: Sequence[ReservePlugin], cycle: Cycle, node: str, before: dict[Key, Any]) -> None:
    """Undo a placement, but keep what was assumed earlier for another pod, such as the volume of a shared claim."""
    assumed = cycle.state.assumed_objects
    with assumed.journal() as dropped:
        run_unreserve(plugins, cycle, node)
    assumed.rewind({key: before.get(key, item) for key, item in dropped.items()})
    cycle.state.forget(cycle.pod.uid)


def _restore(state: ClusterState, victim: PodInfo, order: list[PodInfo]) -> None:
    """Put a victim back at its position among its node's pods, which breaks ties in preemption."""
    state.set_pod(victim)
    positions = {pod.uid: position for position, pod in enumerate(order)}
    pods = state.pods.on_node(victim.node_name)
    state.pods.arrange(victim.node_name, sorted(pods, key=lambda pod: positions.get(pod.uid, len(order))))
