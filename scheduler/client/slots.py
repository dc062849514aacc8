"""A semaphore with priorities, which limits concurrent writes."""

from __future__ import annotations

import asyncio
from collections import deque
from contextlib import asynccontextmanager
from enum import IntEnum
from typing import TYPE_CHECKING, Final

from scheduler.client.errors import ConnectError

if TYPE_CHECKING:
    from collections.abc import AsyncIterator
    from contextlib import AbstractAsyncContextManager

__all__ = ["Rank", "Slots", "acquired_by"]


class Rank(IntEnum):
    """The priority of a write. Lower values go first."""

    BIND = 0
    DELETE = 1
    STATUS = 2
    EVENT = 3


_RANKS: Final = tuple(Rank)


class Slots:
    """Allows ``limit`` concurrent holders. A freed slot goes to the oldest waiter of the highest priority.

    ``reserved`` slots are available only to binds, so that a bind need not wait for slow events.
    """

    def __init__(self, limit: int, *, reserved: int = 0) -> None:
        if not 0 <= reserved < limit:
            raise ValueError(f"of {limit} slots, {reserved} can't be reserved")
        self._limit = limit
        self._reserved = reserved
        self._held = 0
        self._waiting: list[deque[asyncio.Future[None]]] = [deque() for _ in Rank]

    @property
    def held(self) -> int:
        """The number of slots in use."""
        return self._held

    def slot(self, rank: Rank) -> AbstractAsyncContextManager[None]:
        """Return a context manager that holds a slot."""
        return _Slot(self, rank)

    def _has_capacity(self, rank: Rank) -> bool:
        return self._held < self._limit - (0 if rank is Rank.BIND else self._reserved)

    def take(self, rank: Rank) -> bool:
        """Take a slot without waiting, or return False. The caller must `release` a slot that it took."""
        free = self._has_capacity(rank) and not any(self._waiting[: rank + 1])
        if free:
            self._held += 1
        return free

    async def acquire(self, rank: Rank) -> None:
        """Wait for a slot and take it. The caller must `release` it."""
        if self.take(rank):
            return
        waiter: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._waiting[rank].append(waiter)
        try:
            await waiter
        except asyncio.CancelledError:
            if waiter.done() and not waiter.cancelled():  # the slot was granted just before the cancellation
                self.release()
            elif waiter in self._waiting[rank]:  # `release` may have skipped it already
                self._waiting[rank].remove(waiter)
            raise

    def release(self) -> None:
        """Free a slot, and grant it to the next waiter."""
        self._held -= 1
        if not any(self._waiting):
            return
        for rank, queue in zip(_RANKS, self._waiting, strict=True):
            while queue and self._has_capacity(rank):
                waiter = queue.popleft()
                if not waiter.cancelled():
                    self._held += 1
                    waiter.set_result(None)


class _Slot:
    """The context manager of `Slots.slot`. `asynccontextmanager` would be several times slower."""

    __slots__ = ("_rank", "_slots")

    def __init__(self, slots: Slots, rank: Rank) -> None:
        self._slots = slots
        self._rank = rank

    async def __aenter__(self) -> None:
        if not self._slots.take(self._rank):
            await self._slots.acquire(self._rank)

    async def __aexit__(self, *error: object) -> None:
        self._slots.release()


@asynccontextmanager
async def acquired_by(lock: asyncio.Lock | asyncio.Semaphore, deadline: float) -> AsyncIterator[None]:
    """Hold a lock that guards connections. Raises ConnectError if it is not free by `deadline`, in loop time."""
    try:
        async with asyncio.timeout_at(deadline):
            await lock.acquire()
    except TimeoutError:
        raise ConnectError("timed out waiting for a connection") from None
    try:
        yield
    finally:
        lock.release()
