"""A queue that delays events during a burst of binds."""

from __future__ import annotations

import asyncio
from collections import OrderedDict
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.client.interface import Event

__all__ = ["EventQueue"]

_RELEASE_DELAY: Final = 0.3
"""Seconds by which `release` is delayed, to bridge the gaps within a burst."""


class EventQueue:
    """A queue of events, each marked as a create or a patch. Only an event's latest state is stored.

    Namespaces take turns, and the events of each are in FIFO order.

    While the queue is held, events are released in batches: after `patience` seconds, or once `most` have accumulated.
    A `patience` of 0 disables holding. `ready` is called with the number of events that have become available.
    """

    def __init__(self, *, patience: float, most: int, ready: Callable[[int], None]) -> None:
        self._max_delay = patience
        self._max_held = most
        self._ready = ready
        self._waiting: OrderedDict[str, OrderedDict[str, tuple[Event, bool]]] = OrderedDict()
        self._longer_than: list[dict[str, None]] = []
        """At each index, the namespaces with more events than that. The last entry has the longest backlogs."""
        self._size = 0
        self._held = False
        self._due = 0
        self._delay_timer: asyncio.TimerHandle | None = None
        self._release_timer: asyncio.TimerHandle | None = None

    def put(self, event: Event, *, patch: bool) -> bool:
        """Add an event. Return False if it replaced an older queued state of the same event."""
        events = self._waiting.get(event.namespace)
        if events is None:
            events = self._waiting[event.namespace] = OrderedDict()
        older = events.get(event.name)
        if older is not None:
            events[event.name] = event, older[1]
            return False
        if len(events) == len(self._longer_than):
            self._longer_than.append({})
        self._longer_than[len(events)][event.namespace] = None
        events[event.name] = event, patch
        self._size += 1
        if not self._held:
            self._ready(1)
        elif self._size - self._due >= self._max_held:
            self._release_queued()
        elif self._delay_timer is None:
            self._delay_timer = asyncio.get_running_loop().call_later(self._max_delay, self._release_queued)
        return True

    def take(self, admits: Callable[[str], bool] = lambda _namespace: True) -> tuple[Event, bool] | None:
        """Pop the next event of a namespace that `admits` accepts, and whether it is a patch; or return None."""
        if not self._size or (self._held and not self._due):
            return None
        namespace = next(filter(admits, self._waiting), None)
        if namespace is None:
            return None
        if self._held:
            self._due -= 1
        self._waiting.move_to_end(namespace)
        return self._pop(namespace, newest=False)

    def displace(self, namespace: str) -> bool:
        """Drop the newest event of the longest backlog, to make room for one of `namespace`.

        Returns False, and drops nothing, unless that backlog stays the longer one.
        """
        if len(self._longer_than) <= len(self._waiting.get(namespace, ())) + 1:
            return False
        self._pop(next(iter(self._longer_than[-1])), newest=True)
        self._due = min(self._due, self._size)
        return True

    def hold(self) -> None:
        """Start delaying events."""
        if self._release_timer is not None:
            self._release_timer.cancel()
            self._release_timer = None
        self._held = self._max_delay > 0

    def release(self) -> None:
        """Stop delaying events after a short interval, unless `hold` is called again first."""
        if self._held and self._release_timer is None:
            self._release_timer = asyncio.get_running_loop().call_later(_RELEASE_DELAY, self.open)

    def open(self) -> None:
        """Stop delaying events immediately."""
        for timer in (self._release_timer, self._delay_timer):
            if timer is not None:
                timer.cancel()
        self._release_timer = self._delay_timer = None
        self._held, self._due = False, 0
        if self._waiting:
            self._ready(self._size)

    def _pop(self, namespace: str, *, newest: bool) -> tuple[Event, bool]:
        events = self._waiting[namespace]
        _, found = events.popitem(last=newest)
        self._size -= 1
        del self._longer_than[len(events)][namespace]
        if not self._longer_than[-1]:
            self._longer_than.pop()
        if not events:
            del self._waiting[namespace]
        return found

    def _release_queued(self) -> None:
        """Release the queued events, and keep delaying new ones."""
        if self._delay_timer is not None:
            self._delay_timer.cancel()
            self._delay_timer = None
        self._due = self._size
        self._ready(self._due)
