"""Evicts victims in the background (pkg/scheduler/framework/preemption/executor.go)."""

from __future__ import annotations

import logging
from datetime import UTC, datetime
from typing import TYPE_CHECKING, ClassVar

from scheduler.api.objects import PodCondition
from scheduler.framework import names
from scheduler.framework.eviction import WINDOW, EvictionError, NotReservedError, evict, reserve_room
from scheduler.framework.gather import gather_errors
from scheduler.metrics import labels
from scheduler.plugins.defaultpreemption import messages
from scheduler.plugins.defaultpreemption.failures import EvictionFailures

if TYPE_CHECKING:
    from collections.abc import Sequence
    from collections.abc import Set as AbstractSet

    from scheduler.api.objects import ObjectReference
    from scheduler.cache.pods import PodInfo
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Eviction

log = logging.getLogger(__name__)


class Executor:
    """Evicts victims and tracks the preemptors whose evictions are in flight.

    With `asynchronous` (the SchedulerAsyncPreemption gate), the preemptor is gated meanwhile. The last victim is
    deleted after all others, so that the preemptor is ungated when that deletion event arrives. As in kube-scheduler,
    no victim is deleted until the preemptor's nomination is written and lower-priority nominations are cleared.

    kube-scheduler ungates the preemptor when the last delete request returns. Berth waits until the cache shows the
    deletion too: if another event triggered a retry in between, the pod would find its node full and evict more pods.

    A failure pauses the preemptor (`failures`). Victims whose eviction failed before go first, so that a repeated
    failure costs no other pod.
    """

    preemptor_type: ClassVar[str] = "pod"
    """The word for the preemptor in the victims' events and conditions."""

    def __init__(self, handle: Handle, *, asynchronous: bool, plugin: str = names.DEFAULT_PREEMPTION) -> None:
        self._plugin = plugin
        self._handle = handle
        self._asynchronous = asynchronous
        self._preempting: set[str] = set()
        """The UIDs of the preemptors whose last victim's deletion has not been observed yet."""
        self._last: dict[str, PodInfo] = {}
        """Preemptor UID -> last victim, once that victim's eviction has started."""
        self.failures = EvictionFailures(handle)

    def observe(self, eviction: Eviction) -> None:
        """Record the number of victims."""
        self._handle.metrics.preemption_victims.labels().observe(len(eviction.victims))

    def related(self, preemptor: PodInfo) -> ObjectReference | None:
        """Return the related object of a victim's event."""
        del preemptor
        return None

    def start(self, preemptor: PodInfo, eviction: Eviction) -> None:
        """Start evicting the victims."""
        self.observe(eviction)
        # Terminating pods need no second request.
        victims = [pod for pod in eviction.victims if not pod.terminating]
        victims.sort(key=self.failures.has_failed, reverse=True)
        if not self._asynchronous:
            self._handle.spawn(self._all_at_once(preemptor, eviction.node, victims))
        elif victims:
            self._forget_done()
            self._preempting.add(preemptor.uid)
            self._last.pop(preemptor.uid, None)
            self._handle.spawn(self._last_one_last(preemptor, eviction.node, victims))

    def holds(self, uid: str) -> bool:
        """Return whether the pod is gated until its victims are deleted."""
        last = self._last.get(uid)
        return uid in self._preempting and (last is None or self._is_there(last))

    def held(self) -> AbstractSet[str]:
        """Return the UIDs of all gated preemptors. The caller must not modify the set."""
        self._forget_done()
        return self._preempting

    def _is_there(self, victim: PodInfo) -> bool:
        now = self._handle.state.pods.get(victim.uid)
        return now is not None and not now.terminating

    def _forget_done(self) -> None:
        """Forget the preemptors whose last victim is gone, including preemptors that were deleted."""
        for uid, last in list(self._last.items()):
            if not self._is_there(last):
                self._forget(uid)

    def _forget(self, uid: str) -> None:
        self._preempting.discard(uid)
        self._last.pop(uid, None)

    def lesser_nominations(self, preemptor: PodInfo, node: str) -> list[PodInfo]:
        """Return the lower-priority pods that are nominated to the node (getLowerPriorityNominatedPods)."""
        return [pod for pod in self._handle.state.nominations.on_node(node) if pod.priority < preemptor.priority]

    # background tasks

    async def _last_one_last(self, preemptor: PodInfo, node: str, victims: Sequence[PodInfo]) -> None:
        failed = in_memory = registered = False
        try:
            await reserve_room(self._handle, preemptor, victims)
            await self._clear_nominations(preemptor, node)
            *others, last = victims
            failed = await self._preempt_all(preemptor, node, others)
            if not failed:
                self._last[preemptor.uid] = last
                registered = True
                in_memory = await self._preempt(preemptor, node, last)
                self.failures.succeeded(preemptor.uid)
        except Exception as exc:
            # No error may leave the preemptor gated forever: it is ungated below and retried.
            failed = True
            self._report(preemptor, [exc], victims[-1])
        finally:
            if failed or in_memory or not registered:
                # No deletion event will ungate the pod. It may have been forgotten already.
                self._forget(preemptor.uid)
        if failed or in_memory:
            self._handle.activate([preemptor.key])
        result = labels.ERROR if failed else labels.SUCCESS
        self._handle.metrics.preemption_goroutines_execution.labels(result).inc()

    async def _all_at_once(self, preemptor: PodInfo, node: str, victims: Sequence[PodInfo]) -> None:
        try:
            await reserve_room(self._handle, preemptor, victims)
            failed = await self._preempt_all(preemptor, node, victims)
        except NotReservedError as exc:
            failed = True
            self._report(preemptor, [exc], exc.victim)
        if failed:
            self._handle.activate([preemptor.key])
        else:
            self.failures.succeeded(preemptor.uid)
            await self._clear_nominations(preemptor, node)

    async def _preempt_all(self, preemptor: PodInfo, node: str, victims: Sequence[PodInfo]) -> bool:
        """Evict the pods that failed before, then the others, each concurrently. Return whether any eviction failed."""

        async def preempt(victim: PodInfo) -> None:
            await self._preempt(preemptor, node, victim)

        doubtful = [victim for victim in victims if self.failures.has_failed(victim)]
        others = [victim for victim in victims if not self.failures.has_failed(victim)]
        for batch in filter(None, (doubtful, others)):
            if problems := await gather_errors(map(preempt, batch), at_once=WINDOW):
                self._report(preemptor, problems, batch[0])
                return True
        return False

    def _report(self, preemptor: PodInfo, problems: Sequence[Exception], victim: PodInfo) -> None:
        """Pause the preemptor. A problem that names no victim is attributed to `victim`."""
        errors = [one if isinstance(one, EvictionError) else EvictionError(victim, one) for one in problems]
        self.failures.failed(preemptor, self.related(preemptor) or preemptor.reference, errors)

    async def _clear_nominations(self, preemptor: PodInfo, node: str) -> None:
        """Clear lower-priority nominations to the node. The changes reach the cache as pod updates."""
        evictor = self._handle.evictor
        assert evictor is not None
        lesser = [pod for pod in self.lesser_nominations(preemptor, node) if pod.nominated_node_name]
        for pod in lesser:
            evictor.patch_pod_status(pod.namespace, pod.name, pod.uid, nominated_node_name="")
        for pod in lesser:
            await evictor.status_written(pod.uid)

    async def _preempt(self, preemptor: PodInfo, node: str, victim: PodInfo) -> bool:
        """Evict one pod; return whether it was only rejected in its binding cycle, without a deletion."""
        in_memory = self._handle.turn_down(victim.uid, self._plugin)
        if not in_memory and not await self._delete(preemptor, victim):
            log.info("Victim %s of pod %s is gone already", victim.key, preemptor.key)
            return False
        log.info("Pod %s preempted pod %s on node %s", preemptor.key, victim.key, node)
        recorder = self._handle.recorders.get(preemptor.scheduler_name)
        if recorder is not None:
            recorder.record(
                victim.reference,
                type="Normal",
                reason=messages.EVENT_REASON,
                action=messages.EVENT_ACTION,
                note=messages.event_note(preemptor.uid, node, in_memory=in_memory, kind=self.preemptor_type),
                related=self.related(preemptor),
            )
        return in_memory

    async def _delete(self, preemptor: PodInfo, victim: PodInfo) -> bool:
        """Set the DisruptionTarget condition, then delete the pod. Return False if it is already gone."""
        condition = PodCondition(
            type=messages.CONDITION,
            status="True",
            reason=messages.CONDITION_REASON,
            message=messages.condition_message(preemptor.scheduler_name, kind=self.preemptor_type),
            observed_generation=victim.generation,
            last_transition_time=datetime.now(tz=UTC).strftime("%Y-%m-%dT%H:%M:%SZ"),
        )
        # After a failure the condition was reset, which the cache may not show yet.
        mark = None if victim.preempted and not self.failures.has_failed(victim) else condition
        return await evict(self._handle, victim, mark, after_status_of=preemptor.uid if self._asynchronous else "")
