"""Moves pods between sub-queues (moveToActiveQ and moveToBackoffQ in scheduling_queue.go)."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING

from scheduler.queue import history
from scheduler.queue.contents import QueueContents
from scheduler.queue.hints import QUEUE_AFTER_BACKOFF, SKIP
from scheduler.queue.history import note

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.queue.backoff import BackoffQueue
    from scheduler.queue.entry import QueuedPod
    from scheduler.queue.gates import Gates
    from scheduler.queue.heap import PodHeap
    from scheduler.queue.hints import Strategy
    from scheduler.queue.incoming import Incoming
    from scheduler.queue.unschedulable import UnschedulableGroup

    Moves = tuple[Strategy, str, list[QueuedPod]]
    """(strategy, deciding plugin, pods to move)."""
    Held = tuple[UnschedulableGroup, Strategy]
    """A group whose remaining pods stay gated, and the strategy that would have moved them."""


class Placement(QueueContents):
    """Moves pods between sub-queues, runs PreEnqueue, and counts arrivals.

    `clock` returns seconds since the epoch. With `pop_early`, pods may be popped from backoff, so PreEnqueue runs
    before they enter it.
    """

    def __init__(
        self,
        active: PodHeap,
        backoff: BackoffQueue,
        gates: Gates,
        incoming: Incoming,
        kind_of: Callable[[QueuedPod], object],
        *,
        clock: Callable[[], float],
        pop_early: bool,
    ) -> None:
        super().__init__(active, backoff, kind_of)
        self._gates = gates
        self._incoming = incoming
        self._clock = clock
        self._pop_early = pop_early
        self._ready = asyncio.Event()

    def _requeue(self, entry: QueuedPod, strategy: Strategy, event: str) -> str:
        """Move a pod according to a strategy, and return the name of its new queue."""
        if strategy == SKIP:
            self._mark_unschedulable(entry, event, strategy)
            return "unschedulable"
        if strategy == QUEUE_AFTER_BACKOFF and self._backoff.is_backing_off(entry):
            return "backoff" if self._move_to_backoff(entry, event, strategy) else "unschedulable"
        return "active" if self._move_to_active(entry, event, strategy) else "unschedulable"

    def _move_to_active(
        self, entry: QueuedPod, event: str, strategy: Strategy | None, *, from_backoff: bool = False
    ) -> bool:
        if not (from_backoff and self._pop_early):
            self._gates.run_pre_enqueue(entry)
        if self._store_if_gated(entry, event, strategy):
            return False
        if entry.first_attempt is None:
            entry.first_attempt = self._clock()
        self._unschedulable.remove(entry.name)
        entry.woken_by = event
        self._active.push(entry)
        self._incoming.count("active", event, strategy)
        self._ready.set()
        return True

    def _move_to_backoff(self, entry: QueuedPod, event: str, strategy: Strategy) -> bool:
        if self._pop_early:
            self._gates.run_pre_enqueue(entry)
            if self._store_if_gated(entry, event, strategy):
                return False
        self._unschedulable.remove(entry.name)
        entry.woken_by = event
        self._backoff.push(entry)
        self._incoming.count("backoff", event, strategy)
        if self._pop_early:
            self._ready.set()
        return True

    def _store_if_gated(self, entry: QueuedPod, event: str, strategy: Strategy | None) -> bool:
        if entry.gated:
            note(entry, history.GATED, self._clock(), event=event, plugin=entry.gating_plugin, queue="gated")
            entry.flushed = False
            self._note_rejectors(entry)
            self._mark_unschedulable(entry, event, strategy)
        return entry.gated

    def _move_groups(self, moves: list[Moves], held: list[Held], event: str, about: str) -> None:
        """Requeue unschedulable pods, and record the event for groups that stay gated."""
        for _, _, entries in moves:
            for entry in entries:
                self._unschedulable.remove(entry.name)
        for members, strategy in held:
            if members:
                self._stay_gated(members, strategy, event)
        now = self._clock()
        for strategy, decider, entries in moves:
            for entry in entries:
                place = self._requeue(entry, strategy, event)
                if not entry.gated:
                    note(entry, history.WOKEN, now, event=event, about=about, plugin=decider, queue=place)

    def _stay_gated(self, members: UnschedulableGroup, strategy: Strategy, event: str) -> None:
        """Do the bookkeeping of `_store_if_gated` once for a whole group that stays gated."""
        first = next(iter(members.values()))
        if first.history is not None:
            members.kept.note(history.GATED, self._clock(), event=event, plugin=first.gating_plugin, queue="gated")
        self._note_rejectors(first)
        self._incoming.count("unschedulable", event, strategy, len(members))

    def _mark_unschedulable(self, entry: QueuedPod, event: str, strategy: Strategy | None) -> None:
        if self._unschedulable.add(entry):
            self._incoming.count("unschedulable", event, strategy)
