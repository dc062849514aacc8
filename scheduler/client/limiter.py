"""Client-side rate limiting for ``clientConnection.qps`` and ``burst``."""

from __future__ import annotations

import asyncio
from collections import deque

__all__ = ["RateLimiter"]


class RateLimiter:
    """A token bucket that holds ``burst`` tokens and refills at ``qps`` per second.

    ``qps`` must be positive. Use ``RateLimiter.of`` if the limit may be disabled.
    """

    def __init__(self, qps: float, burst: int) -> None:
        self._qps = qps
        self._burst = float(max(burst, 1))
        self._tokens = self._burst
        self._stamp: float | None = None
        self._waiting: dict[str, deque[asyncio.Future[None]]] = {}
        """The waiters of each flow, with the flows in the order of their turns."""

    @classmethod
    def of(cls, qps: float, burst: int) -> RateLimiter | None:
        """Return a limiter, or None if ``qps`` is zero or negative, which disables the limit."""
        return cls(qps, burst) if qps > 0 else None

    def reserve(self, now: float) -> float:
        """Reserve a token at time ``now`` (seconds), and return the seconds until it is available."""
        if self._stamp is not None:
            self._tokens = min(self._burst, self._tokens + (now - self._stamp) * self._qps)
        self._stamp = now
        self._tokens -= 1.0
        return max(0.0, -self._tokens / self._qps)

    def take(self, now: float) -> bool:
        """Take a token at time ``now``. Return False if none is available."""
        if self.reserve(now) == 0.0:
            return True
        self.refund()
        return False

    def refund(self) -> None:
        """Return a token that was not used."""
        self._tokens += 1.0

    async def wait(self, flow: str) -> None:
        """Wait for a token. Flows take turns, so one flow's backlog delays another by one token at most."""
        loop = asyncio.get_running_loop()
        delay = self.reserve(loop.time())
        if delay > 0:
            waiter = loop.create_future()
            self._waiting.setdefault(flow, deque()).append(waiter)
            loop.call_later(delay, self._grant)
            await waiter

    def _grant(self) -> None:
        """Give a reserved token that has become available to the next waiter, whichever waiter reserved it."""
        while self._waiting:
            flow = next(iter(self._waiting))
            waiters = self._waiting.pop(flow)
            waiter = waiters.popleft()
            if waiters:
                self._waiting[flow] = waiters
            if not waiter.cancelled():
                waiter.set_result(None)
                return
        self.refund()

    async def pause(self, delay: float) -> None:
        """Wait for a reserved token. Cancellation returns the token to the bucket."""
        try:
            await asyncio.sleep(delay)
        except asyncio.CancelledError:
            self.refund()
            raise
