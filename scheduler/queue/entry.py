"""A pod in the queue, and its history there (framework.QueuedPodInfo)."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

if TYPE_CHECKING:
    from scheduler.cache.pods import PodInfo
    from scheduler.framework.events import ClusterEvent, EventHint
    from scheduler.queue.history import QueueHistory


class StatusWrites(msgspec.Struct, gc=False):
    """Determines the pod version for events while a status write has not been observed yet.

    kube-scheduler waits for the write, so its next attempt usually sees the new version (updatePod in
    pkg/scheduler/schedule_one.go). This matters because events for the same version form a series, which drops their
    notes.
    """

    number: int = 0
    over: str | None = None
    early: bool = False
    seen: str | None = None

    def note(self, version: str) -> None:
        """Record a status write made while `version` was the latest known."""
        self.number += 1
        self.over, self.early, self.seen = version, False, None

    def version(self, known: str) -> str:
        """Return the known version, or a placeholder for an unobserved one. A version keeps its placeholder."""
        if known == self.over:
            self.early = True
        elif self.early and self.seen is None:
            self.seen = known
        return f"write {self.number}" if self.early and known in (self.over, self.seen) else known


class QueuedPod(msgspec.Struct, eq=False, gc=False, kw_only=True):
    """A waiting pod. Times are seconds on the queue's clock.

    - `added`, `timestamp`, `first_attempt`: when it was first queued, last queued, and first active.
    - `attempts`, `rejections`, `errors`: counts of pops, rejections, and consecutive errors.
    - `unschedulable_plugins`, `pending_plugins`: the plugins that last rejected it, by status.
    - `gating_plugin`: the PreEnqueue plugin that gates it, or "".
    - `written`: its status writes.
    - `woken_by`, `flushed`: the event that last moved it, and whether that was the periodic flush.
    - `history`: its queue history, or None if disabled.
    - `kept_from`: its starting position in the skipped events of its unschedulable group.
    """

    pod: PodInfo
    timestamp: float
    added: float = 0.0
    first_attempt: float | None = None
    attempts: int = 0
    rejections: int = 0
    errors: int = 0
    unschedulable_plugins: frozenset[str] = frozenset()
    pending_plugins: frozenset[str] = frozenset()
    gating_plugin: str = ""
    gating_events: tuple[EventHint, ...] = ()
    backoff_until: float | None = None
    flushed: bool = False
    flushed_at: float = 0.0
    woken_by: str = ""
    last_message: str = ""
    written: StatusWrites = msgspec.field(default_factory=StatusWrites)
    history: QueueHistory | None = None
    kept_from: int = 0

    @property
    def gated(self) -> bool:
        """Whether a PreEnqueue plugin gates the pod."""
        return bool(self.gating_plugin)

    @property
    def rejectors(self) -> frozenset[str]:
        """The plugins that rejected the pod in its last attempt."""
        return self.unschedulable_plugins | self.pending_plugins if self.pending_plugins else self.unschedulable_plugins

    @property
    def name(self) -> tuple[str, str]:
        """Namespace and name: at most one pod of each is in the queue."""
        return self.pod.namespace, self.pod.name


class ObservedEvent(msgspec.Struct, frozen=True, gc=False):
    """A cluster event with the objects before and after it."""

    event: ClusterEvent
    old: object
    new: object
