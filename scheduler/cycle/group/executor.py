"""Executes a plan on the current cluster state, each commit wholly or not at all."""

from __future__ import annotations

import logging
import time
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.cache.changes import Change
from scheduler.concurrency.suspension import checkpoint
from scheduler.cycle.group.binding import GroupBinding
from scheduler.cycle.group.verify import verify
from scheduler.cycle.outcome import Failure
from scheduler.devices.usage import HOLDS
from scheduler.framework.cycle import Cycle
from scheduler.framework.group import OperationKind
from scheduler.framework.names import POD_TOPOLOGY_SPREAD
from scheduler.queue.entry import QueuedPod

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.cycle.binding import Attempt
    from scheduler.cycle.group.retries import Retries
    from scheduler.cycle.group.transaction import Commit, Plan
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.framework.group import Operation
    from scheduler.framework.runtime.profile import Profile

log = logging.getLogger(__name__)

FILTERED: Final = Change.ALL & ~(Change.IMAGES | Change.ANNOTATIONS)
"""The node changes that can affect whether a pod fits."""
_COUNTS_WAITING: Final = frozenset({POD_TOPOLOGY_SPREAD})
"""The filters whose verdict stands although it counted placed pods that are not bound yet."""


def filter_inputs(state: ClusterState, profile: Profile, changes: Change = FILTERED) -> list[int]:
    """Return the versions of everything that a profile's filters read."""
    kinds = (state.objects.version(kind.key) for plugin in profile.plugins.values() for kind in plugin.watches)
    nodes, holds = state.nodes.log.end_of(int(changes)), state.objects.version(HOLDS)
    return [nodes, holds, state.namespaces_version, state.nominations.version, *kinds]


class _RejectedError(Exception):
    """An operation is no longer possible."""


class PlanExecutor:
    """Reserves and binds the allocations of a plan, and starts its evictions.

    `latest` returns the current record of a pod, or None if it was deleted. `evict` receives the group and an eviction.
    """

    def __init__(
        self,
        scheduler: Scheduler,
        retries: Retries,
        latest: Callable[[PodInfo], PodInfo | None],
        evict: Callable[[str, Operation], None],
    ) -> None:
        self._scheduler = scheduler
        self._state = scheduler.state
        self._retries = retries
        self._latest = latest
        self._evict = evict
        self._binding = GroupBinding(scheduler, retries)

    def execute(self, plan: Plan) -> list[Commit]:
        """Execute a plan right after its search. Return the commits that were dropped; their groups back off."""
        # The filters run again as soon as the state may differ from what the search saw.
        stale, changed = bool(plan.undecided), False
        dropped = []
        for commit in plan.commits:
            checkpoint()
            changed |= self._apply_deferred_changes(plan.profile)
            stale |= any(operation.kind is not OperationKind.ALLOCATE for operation in commit.operations)
            backing_off = self._retries.reason(commit.group) is not None
            if backing_off or not self._execute(plan.profile, commit, stale=stale, changed=changed):
                dropped.append(commit)
                changed = True
        return dropped

    def _apply_deferred_changes(self, profile: Profile) -> bool:
        """Release the lock, and return whether that changed an input of the filters."""
        if not self._scheduler.lock.held:
            return False
        changes = FILTERED & ~Change.PODS  # Every confirmed bind may add topology labels to its pod.
        before = filter_inputs(self._state, profile, changes)
        self._scheduler.lock.release()
        return before != filter_inputs(self._state, profile, changes)

    def _execute(self, profile: Profile, commit: Commit, *, stale: bool, changed: bool) -> bool:
        attempts: list[Attempt] = []
        try:
            for operation in commit.operations:
                if operation.kind is OperationKind.ALLOCATE:
                    attempts.append(self._reserve(profile, operation, stale=stale, changed=changed))
                elif operation.kind is OperationKind.PIPELINE:
                    self._pending_pod(operation)
        except BaseException as exc:
            self._binding.release(attempts)
            if not isinstance(exc, Exception):
                raise
            message = f'member {operation.pod.key} cannot be placed on node "{operation.pod.node_name}": {exc}'
            log.warning("Group %s: %s", commit.group, message, exc_info=not isinstance(exc, _RejectedError))
            self._scheduler.failures.warn(profile, operation.pod, message)
            self._retries.back_off(commit.group, message)
            return False
        if attempts:
            self._binding.begin(commit.group, attempts)
        for operation in commit.of(OperationKind.EVICT):
            self._evict(commit.group, operation)
        return True

    def _pending_pod(self, operation: Operation) -> PodInfo:
        pod = self._latest(operation.pod)
        if pod is None or pod.terminating or pod.node_name:
            raise _RejectedError("the pod is no longer pending")
        return pod

    def _reserve(self, profile: Profile, operation: Operation, *, stale: bool, changed: bool) -> Attempt:
        pod, node, cycle = self._pending_pod(operation), operation.pod.node_name, operation.cycle
        assert cycle is not None
        changed = changed or pod.shape is not cycle.shape or pod.usage != cycle.pod.usage
        refilter = stale or changed
        if refilter:
            cycle = Cycle(pod, self._state, profile.name, recorder=cycle.recorder)
        if reason := verify(profile, cycle, node, refilter=refilter, skip=frozenset() if changed else _COUNTS_WAITING):
            raise _RejectedError(reason)
        if operation.pod.vgpu_shares is not None:  # The cards are part of the decision. Reserve checks them.
            pod = replace(pod, vgpu_shares=operation.pod.vgpu_shares)
        now = self._scheduler.queue.now()
        entry = QueuedPod(pod=pod, timestamp=now, first_attempt=pod.created or now, attempts=1)
        result = self._scheduler.binding_cycle.reserve(profile, cycle, entry, node, time.perf_counter())
        if isinstance(result, Failure):
            raise _RejectedError(result.message)
        return result
