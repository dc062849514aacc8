"""Saves CPU in a scheduler that gets its pods at once and that nobody monitors. Decisions do not change."""

from __future__ import annotations

from collections import Counter
from functools import cache
from typing import TYPE_CHECKING, Any

from scheduler.client.errors import BindConflictError, PodGoneError
from scheduler.client.events import EventRecorder
from scheduler.client.memory import MemoryWriter

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.cache.shapes import PodShape
    from scheduler.cycle.scheduler import Scheduler


class ImmediateWriter(MemoryWriter):
    """Binds without a task, as the writer of a live cluster does."""

    def bind_soon(self, namespace: str, name: str, uid: str, node: str, told: Callable[[bool], None]) -> bool:
        """Bind the pod now. After a refusal, the caller's `bind` gets the error."""
        try:
            self._bind(namespace, name, uid, node)
        except (BindConflictError, PodGoneError):
            return False
        told(True)
        return True


class SilentRecorder(EventRecorder):
    """Drops events, which would otherwise accumulate with every failed attempt."""

    def record(self, *_args: Any, **_fields: Any) -> None:
        """Do nothing."""


def tune_for_batch(scheduler: Scheduler) -> None:
    """Turn off Scheduled events, and start the fast path one pod earlier for replicated pods."""
    scheduler.binding_cycle.records_events = False

    @cache
    def pending_shapes() -> Counter[PodShape]:
        """Count the pods that are pending at the first attempt."""
        return Counter(pod.shape for pod in scheduler.unscheduled)

    for profile in scheduler.profiles.values():
        profile.caches.is_repeated = lambda shape: pending_shapes()[shape] > 1
