"""Limits concurrent writes, by priority and by namespace.

A write that hangs, as in an admission webhook, holds a slot here and a seat in the API server. The writes of each
namespace and rank therefore form a lane with a limit of its own. The limit starts low, grows while writes complete
promptly, and drops when one stalls.
"""

from __future__ import annotations

import asyncio
from collections import deque
from contextlib import asynccontextmanager
from enum import IntEnum
from typing import TYPE_CHECKING, Final

from scheduler.client.errors import ConnectError

if TYPE_CHECKING:
    from collections.abc import AsyncIterator

__all__ = ["Rank", "Slot", "Slots", "acquired_by"]

_INITIAL_WINDOW: Final = 8
"""The slots of a lane whose writes may all hang. In a healthy burst the window doubles with each round trip."""
_SLOW_SLOTS: Final = 24
"""The slots that all slow lanes share. A default API server has at least twice as many seats for this client."""
_MIN_SLOW_SHARE: Final = 2
_TICK: Final = 0.25
"""Seconds per tick. Ages are counted in ticks, so that a pause of the event loop does not look like a stall."""
_STALL_TICKS: Final = 5
_IDLE_TICKS: Final = 20


class Rank(IntEnum):
    """The priority of a write. Lower values go first."""

    BIND = 0
    DELETE = 1
    STATUS = 2
    EVENT = 3


class _Lane:
    """The writes of one namespace and rank. It is slow from a stall until it has none left and a write is prompt."""

    __slots__ = ("binds", "held", "namespace", "rank", "stalled", "used_at", "waiting", "window")

    def __init__(self, rank: Rank, namespace: str | None, now: int) -> None:
        self.rank = rank
        self.binds = rank is Rank.BIND
        self.namespace = namespace
        self.window = _INITIAL_WINDOW
        self.held = 0
        self.stalled = 0
        self.used_at = now
        self.waiting: deque[tuple[Slot, asyncio.Future[None]]] = deque()


class Slot:
    """One write's claim to a slot. As an async context manager it waits for the slot and releases it."""

    __slots__ = ("_slots", "namespace", "rank", "stalled", "taken_at")

    def __init__(self, slots: Slots, rank: Rank, namespace: str | None) -> None:
        self._slots = slots
        self.rank = rank
        self.namespace = namespace
        self.taken_at = 0
        self.stalled = False

    def take(self) -> bool:
        """Take the slot without waiting, or return False. `release` must follow if it was taken."""
        return self._slots.try_hold(self)

    def release(self) -> None:
        """Free the slot."""
        self._slots.release(self)

    async def __aenter__(self) -> None:
        """Wait for the slot, unless it is taken already."""
        if not self._slots.try_hold(self):
            await self._slots.wait_for(self)

    async def __aexit__(self, *error: object) -> None:
        """Free the slot."""
        self._slots.release(self)


class Slots:
    """Allows ``limit`` concurrent holders. A freed slot goes to the highest rank, and to its namespaces in turn.

    ``reserved`` slots are available only to binds, so that a bind need not wait for slow events. A lane exceeds its
    initial window only while a third of the slots is free, and for other writes than binds, two thirds of theirs.
    Holders that name no namespace have no limit of their own.
    """

    def __init__(self, limit: int, *, reserved: int = 0) -> None:
        if not 0 <= reserved < limit:
            raise ValueError(f"cannot reserve {reserved} of {limit} slots")
        self._limit = limit
        self._unreserved = limit - reserved
        self._holders: dict[Slot, _Lane] = {}
        """In the order in which they took their slots."""
        self._other_than_binds = 0
        self._lanes: dict[tuple[Rank, str | None], _Lane] = {}
        self._slow: set[_Lane] = set()
        self._queued: list[dict[_Lane, None]] = [{} for _ in Rank]
        """By rank, the lanes that have waiters, in the order of their turns."""
        self._unnamed: list[Slot] = []
        self._ticks = 0

    @property
    def held(self) -> int:
        """The number of slots in use."""
        return len(self._holders)

    def slot(self, rank: Rank, namespace: str | None = None) -> Slot:
        """Return a claim to a slot, which is not taken yet. Cluster-scoped objects have the namespace ""."""
        return Slot(self, rank, namespace)

    def has_room(self, rank: Rank, namespace: str) -> bool:
        """Return whether a slot could be taken now."""
        return self._admits(self._lane(rank, namespace))

    def take(self, rank: Rank) -> bool:
        """Take a slot without waiting, or return False. The caller must `release` a slot that it took."""
        slot = self.slot(rank)
        if taken := slot.take():
            self._unnamed.append(slot)
        return taken

    async def acquire(self, rank: Rank) -> None:
        """Wait for a slot and take it. The caller must `release` it."""
        slot = self.slot(rank)
        await slot.__aenter__()
        self._unnamed.append(slot)

    def try_hold(self, slot: Slot) -> bool:
        """Give `slot` its slot if that needs no wait. Return whether it holds one."""
        if slot in self._holders:
            return True
        lane = self._lane(slot.rank, slot.namespace)
        if admitted := self._admits(lane):  # No waiter is overtaken: one that is admitted has been granted its slot.
            self._hold(slot, lane)
        return admitted

    async def wait_for(self, slot: Slot) -> None:
        """Wait until it is the turn of `slot`, for which `try_hold` has failed."""
        lane = self._lane(slot.rank, slot.namespace)
        waiter: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        lane.waiting.append((slot, waiter))
        self._queued[lane.rank][lane] = None
        try:
            await waiter
        except asyncio.CancelledError:
            if slot in self._holders:  # it was granted just before the cancellation
                self.release(slot)
            raise

    def release(self, slot: Slot | None = None) -> None:
        """Free a slot, by default the last one from `take` or `acquire`, and grant the waiters theirs."""
        slot = slot or self._unnamed.pop()
        lane = self._holders.pop(slot)
        if slot.stalled:
            lane.stalled -= 1
        elif lane in self._slow:
            if not lane.stalled:
                self._slow.remove(lane)
        elif lane.window < 2 * lane.held:  # a window that is not being used proves nothing
            lane.window += 1
        lane.held -= 1
        lane.used_at = self._ticks
        if not lane.binds:
            self._other_than_binds -= 1
        if any(self._queued):
            self._grant()

    def _lane(self, rank: Rank, namespace: str | None) -> _Lane:
        lane = self._lanes.get((rank, namespace))
        if lane is None:
            if not self._lanes:
                asyncio.get_running_loop().call_later(_TICK, self._tick)
            lane = self._lanes[rank, namespace] = _Lane(rank, namespace, self._ticks)
        return lane

    def _has_capacity(self, rank: Rank) -> bool:
        return len(self._holders) < self._limit and (rank is Rank.BIND or self._other_than_binds < self._unreserved)

    def _admits(self, lane: _Lane) -> bool:
        if lane in self._slow:
            return lane.held < max(_MIN_SLOW_SHARE, _SLOW_SLOTS // len(self._slow)) and self._has_capacity(lane.rank)
        if lane.held < _INITIAL_WINDOW or lane.namespace is None:
            return self._has_capacity(lane.rank)
        return (
            lane.held < lane.window
            and 3 * len(self._holders) < 2 * self._limit
            and (lane.binds or 3 * self._other_than_binds < self._unreserved)
        )

    def _hold(self, slot: Slot, lane: _Lane) -> None:
        self._holders[slot] = lane
        slot.taken_at, slot.stalled = self._ticks, False
        lane.held += 1
        if not lane.binds:
            self._other_than_binds += 1

    def _grant(self) -> None:
        """Wake every waiter that its lane admits now."""
        for lanes in filter(None, self._queued):
            rank = next(iter(lanes)).rank
            while self._has_capacity(rank) and (lane := next(filter(self._admits, lanes), None)):
                slot, waiter = lane.waiting.popleft()
                del lanes[lane]
                if lane.waiting:
                    lanes[lane] = None
                if not waiter.cancelled():
                    self._hold(slot, lane)
                    waiter.set_result(None)

    def _tick(self) -> None:
        """Mark the holders that have stalled, and forget idle lanes."""
        self._ticks += 1
        for slot, lane in self._holders.items():
            if self._ticks - slot.taken_at < _STALL_TICKS:
                break
            if not slot.stalled and lane.namespace is not None:
                slot.stalled = True
                lane.stalled += 1
                lane.window = _INITIAL_WINDOW
                self._slow.add(lane)
        for key, lane in list(self._lanes.items()):
            if not (lane.held or lane.waiting) and self._ticks - lane.used_at >= _IDLE_TICKS:
                del self._lanes[key]
                self._slow.discard(lane)
        self._grant()
        if self._lanes:
            asyncio.get_running_loop().call_later(_TICK, self._tick)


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
