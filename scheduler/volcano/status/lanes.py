"""Shares the workers for status writes among namespaces."""

from __future__ import annotations

import asyncio
import weakref
from functools import partial
from typing import TYPE_CHECKING, Any

from scheduler.client.workqueue import WORKERS, WorkQueue

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Coroutine


class Lanes:
    """A `WorkQueue` for each namespace, so that one namespace's many or hanging writes do not delay the others'.

    A namespace uses at most half of the slots.
    """

    def __init__(self, spawn: Callable[[Coroutine[Any, Any, None]], object]) -> None:
        self._spawn = spawn
        self._slots = asyncio.Semaphore(2 * WORKERS)
        self._queues: weakref.WeakValueDictionary[str, WorkQueue] = weakref.WeakValueDictionary()
        """A queue's tasks and timers keep it alive while it has work."""
        self._latest: dict[str, Callable[[], Awaitable[object]]] = {}
        """The work of each key, which can still be replaced or discarded while it waits for a slot."""

    def put(self, namespace: str, key: str, work: Callable[[], Awaitable[object]], *, urgent: bool = True) -> None:
        """Queue work; see `WorkQueue.put`."""
        queue = self._queues.get(namespace)
        if queue is None:
            queue = self._queues[namespace] = WorkQueue(self._spawn)
        self._latest[key] = work
        queue.put(key, partial(self._run, key), urgent=urgent)

    def discard(self, key: str) -> None:
        """Drop a key's queued work and retries."""
        self._latest.pop(key, None)

    async def _run(self, key: str) -> None:
        async with self._slots:
            if (work := self._latest.get(key)) is not None:
                await work()
                if self._latest.get(key) is work:
                    del self._latest[key]
