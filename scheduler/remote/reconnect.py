"""Keeps a connection to the leader across failovers, by reconnecting and repeating the request."""

from __future__ import annotations

import asyncio
from contextlib import AsyncExitStack
from typing import TYPE_CHECKING, Final

from scheduler.remote.leader import ReachError

if TYPE_CHECKING:
    from collections.abc import Callable
    from contextlib import AbstractAsyncContextManager

    from scheduler.client.transport.http1 import HttpResponse
    from scheduler.remote.leader import Requests

FAILOVER_TIMEOUT: Final = 25.0
"""Seconds to wait for a leader. With the default Lease timing, a standby replaces a crashed leader within 24 s."""

_RETRY_PERIOD: Final = 0.5
_NOTIFY_AFTER: Final = 2.0


class Reconnecting:
    """A client that connects on demand and reconnects after a failure.

    `way` returns a context manager that opens one connection. After a transient error, a request is repeated for
    `timeout` seconds, and `on_wait` is called once if that takes a while.

    Each scheduler process numbers its own decisions. A caller that passes a number from one response to the next
    request must set `same_leader`: requests are then repeated only until the first response.
    """

    def __init__(
        self,
        way: Callable[[], AbstractAsyncContextManager[Requests]],
        *,
        timeout: float = FAILOVER_TIMEOUT,
        on_wait: Callable[[], None] = lambda: None,
        same_leader: bool = False,
    ) -> None:
        self._way = way
        self._timeout = timeout
        self._on_wait = on_wait
        self._same_leader = same_leader
        self._responded = False
        self._lock = asyncio.Lock()
        self._stack = AsyncExitStack()
        self._requests: Requests | None = None

    async def get(self, path: str, *, known: str = "") -> HttpResponse:
        """Send a GET request and return the response. Raises ReachError."""
        reused = self._requests is not None
        try:
            return await self._get_once(path, known)
        except ReachError as exc:
            if self._same_leader and self._responded:
                raise ReachError(f"{exc}\nthe leader may have changed: run the command again") from exc
            if not (exc.transient or reused):  # an old connection can fail even if a new one would work
                raise
        return await self._retry(path, known)

    async def close(self) -> None:
        """Close the connection."""
        await self._close(self._requests)

    async def _retry(self, path: str, known: str) -> HttpResponse:
        clock = asyncio.get_running_loop().time
        start, notified = clock(), False
        while True:
            try:
                return await self._get_once(path, known)
            except ReachError as exc:
                if not exc.transient:
                    raise
                if clock() - start >= self._timeout:
                    message = (
                        f"no leader responded within {self._timeout:g} s; a failover may be in progress. Cause: {exc}"
                    )
                    raise type(exc)(message, transient=True) from exc
            if not notified and clock() - start >= _NOTIFY_AFTER:
                notified = True
                self._on_wait()
            await asyncio.sleep(_RETRY_PERIOD)

    async def _get_once(self, path: str, known: str) -> HttpResponse:
        requests = await self._open()
        try:
            response = await requests.get(path, known=known)
        except ReachError:
            await self._close(requests)
            raise
        self._responded = True
        return response

    async def _open(self) -> Requests:
        async with self._lock:
            if self._requests is None:
                self._requests = await self._stack.enter_async_context(self._way())
            return self._requests

    async def _close(self, requests: Requests | None) -> None:
        """Close the connection of `requests`, unless it has already been replaced."""
        async with self._lock:
            if requests is not None and requests is self._requests:
                self._requests = None
                await self._stack.aclose()
