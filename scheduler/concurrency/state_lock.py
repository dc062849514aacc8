"""Keeps the cluster state unchanged while a scheduling attempt is suspended."""

from __future__ import annotations

import asyncio
import time
import types
from collections import deque
from functools import partial
from typing import TYPE_CHECKING, Any, TypeVar, TypeVarTuple, cast

from scheduler.concurrency.suspension import checkpoint, run_suspendable

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Generator

T = TypeVar("T")
Args = TypeVarTuple("Args")


class StateLock:
    """A lock that an attempt holds from its first suspension until it ends.

    Everything else that changes the state goes through `call` or `between_attempts`. An attempt that never suspends
    never takes the lock, because nothing else can run during it.
    """

    def __init__(self) -> None:
        self.held = False
        self.waiters = 0
        """The number of tasks that wait in `between_attempts`."""
        self._since = 0.0
        self._deferred: deque[tuple[Callable[..., object], tuple[Any, ...]]] = deque()
        self._released = asyncio.Event()
        self._turn = asyncio.Lock()

    @property
    def held_for(self) -> float:
        """Seconds since the lock was taken or renewed, or 0 if it is free."""
        return time.monotonic() - self._since if self.held else 0.0

    def hold(self) -> None:
        """Take the lock, unless it is held already."""
        if not self.held:
            self.held = True
            self._since = time.monotonic()
            self._released.clear()

    def renew(self) -> None:
        """Reset `held_for`, to show that a holder with many pods to decide is making progress."""
        self._since = time.monotonic()

    def release(self) -> bool:
        """Apply the deferred changes in order and free the lock. Return whether there were any changes."""
        changed = bool(self._deferred)
        while self._deferred:
            change, args = self._deferred.popleft()
            change(*args)
            checkpoint()
        self.held = False
        self._released.set()
        return changed

    def call(self, change: Callable[[*Args], object], *args: *Args) -> None:
        """Apply a change now, or on release if the lock is held."""
        if self.held:
            self._deferred.append((change, args))
        else:
            change(*args)

    def deferring(self, handler: Callable[[*Args], object]) -> Callable[..., None]:
        """Return a handler that passes each invocation of `handler` through `call`."""
        call: Callable[..., None] = self.call
        return partial(call, handler)

    async def run_exclusive(self, function: Callable[[], T], progress: Callable[[], object] = lambda: None) -> T:
        """Run a function that may suspend, holding the lock while it does. Callers take turns in order of arrival.

        The lock is renewed at each suspension at which `progress` returns a new value.
        """
        seen = None

        def hold() -> None:
            nonlocal seen
            self.hold()
            if (current := progress()) != seen:
                seen = current
                self.renew()

        def run() -> T:
            result = function()
            if self.held:
                self.release()  # Here, a long backlog can yield.
            return result

        async with self._turn:
            try:
                return await run_suspendable(run, hold)
            finally:
                if self.held:
                    self.release()

    async def between_attempts(self, work: Awaitable[T]) -> T:
        """Await `work`, running each of its steps only while the lock is free. Cancellation is delivered at once."""
        return await self._drive(work.__await__())

    @types.coroutine
    def _drive(self, steps: Generator[Any, None, T]) -> Generator[Any, None, T]:
        awaited: tuple[Any, ...] = ()
        try:
            while True:
                try:
                    yield from awaited
                    yield from self._until_free().__await__()
                except BaseException as exc:
                    awaited = (steps.throw(exc),)
                else:
                    awaited = (steps.send(None),)
        except StopIteration as stop:
            return cast("T", stop.value)

    async def _until_free(self) -> None:
        self.waiters += 1
        try:
            while self.held:
                await self._released.wait()
        finally:
            self.waiters -= 1
