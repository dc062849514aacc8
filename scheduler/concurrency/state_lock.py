"""Keeps the cluster state unchanged while a scheduling attempt is suspended."""

from __future__ import annotations

import asyncio
import time
import types
from collections import deque
from functools import partial
from typing import TYPE_CHECKING, Any, Final, TypeVar, TypeVarTuple, cast

from scheduler.concurrency.suspension import checkpoint, run_suspendable

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Generator

T = TypeVar("T")
Args = TypeVarTuple("Args")

_BACKLOG_PERIOD: Final = 1.0
"""Seconds between two checks whether a backlog of changes is shrinking."""


class StateLock:
    """A lock that an attempt holds from its first suspension until it ends.

    Everything else that changes the state goes through `call`, `apply` or `between_attempts`. An attempt that never
    suspends never takes the lock, because nothing else can run during it.
    """

    def __init__(self) -> None:
        self.held = False
        self.waiters = 0
        """The number of tasks that wait in `between_attempts`."""
        self.slices_changes = False
        """Whether `apply` may take the lock. Every attempt must then run in `run_exclusive`."""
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
        """Apply the deferred changes in order and free the lock. Return whether there were any changes.

        A backlog that shrinks renews the lock. One that keeps growing does not, since no attempt would ever follow.
        """
        changed = bool(self._deferred)
        backlog, counted_at = len(self._deferred), time.monotonic()
        while self._deferred:
            change, args = self._deferred.popleft()
            change(*args)
            checkpoint()
            if (now := time.monotonic()) - counted_at >= _BACKLOG_PERIOD:
                if len(self._deferred) < backlog:
                    self.renew()
                backlog, counted_at = len(self._deferred), now
        self.held = False
        self._released.set()
        return changed

    def call(self, change: Callable[[*Args], object], *args: *Args) -> None:
        """Apply a change now, or on release if the lock is held."""
        if self.held:
            self._deferred.append((change, args))
        else:
            change(*args)

    async def apply(self, change: Callable[[*Args], object], *args: *Args) -> None:
        """Like `call`, for a change that many tasks may make at once, such as the rollback of a gang's members.

        With `slices_changes`, these changes and those that they pass to `call` form a backlog. The event loop runs
        between them, but no attempt does. Cancellation loses none of them.
        """
        if self.slices_changes and not self.held:
            await self._start_backlog(partial(change, *args))
        else:
            self.call(change, *args)

    async def _start_backlog(self, change: Callable[[], object]) -> None:
        self.hold()
        self.call(change)
        try:
            await self.run_exclusive(lambda: None)
        finally:
            if self.held and not self._turn.locked():  # cancelled before its turn, and no holder is left to release
                self.release()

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
            if self.held:  # by `apply`
                self.release()
            result = function()
            if self.held:
                self.release()  # Here, a long backlog can yield.
            return result

        async with self._turn:
            try:
                return await run_suspendable(run, hold)
            finally:
                await self._release_in_slices()

    async def _release_in_slices(self) -> None:
        """Release a lock that is still held, as after a failure or cancellation. If this fails too, finish at once."""
        try:
            while self.held:
                await run_suspendable(self.release, self.hold)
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
