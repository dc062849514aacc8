"""Detects an HTTP/2 connection whose peer no longer responds, even if a proxy still acknowledges TCP."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from collections.abc import Callable

__all__ = ["KeepAlive"]

_PING_AFTER: Final = 5.0
_PING_TIMEOUT: Final = 10.0


class KeepAlive:
    """Calls `ping` after 5 seconds of silence, and `dead` if the silence lasts for another 10."""

    def __init__(self, *, ping: Callable[[], None], dead: Callable[[], None]) -> None:
        self._loop = asyncio.get_running_loop()
        self._ping = ping
        self._dead = dead
        self._timer: asyncio.TimerHandle | None = None
        self._pinged = False
        self.received_at = self._loop.time()

    def start(self) -> None:
        """Start to watch the connection."""
        self.stop()
        self._timer = self._loop.call_at(self.received_at + _PING_AFTER, self._check, self.received_at)

    def stop(self) -> None:
        """Stop the timer."""
        if self._timer is not None:
            self._timer.cancel()

    def received(self) -> None:
        """Record that bytes have arrived."""
        self.received_at = self._loop.time()
        if self._pinged:
            self._pinged = False
            self.start()

    def _check(self, received_at: float) -> None:
        if self.received_at > received_at:
            self.start()
            return
        self._pinged = True
        self._timer = self._loop.call_later(_PING_TIMEOUT, self._dead)
        self._ping()
