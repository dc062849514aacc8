"""Takes the members of a gang through the binding cycle, so that all pass Permit and PreBind before any is bound."""

from __future__ import annotations

import abc
import asyncio
import logging
import time
from functools import partial
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.concurrency.suspension import with_checkpoints
from scheduler.cycle import outcome
from scheduler.cycle.binding import BIND_NOW
from scheduler.cycle.binding_progress import Progress
from scheduler.cycle.cluster_events import ASSIGNED_POD_DELETE

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.cycle.binding import Attempt
    from scheduler.cycle.group.retries import Retries
    from scheduler.cycle.outcome import Failure
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.framework.runtime.binding import PreFlight

log = logging.getLogger(__name__)

_INTERRUPTED: Final = outcome.error("the binding cycle of the pod's group was interrupted")


class GangBinding(abc.ABC):
    """Binds reserved gangs. A subclass decides what follows a failure."""

    def __init__(self, scheduler: Scheduler) -> None:
        self._scheduler = scheduler
        self._cycle = scheduler.binding_cycle
        self._preparing: dict[str, asyncio.Future[Failure | None]] = {}
        """By group, the result of the gang that is in Permit or PreBind. Later members wait for it."""

    def begin(self, group: str, reserved: Sequence[Attempt], *, leads: bool = True) -> None:
        """Start binding pods together. If they lead, later members of the group wait for their PreBind."""
        on_result = partial(self._on_result, group)
        attempts = [replace(attempt, on_result=on_result) for attempt in reserved]
        flights = [self._cycle.pre_flight(attempt) for attempt in attempts]
        check = self._cycle.check
        for attempt in attempts:
            check.binds.join(attempt.placed.uid, f"{attempt.profile.name}/{group}")
        idle = group not in self._preparing and all(flight is BIND_NOW for flight in flights)
        if idle and all(map(check.is_clear, attempts)):
            for attempt in attempts:
                self._cycle.bind_now(attempt)
            return
        earlier = self._preparing.get(group)
        leads = leads and earlier is None
        if leads:
            self._preparing[group] = asyncio.get_running_loop().create_future()
        self._scheduler.spawn_binding(self._run(group, attempts, flights, earlier, leads=leads))

    def release(self, attempts: Sequence[Attempt]) -> None:
        """Undo the reservations of pods that will not be bound, and offer their resources to the queue."""
        for attempt in with_checkpoints(reversed(attempts)):
            self._cycle.stop_waiting(attempt)
            if self._cycle.unreserve(attempt.profile, attempt.cycle, attempt.placed.uid, attempt.node):
                self._scheduler.queue.move_all(ASSIGNED_POD_DELETE, attempt.placed, None)

    async def _run(
        self,
        group: str,
        attempts: list[Attempt],
        flights: list[PreFlight | None],
        earlier: asyncio.Future[Failure | None] | None,
        *,
        leads: bool,
    ) -> None:
        failure: Failure | None = _INTERRUPTED
        progress = Progress()
        try:
            inherited = None if earlier is None else await asyncio.shield(earlier)
            failure = inherited or await self._prepare(attempts, flights, progress)
        finally:
            if leads:
                self._preparing.pop(group).set_result(failure)
            if failure is not None:
                await self._scheduler.lock.apply(self._abandon, group, attempts, failure, progress)
        if failure is None:
            await asyncio.gather(*(self._cycle.run(attempt, BIND_NOW) for attempt in attempts))

    async def _prepare(
        self, attempts: list[Attempt], flights: list[PreFlight | None], progress: Progress
    ) -> Failure | None:
        """Run Permit and PreBind of all members concurrently. The first failure cancels the others."""

        async def prepare(attempt: Attempt, flight: PreFlight | None) -> Failure | None:
            failure = await self._cycle.prepare(attempt, progress, flight)
            return failure and replace(failure, message=f"member {attempt.placed.key}: {failure.message}")

        tasks = [asyncio.create_task(prepare(*member)) for member in zip(attempts, flights, strict=True)]
        try:
            for finished in asyncio.as_completed(tasks):
                if (failure := await finished) is not None:
                    return failure
        finally:
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
        for attempt in attempts:
            if (failure := await self._cycle.check.wait(attempt)) is not None:
                return failure
        return await self._scheduler.lock.between_attempts(self._check_members(attempts))

    async def _check_members(self, attempts: list[Attempt]) -> Failure | None:
        state = self._scheduler.state
        for attempt in attempts:
            if state.pods.get(attempt.placed.uid) is None:
                return outcome.error(f"member {attempt.placed.key} was deleted")
            if attempt.node not in state.nodes:
                return outcome.error(f'member {attempt.placed.key}: node "{attempt.node}" was deleted')
        return None

    @abc.abstractmethod
    def _abandon(self, group: str, attempts: list[Attempt], failure: Failure, progress: Progress) -> None:
        """Roll back members of which none was bound. Each is a change of its own, so cancellation loses none."""

    @abc.abstractmethod
    def _on_result(self, group: str, attempt: Attempt, failure: Failure | None) -> None:
        """Handle the result of one member's bind."""


class GroupBinding(GangBinding):
    """Binds gangs that are not in the queue, and reports their failures to `retries`."""

    def __init__(self, scheduler: Scheduler, retries: Retries) -> None:
        super().__init__(scheduler)
        self._retries = retries

    def _abandon(self, group: str, attempts: list[Attempt], failure: Failure, progress: Progress) -> None:
        for attempt in reversed(attempts):
            self._scheduler.lock.call(self.release, [attempt])
        self._retries.back_off(group, failure.message)
        for attempt in attempts:
            self._report(attempt, failure)
            if progress.nominated:
                self._scheduler.failures.clear_nomination(attempt.placed)

    def _on_result(self, group: str, attempt: Attempt, failure: Failure | None) -> None:
        if failure is None:
            return
        if failure.room_lost:
            self.release([attempt])
        self._retries.bind_failed(group, failure.message, partial(self.release, [] if failure.room_lost else [attempt]))
        if failure.room_lost:  # Nothing holds its share of the queue, so no session may run without it.
            self._retries.make_due(group)
        self._report(attempt, failure)

    def _report(self, attempt: Attempt, failure: Failure) -> None:
        log.error("Error binding pod %s; retrying: %s", attempt.placed.key, failure.message)
        self._scheduler.metrics.attempt("error", attempt.profile.name).observe(time.perf_counter() - attempt.start)
        self._scheduler.failures.warn(attempt.profile, attempt.placed, failure.message)
