"""Runs the scheduler in a simulation, on a simulated clock."""

from __future__ import annotations

import asyncio
import time
from typing import TYPE_CHECKING, Final

from scheduler.simulate.findings import Finding, FindingKind, abbreviated

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from scheduler.cycle.scheduler import Scheduler
    from scheduler.queue.entry import QueuedPod
    from scheduler.simulate.rollout.mirror import JournaledCluster

_START_TIME: Final = 1_767_225_600.0
_TICK: Final = 1e-6
_MAX_RETRIES: Final = 10
"""How often a pod is attempted while no pod is created, bound or deleted. More attempts would only repeat."""
_YIELDS_PER_ATTEMPT: Final = 10
"""Enough event loop iterations for an in-memory binding cycle. A slower one continues beside the next attempts."""
_POLL_SECONDS: Final = 0.005
_BINDING_SECONDS: Final = 30.0
"""The real time for binding cycles that do not wait at Permit, since plugins may call other services."""
_PERMIT_SECONDS: Final = 0.2
"""The real time in which an out-of-tree plugin may allow a waiting pod. Berth's own do so only during attempts."""


class Clock:
    """A clock that advances one tick per reading, so that results do not depend on real time."""

    def __init__(self) -> None:
        self.time = _START_TIME

    def __call__(self) -> float:
        """Return the time in seconds since the epoch."""
        self.time += _TICK
        return self.time


class Scheduling:
    """The scheduler's turns. `longest_backoff` is in seconds. `on_attempt` is called after each attempt."""

    def __init__(self, scheduler: Scheduler, cluster: JournaledCluster, clock: Clock, longest_backoff: float) -> None:
        self._scheduler, self._cluster, self._clock = scheduler, cluster, clock
        self._longest_backoff = longest_backoff
        self.on_attempt: Callable[[], None] = lambda: None
        self.pop: Callable[[], QueuedPod | None] = scheduler.queue.pop
        self.skips_backoff = True
        """Whether backoff takes no time. A replay turns this off, and advances the clock itself."""
        self._attempts: dict[str, int] = {}
        """The attempts of each pod since the cluster's last change, by UID."""
        self._counted_at = self._backoff_skipped_at = -1
        self._repeating: dict[str, str] = {}
        """The names of the pods that have reached `_MAX_RETRIES`, by UID."""
        self._misfit = ""
        """The latest pod that found no node while others waited at Permit, and why."""
        self._hung = False

    async def step(self, until: Callable[[], object] = lambda: False) -> bool:
        """Attempt pods until none is ready or `until` is true. Return whether anything happened.

        A pod that keeps requeueing itself, like a member of an oversized gang, is set aside so that others get a turn.
        """
        scheduler = self._scheduler
        set_aside: list[QueuedPod] = []
        attempted = False
        while (entry := self.pop()) is not None:
            repeats = self._count(entry)
            if repeats and not self._is_group(entry):
                set_aside.append(entry)
                continue
            scheduler.attempt(entry)
            if scheduler.waiting and entry.rejectors and not scheduler.state.is_assumed(entry.pod.uid):
                self._misfit = f"{entry.pod.key}: {entry.last_message}"
            await self._yield_to_binding()
            await scheduler.evicted()
            self.on_attempt()
            if repeats:  # A group cannot be set aside.
                break
            attempted = True
            if until():
                break
        self._requeue(set_aside)
        return attempted or await self._finish_bindings() or (self.skips_backoff and self._skip_backoff())

    def time_passed(self) -> None:
        """Reset the attempt counts, because a pod may be retried later although the cluster is unchanged."""
        self._counted_at = -1

    async def time_out(self) -> bool:
        """Reject the pods that wait at Permit, once nothing is left that could allow them. Return whether any did."""
        scheduler = self._scheduler
        if not scheduler.waiting or self._hung:
            return False
        if any(plugin.out_of_tree for profile in scheduler.profiles.values() for plugin in profile.permit):
            before = self._cluster.changes
            await scheduler.settle(within=_PERMIT_SECONDS)
            if self._cluster.changes != before:
                return True
        for waiting in scheduler.waiting:
            for plugin in waiting.pending_plugins[:1]:
                waiting.reject(plugin, "still waiting when nothing was left to schedule")
        self._hung = bool(await scheduler.settle(within=_BINDING_SECONDS))
        return True

    def findings(self) -> Iterator[Finding]:
        """Yield a finding for each limit that scheduling ended at."""
        pending = self._scheduler.unscheduled
        if names := sorted(name for uid, name in self._repeating.items() if pending.get(uid) is not None):
            message = f"it would retry these pods without end, and bind none: {abbreviated(names)}"
            message += f"; the last to find no node was {self._misfit}" if self._misfit else ""
            yield Finding(FindingKind.UNSETTLED, "the scheduler", message, len(names))
        if self._hung and (count := self._scheduler.binding):
            message = f"a plugin did not finish within the limit of {_BINDING_SECONDS:g} seconds"
            yield Finding(FindingKind.UNSETTLED, "the binding cycle", message, count)

    def _is_group(self, entry: QueuedPod) -> bool:
        return self._scheduler.queued_by(entry.pod) is not None

    def _count(self, entry: QueuedPod) -> bool:
        """Count an attempt, and return whether it is one too many."""
        if self._counted_at != self._cluster.changes:
            self._counted_at, self._attempts = self._cluster.changes, {}
        uid = entry.pod.uid
        # A gang with members at Permit gets to finish its round.
        limit = (2 if uid in self._repeating else _MAX_RETRIES) * (2 if self._scheduler.waiting else 1)
        if (count := self._attempts.get(uid, 0)) >= limit:
            self._repeating[uid] = entry.pod.key
            return True
        self._attempts[uid] = count + 1
        return False

    def _requeue(self, entries: list[QueuedPod]) -> None:
        queue = self._scheduler.queue
        for entry in entries:
            if (latest := self._scheduler.unscheduled.get(entry.pod.uid)) is None:
                queue.done(entry.pod.uid)
                continue
            entry.pod = latest
            queue.add_unschedulable(entry)
            queue.activate((entry.name,))

    async def _yield_to_binding(self) -> None:
        for _ in range(_YIELDS_PER_ATTEMPT):
            if not self._scheduler.binding:
                return
            await asyncio.sleep(0)

    async def _finish_bindings(self) -> bool:
        """Wait for the binding cycles that are not at Permit. Return whether there were any."""
        scheduler = self._scheduler
        if self._hung or scheduler.binding <= len(scheduler.waiting):
            return False
        deadline = time.monotonic() + _BINDING_SECONDS
        while scheduler.binding > len(scheduler.waiting) and not self._hung:
            await scheduler.settle(within=_POLL_SECONDS)
            self._hung = time.monotonic() > deadline
        return True

    def _skip_backoff(self) -> bool:
        """Advance the clock past the backoff of rejected pods that were requeued. Return whether there are any."""
        queue = self._scheduler.queue
        rejected = [entry for entry in queue.pending()["backoff"] if entry.rejectors]
        # A group backs off whether or not anything has changed.
        is_unchanged = self._backoff_skipped_at == self._cluster.changes
        if not rejected or (is_unchanged and all(map(self._is_group, rejected))):
            return False
        self._backoff_skipped_at = self._cluster.changes
        self._clock.time += self._longest_backoff + 1
        queue.flush_backoff()
        return True
