"""The write fence: keeps a process's writes inside the term of its lease.

Each attempt at a write takes a permit. The connection checks the permit right before it hands the request to the
socket, and the request carries a server-side timeout that ends before another replica can take the lease. The
permit of a bind also asks whether an obstacle has appeared since the node was chosen.
"""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Final

from scheduler.client.errors import BindAbortedError, NotLeadingError

if TYPE_CHECKING:
    from collections.abc import Callable

__all__ = ["Permit", "PermitExpiredError", "WriteFence"]

_SHARE: Final = 0.85
"""The fraction of the write window used as the server-side timeout. The rest allows for connecting and transit."""
_SERVER_ERROR: Final = 500
_POLL: Final = 0.02


def _no_obstacle() -> str:
    return ""


class PermitExpiredError(Exception):
    """A request was not sent because its permit had expired."""


class WriteFence:
    """Issues permits for writes, and tracks the writes that may still take effect.

    `window` returns the seconds until another replica may lead, or 0 if this process does not lead. It must read the
    clock at each call. `on_rejected` is called for each write that the fence stops.
    """

    def __init__(self, window: Callable[[], float], *, on_rejected: Callable[[], None] = lambda: None) -> None:
        self._window = window
        self._on_rejected = on_rejected
        self._closed = False
        self._in_flight = 0
        self._uncertain_until = float("-inf")

    def window(self) -> float:
        """Return the seconds within which a write sent now has to take effect; 0 if none may be sent."""
        return 0.0 if self._closed else self._window()

    @property
    def is_open(self) -> bool:
        """Whether a write may be sent now."""
        return self.window() > 0

    def close(self) -> None:
        """Reject all writes from now on, including those that have a permit and are not sent yet."""
        self._closed = True

    def check(self) -> None:
        """Count a rejected write and raise NotLeadingError, unless the fence is open."""
        if not self.is_open:
            self._on_rejected()
            raise NotLeadingError

    def permit(self, within: float, obstacle: Callable[[], str] | None = None) -> Permit:
        """Return a permit for one attempt of at most `within` seconds. Its `finish` must follow."""
        self._in_flight += 1
        return Permit(self.window, min(within, _SHARE * self.window()), self._finished, obstacle)

    async def wait_until_quiet(self, within: float) -> bool:
        """Wait until no write can take effect any more. Return False if one still can after `within` seconds."""
        clock = asyncio.get_running_loop().time
        deadline = clock() + within
        while self._in_flight or clock() < self._uncertain_until:
            if clock() >= deadline:
                return False
            await asyncio.sleep(_POLL)
        return True

    def _finished(self, may_land_within: float) -> None:
        self._in_flight -= 1
        if may_land_within:
            self._uncertain_until = max(self._uncertain_until, asyncio.get_running_loop().time() + may_land_within)


class Permit:
    """Permission for one attempt at a write, on which the server may spend `timeout` seconds.

    `obstacle` returns the reason why the request must not be sent now, or "". It must not raise.
    """

    __slots__ = ("_finished", "_window", "obstacle", "timeout", "used")

    def __init__(
        self,
        window: Callable[[], float],
        timeout: float,
        finished: Callable[[float], None],
        obstacle: Callable[[], str] | None = None,
    ) -> None:
        self.obstacle = obstacle or _no_obstacle
        self._window = window
        self._finished = finished
        self.timeout = timeout
        self.used = False
        """Whether any part of the request was written; set by the connection."""

    @property
    def expired(self) -> bool:
        """Whether the request, if sent now, could outlast the lease."""
        return not 0 < self.timeout <= self._window()

    def use(self) -> None:
        """Mark the request as written. Raises BindAbortedError or PermitExpiredError if it must not be."""
        if reason := self.obstacle():
            raise BindAbortedError(reason)
        if self.expired:
            raise PermitExpiredError
        self.used = True

    def with_timeout(self, path: str) -> str:
        """Return `path` with the server-side timeout, which is never 0: that selects the server's default."""
        return f"{path}{'&' if '?' in path else '?'}timeout={int(self.timeout * 1000) or 1}ms"

    def finish(self, status: int | None) -> None:
        """Record the end of the attempt: the status of its response, or None if there was none."""
        uncertain = self.used and (status is None or status >= _SERVER_ERROR)
        self._finished(self.timeout if uncertain else 0.0)
