"""Makes the next scheduling attempt wait for the status write of a failed one.

kube-scheduler's loop blocks on that write (updatePod in schedule_one.go), which has visible effects: consecutive
preemptions evict in order, and cluster events that arrive close together cause one retry of a pod instead of several.
Berth waits too, except where that would cost throughput: with a backlog of pods, or if the write is slow.
"""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

BACKLOG: Final = 16
"""With this many pods ready, attempts do not wait."""
LONGEST_WAIT: Final = 0.25
"""Seconds after which attempts stop waiting for a write."""
BYPASS: Final = 1.0
"""Seconds for which the barrier stays open after a backlog or a slow write."""


class WriteBarrier:
    """Blocks attempts during one write at a time. `ready_pods` counts the pods that could be tried now."""

    def __init__(self, ready_pods: Callable[[], int], on_open: Callable[[], None]) -> None:
        self._ready_pods = ready_pods
        self._on_open = on_open
        self._closed = False
        self._bypass_until = 0.0
        self._task: asyncio.Task[None] | None = None

    def blocks(self) -> bool:
        """Return whether the next attempt must wait. A backlog opens the barrier."""
        if self._closed and self._ready_pods() >= BACKLOG:
            self._closed = False
        return self._closed

    def close_until(self, written: Callable[[], Awaitable[None]]) -> None:
        """Block attempts until `written()` returns. It may be cancelled, which must not cancel the write."""
        loop = asyncio.get_running_loop()
        if self._task is None and loop.time() >= self._bypass_until:
            self._closed = True
            self._task = loop.create_task(self._wait(written), name="status write barrier")

    async def _wait(self, written: Callable[[], Awaitable[None]]) -> None:
        try:
            async with asyncio.timeout(LONGEST_WAIT):
                await written()
        except TimeoutError:
            self._closed = False
        finally:
            if not self._closed:  # opened before the write was done
                self._bypass_until = asyncio.get_running_loop().time() + BYPASS
            self._closed, self._task = False, None
            self._on_open()
