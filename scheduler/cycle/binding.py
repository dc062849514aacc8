"""Reserves a node for a pod, then waits on Permit and runs PreBind, Bind and PostBind.

Source: bindingCycle in pkg/scheduler/schedule_one.go.
"""

from __future__ import annotations

import asyncio
import logging
import time
from typing import TYPE_CHECKING, Any, Final

import msgspec

from scheduler.concurrency.state_lock import StateLock
from scheduler.cycle import outcome
from scheduler.cycle.attempt import Attempt as Attempt
from scheduler.cycle.bind_check import BindCheck
from scheduler.cycle.binding_progress import PreBinding, Progress
from scheduler.cycle.binding_steps import bind_with_extenders, wait_on_permit
from scheduler.cycle.cluster_events import ASSIGNED_POD_DELETE
from scheduler.cycle.deferred import DeferredBatch
from scheduler.cycle.recheck import lost_node
from scheduler.framework.runtime.binding import (
    PreFlight,
    begin_bind,
    run_bind,
    run_post_bind,
    run_pre_bind,
    run_pre_flights,
    skip_pre_bind,
)
from scheduler.framework.runtime.reserve_permit import run_permit, run_reserve, run_unreserve
from scheduler.framework.status import SKIP, Code
from scheduler.framework.waiting import GANG, KEEP_NODE, WaitingPod

if TYPE_CHECKING:
    from collections.abc import Callable, Coroutine

    from scheduler.cache.state import ClusterState
    from scheduler.client.interface import Writer
    from scheduler.cycle.failure import FailureHandler
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.interface import PreBindPlugin
    from scheduler.framework.runtime.profile import Profile
    from scheduler.framework.waiting import WaitingPods
    from scheduler.metrics.scheduler_metrics import SchedulerMetrics
    from scheduler.queue.entry import QueuedPod
    from scheduler.queue.queue import SchedulingQueue


log = logging.getLogger(__name__)


BIND_NOW: Final = PreFlight(SKIP, [])
"""The pre-flight result that marks a pod for which only the bind remains."""


class BindingCycle:
    """Binds pods to their chosen nodes, and rolls back on failure.

    With `nominating` (feature gate NominatedNodeNameForExpectation), a pod that has to wait is nominated to its node.
    `spawn` starts a task for a binding cycle that needs one. Rollbacks wait for `lock`.
    """

    def __init__(
        self,
        state: ClusterState,
        queue: SchedulingQueue,
        waiting: WaitingPods,
        failures: FailureHandler,
        writer: Writer,
        metrics: SchedulerMetrics,
        *,
        spawn: Callable[[Coroutine[Any, Any, None]], None],
        nominating: bool = True,
        lock: StateLock | None = None,
        bind_clears_nomination: Callable[[], bool] = lambda: True,
    ) -> None:
        self._bind_clears_nomination = bind_clears_nomination
        self._lock = lock or StateLock()
        self.check = BindCheck(state, self._lock, metrics)
        self.check.announce = failures.report_yielding
        if hasattr(writer, "bind_annotations"):  # A writer from outside Berth may predate it.
            writer.bind_annotations = self.check.annotations
        self._state = state
        self._queue = queue
        self._waiting = waiting
        self._failures = failures
        self._writer = writer
        self._metrics = metrics
        self._nominating = nominating
        self._spawn = spawn
        self._awaited = 0
        self._starts = DeferredBatch(self._begin)
        self._responses = DeferredBatch(self._on_response)
        self._idle = asyncio.Event()
        self._idle.set()
        self._pre_binding: dict[str, PreBinding] = {}
        self.records_events = True
        """Whether each bound pod gets a Scheduled event."""

    def cancel_pre_bind(self, uid: str, message: str) -> bool:
        """Cancel a pod's PreBind plugins, or its wait in the bind check. Return False if it is in neither."""
        found = self._pre_binding.get(uid)
        return found is not None and found.cancel(message)

    @property
    def awaited(self) -> int:
        """The number of binds that are queued or in flight without a task."""
        return self._awaited

    async def wait_for_responses(self) -> None:
        """Wait until `awaited` is zero."""
        await self._idle.wait()

    def reserve(
        self, profile: Profile, cycle: Cycle, entry: QueuedPod, node: str, start: float
    ) -> Attempt | outcome.Failure:
        """Assume the pod on the node, and run the Reserve and Permit plugins."""
        try:
            placed = self._state.assume(entry.pod, node)
        except ValueError as exc:
            return outcome.error(str(exc))
        nominated = self._state.nominations.node_of(placed.uid) == node
        self._state.nominations.remove(placed.uid)
        waits: dict[str, float] = {}
        rejection = run_reserve(profile.reserve, cycle, node)
        if rejection is None:
            rejection, waits = run_permit(profile.permit, cycle, node)
        if rejection is not None:
            self.unreserve(profile, cycle, placed.uid, node)
            return outcome.of_status(rejection)
        if waits:
            self._waiting.add(WaitingPod(placed, waits))
        attempt = Attempt(profile, cycle, entry, placed, node, start)
        self.check.binds.add(attempt, nominated=nominated, gang=cycle.data.get(GANG))
        return attempt

    def confirm(self, attempt: Attempt) -> bool:
        """Return whether the pod still fits on its node. If not, roll the attempt back and requeue the pod."""
        if reason := lost_node(attempt.profile, attempt.cycle):
            self.stop_waiting(attempt)
            self.undo(attempt, outcome.error(f'node "{attempt.node}" changed during the attempt: {reason}'))
        return not reason

    def stop_waiting(self, attempt: Attempt) -> None:
        """End the Permit wait of an attempt that is abandoned."""
        self._waiting.reject(attempt.placed.uid)
        self._waiting.remove(attempt.placed.uid)

    def begin(self, attempt: Attempt) -> None:
        """Start the binding cycle in the background.

        Most pods have no PreBind work and no Permit wait. They need no task: a callback handles the bind response.
        """
        self._start_awaited()
        if self._waiting.get(attempt.placed.uid) is None:
            self._starts.add(attempt)
        else:
            self._begin(attempt)

    def pre_flight(self, attempt: Attempt) -> PreFlight | None:
        """Return the PreBindPreFlight result: None if that is disabled, and BIND_NOW if only the bind remains."""
        cycle, uid = attempt.cycle, attempt.placed.uid
        flight = run_pre_flights(attempt.profile.pre_bind, cycle, attempt.node) if self._nominating else None
        idle = flight is not None and flight.status is not None and flight.status.code is Code.SKIP
        return BIND_NOW if idle and not cycle.extenders and self._waiting.get(uid) is None else flight

    def bind_now(self, attempt: Attempt) -> None:
        """Like `begin`, for a pod whose pre-flight result is BIND_NOW."""
        self._start_awaited()
        self._send(attempt)

    def _begin(self, attempt: Attempt) -> None:
        flight = self.pre_flight(attempt)
        if flight is BIND_NOW:
            self._send(attempt)
        else:
            self._run_in_task(attempt, flight)

    def _send(self, attempt: Attempt) -> None:
        profile, cycle, node = attempt.profile, attempt.cycle, attempt.node
        self._queue.done(attempt.placed.uid)
        skip_pre_bind(cycle)
        clear = self.check.is_clear(attempt)
        if not (clear and begin_bind(profile.bind, cycle, node, lambda bound: self._responses.add((attempt, bound)))):
            self._run_in_task(attempt, BIND_NOW)

    def _on_response(self, response: tuple[Attempt, bool]) -> None:
        """Handle the response to a bind that was sent without a task."""
        attempt, bound = response
        if not bound:
            self._run_in_task(attempt, BIND_NOW)
            return
        try:
            self._succeeded(attempt)
        except Exception:  # the pod is bound regardless, as in `run`
            log.exception("Binding cycle of pod %s failed", attempt.placed.key)
        if attempt.cycle.trace is not None:
            attempt.cycle.trace.end()
        self._end_awaited()

    def _run_in_task(self, attempt: Attempt, flight: PreFlight | None) -> None:
        self._spawn(self.run(attempt, flight))
        self._end_awaited()

    def _start_awaited(self) -> None:
        self._awaited += 1
        self._idle.clear()

    def _end_awaited(self) -> None:
        self._awaited -= 1
        if not self._awaited:
            self._idle.set()

    async def run(self, attempt: Attempt, flight: PreFlight | None) -> None:
        """Bind the pod. On failure, roll back and requeue it.

        Cancellation before the bind starts rolls back silently. After that the pod may be bound, so it stays assumed.
        """
        progress = Progress()
        trace = attempt.cycle.trace
        try:
            failure = await self._run_steps(attempt, progress, flight)
        except asyncio.CancelledError:
            if not progress.binding:
                self._lock.call(self.unreserve, attempt.profile, attempt.cycle, attempt.placed.uid, attempt.node)
            self._queue.done(attempt.placed.uid)
            raise
        except Exception as exc:
            log.exception("Binding cycle of pod %s failed", attempt.placed.key)
            failure = None if progress.bound else outcome.error(f"{type(exc).__name__}: {exc}")
        if failure is not None:
            await self._lock.apply(lambda: self.undo(attempt, failure, nominated=progress.nominated))
        elif trace is not None:
            trace.end()

    def unreserve(self, profile: Profile, cycle: Cycle, uid: str, node: str) -> bool:
        """Run Unreserve and forget the pod. Return whether it was still assumed."""
        self.check.binds.remove(uid)
        run_unreserve(profile.reserve, cycle, node)
        return self._state.forget(uid) is not None

    async def _run_steps(
        self, attempt: Attempt, progress: Progress, flight: PreFlight | None
    ) -> outcome.Failure | None:
        """Run the remaining steps and return any failure. `flight` is the PreBindPreFlight result, if that ran."""
        if flight is not BIND_NOW:
            failure = await self.prepare(attempt, progress, flight)
            if failure is not None:
                return failure
        profile, cycle, node = attempt.profile, attempt.cycle, attempt.node
        while True:
            if not self.check.may_send(attempt) and (failure := await self._pre_bind(attempt, [])) is not None:
                return failure
            progress.binding = True
            status = await (bind_with_extenders if cycle.extenders else run_bind)(profile.bind, cycle, node)
            if status is None:
                break
            if not self.check.was_refused(attempt):
                return outcome.of_binding(status)
            progress.binding = False
        progress.bound = True
        self._succeeded(attempt)
        return None

    async def prepare(self, attempt: Attempt, progress: Progress, flight: PreFlight | None) -> outcome.Failure | None:
        """Nominate the pod if it has to wait, wait on Permit, and run PreBind."""
        cycle, node, placed = attempt.cycle, attempt.node, attempt.placed
        waiting = self._waiting.get(placed.uid)
        if flight is not None:
            status, active = flight
            if status is not None and status.code is not Code.SKIP:
                return outcome.error(status.message)
            delayed = status is None or waiting is not None
            if delayed and placed.nominated_node_name != node and self._bind_clears_nomination():
                # Binding will take a while, so publish the node for components such as autoscalers.
                self._writer.patch_pod_status(placed.namespace, placed.name, placed.uid, nominated_node_name=node)
                progress.nominated = True
        else:
            active = [[plugin] for plugin in attempt.profile.pre_bind]
        if waiting is not None:
            rejection = await wait_on_permit(waiting, self._waiting, self._metrics, cycle.trace)
            if rejection is not None:
                return outcome.of_status(rejection)
        # The pod can no longer become unschedulable, so the queue can stop recording events for it.
        self._queue.done(placed.uid)
        if not active:
            skip_pre_bind(cycle)
        return await self._pre_bind(attempt, active) if active or not self.check.is_clear(attempt) else None

    async def _pre_bind(self, attempt: Attempt, active: list[list[PreBindPlugin]]) -> outcome.Failure | None:
        """Pass the bind check, and run PreBind. A preemptor can cancel both."""
        uid = attempt.placed.uid

        async def steps() -> outcome.Failure | None:
            if (failure := await self.check.wait(attempt)) is not None or not active:
                return failure
            status = await run_pre_bind(active, attempt.cycle, attempt.node)
            return None if status is None else outcome.of_binding(status)

        work = asyncio.get_running_loop().create_task(steps())
        found = self._pre_binding[uid] = PreBinding(work)
        try:
            failure = await work
        except asyncio.CancelledError:
            if not found.message:
                raise
            failure = None
        finally:
            del self._pre_binding[uid]
        return failure or (outcome.error(found.message) if found.message else None)

    def _succeeded(self, attempt: Attempt) -> None:
        profile, placed, entry = attempt.profile, attempt.placed, attempt.entry
        self.check.binds.remove(placed.uid, bound=True)
        if attempt.on_result is not None:
            attempt.on_result(attempt, None)
        if self.records_events:
            note = f"Successfully assigned {placed.key} to {attempt.node}"
            self._failures.record(profile, placed, type_="Normal", reason="Scheduled", action="Binding", note=note)
        if log.isEnabledFor(outcome.V2):
            log.log(outcome.V2, "Successfully bound pod to node: pod=%s node=%s", placed.key, attempt.node)
        self._metrics.attempt("scheduled", profile.name).observe(time.perf_counter() - attempt.start)
        first = entry.first_attempt
        self._metrics.pod_scheduled(entry.attempts, max(self._queue.now() - first, 0.0) if first is not None else 0.0)
        if entry.flushed:
            self._metrics.pod_scheduled_after_flush.labels().inc()
        self._queue.bound(entry)
        run_post_bind(profile.post_bind, attempt.cycle, attempt.node)

    def undo(self, attempt: Attempt, failure: outcome.Failure, *, nominated: bool = False) -> None:
        """Release the pod's resources, requeue it, and notify the queue (handleBindingCycleError)."""
        if attempt.on_result is not None:
            attempt.on_result(attempt, failure)
            return
        placed = attempt.placed
        freed = self.unreserve(attempt.profile, attempt.cycle, placed.uid, attempt.node)
        if KEEP_NODE in attempt.cycle.data and not failure.room_lost:
            failure = msgspec.structs.replace(failure, nominated_node=attempt.node)

        def notify_queue() -> None:
            if freed:
                self._queue.move_all(ASSIGNED_POD_DELETE, placed, None, only=lambda pod: pod.uid != placed.uid)

        # The resources that a rejected pod frees must not wake that pod, so requeue it before sending the event.
        if not failure.rejected:
            notify_queue()
        nominated_to = attempt.node if nominated else ""
        self._failures.handle(attempt.profile, attempt.entry, failure, attempt.start, nominated_to=nominated_to)
        if failure.rejected:
            notify_queue()
        if failure.room_lost and not placed.group and GANG not in attempt.cycle.data:
            self._queue.activate([attempt.entry.name])  # It is not the pod's fault, and another node may have room.
        if attempt.cycle.trace is not None:
            attempt.cycle.trace.end((failure.rejected, failure.message))
