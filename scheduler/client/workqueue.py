"""Runs background writes by key, with bounded concurrency and retries."""

from __future__ import annotations

import asyncio
import logging
from collections import deque
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Final, Protocol

from scheduler.client.errors import ApiError, NotLeadingError, TransportError

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Coroutine

log = logging.getLogger(__name__)

WORKERS: Final = 8
COALESCE: Final = 1.0
FIRST_DELAY: Final = 0.1
MAX_DELAY: Final = 30.0


class Submit(Protocol):
    """The signature of `WorkQueue.put`."""

    def __call__(self, key: str, work: Callable[[], Awaitable[object]], *, urgent: bool = True) -> None:
        """Queue work."""


@dataclass(slots=True)
class _Entry:
    work: Callable[[], Awaitable[object]] | None
    delay: float = 0.0
    error: str = ""


class WorkQueue:
    """Runs the latest work of each key until it succeeds, and never runs one key twice at the same time.

    A key describes its work in log messages: "cannot <key>: <error>". No task exists while nothing is due.
    """

    def __init__(self, spawn: Callable[[Coroutine[Any, Any, None]], object]) -> None:
        self._spawn = spawn
        self._entries: dict[str, _Entry] = {}
        self._due: deque[str] = deque()
        self._timers: dict[str, asyncio.TimerHandle] = {}
        self._workers = 0

    def put(self, key: str, work: Callable[[], Awaitable[object]], *, urgent: bool = True) -> None:
        """Queue work, replacing any of the same key that has not started. This does not shorten a backoff.

        Work that is not urgent waits for up to COALESCE seconds, in which it may be replaced or discarded.
        """
        if key in self._entries:
            self._entries[key].work = work
            if urgent and key in self._timers:
                self._schedule(key)
            return
        self._entries[key] = _Entry(work)
        if urgent or not COALESCE:
            self._schedule(key)
        else:
            self._timers[key] = asyncio.get_running_loop().call_later(COALESCE, self._schedule, key)

    def discard(self, key: str) -> None:
        """Drop a key's queued work and retries."""
        if key in self._entries:
            self._entries[key].work = None

    def clear(self) -> None:
        """Drop all queued work and retries."""
        for key in self._entries:
            self.discard(key)

    def _schedule(self, key: str) -> None:
        if timer := self._timers.pop(key, None):
            timer.cancel()
        if self._entries[key].work is None:
            del self._entries[key]
            return
        self._due.append(key)
        if self._workers < WORKERS:
            self._workers += 1
            self._spawn(self._drain())

    async def _drain(self) -> None:
        try:
            while self._due:
                await self._run(self._due.popleft())
                if self._due:  # Work that has nothing to write never yields.
                    await asyncio.sleep(0)
        finally:
            self._workers -= 1

    async def _run(self, key: str) -> None:
        entry = self._entries[key]
        work = entry.work
        try:
            if work is not None:
                await work()
        except Exception as exc:
            routine = isinstance(exc, NotLeadingError) or (isinstance(exc, ApiError) and exc.is_conflict)
            if not routine and entry.error != str(exc):
                unexpected = not isinstance(exc, ApiError | TransportError | ValueError)
                log.warning("cannot %s, will retry: %s", key, exc, exc_info=unexpected)
            entry.error, entry.delay = str(exc), min(2 * entry.delay or FIRST_DELAY, MAX_DELAY)
            asyncio.get_running_loop().call_later(entry.delay, self._schedule, key)
        else:
            self._entries[key] = _Entry(None if entry.work is work else entry.work)
            self._schedule(key)
