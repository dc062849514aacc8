"""Multiplexes all requests to one server over a single HTTP/2 connection."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Final

from scheduler.client.errors import ConnectError, TransportError
from scheduler.client.slots import acquired_by
from scheduler.client.transport.hpack import path_field, request_fields
from scheduler.client.transport.streams import StaleError, UnprocessedError

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Mapping

    from scheduler.client.fencing import Permit
    from scheduler.client.transport.http1 import HttpResponse
    from scheduler.client.transport.http2 import Http2Connection

__all__ = ["Multiplexer"]

#: An unprocessed request is sent again until its deadline: at once for this many attempts, then after a pause.
_IMMEDIATE_ATTEMPTS: Final = 5
_PAUSE: Final = 0.1
_MAX_CACHED_FIELDS: Final = 64


class Multiplexer:
    """Sends requests over one connection, and replaces it when it becomes unusable.

    `connect` opens a connection within the given seconds, or raises ConnectError. A connection that has received
    nothing for `longest_idle` seconds is replaced.
    """

    def __init__(
        self,
        connect: Callable[[float], Awaitable[Http2Connection]],
        *,
        authority: str,
        headers: Mapping[str, str],
        repeatable: frozenset[str],
        longest_idle: float,
    ) -> None:
        self._connect = connect
        self._authority = authority
        self._headers = dict(headers)
        self._repeatable = repeatable
        self._longest_idle = longest_idle
        self._connection: Http2Connection | None = None
        self._connecting = asyncio.Lock()
        self._declined = False
        self._fields: dict[tuple[str, tuple[tuple[str, str], ...]], tuple[bytes, bytes]] = {}

    async def send(
        self,
        method: str,
        path: str,
        *,
        headers: Mapping[str, str],
        body: bytes | None,
        within: float,
        otherwise: Callable[[], Awaitable[HttpResponse]],
        permit: Permit | None = None,
    ) -> HttpResponse:
        """Send a request and return its response. If the server does not support HTTP/2, call `otherwise` instead.

        Raises ConnectError or PermitExpiredError if the request was not processed, else TransportError or TimeoutError.
        """
        before, after = self._cached_fields(method, headers)
        block = before + path_field(path) + after
        clock = asyncio.get_running_loop().time
        deadline = clock() + within
        attempts = 0
        while True:
            connection = self._connection
            now = clock()
            if connection is None or not connection.usable or connection.idle(now) > self._longest_idle:
                connection = await self._reconnect(deadline)
                if connection is None:
                    return await otherwise()
            try:
                return await connection.exchange(block, body, deadline - clock(), permit)
            except UnprocessedError as exc:
                attempts += 1
                pause = 0.0 if attempts < _IMMEDIATE_ATTEMPTS else _PAUSE
                await asyncio.sleep(min(pause, deadline - clock()))
                if clock() >= deadline:
                    raise ConnectError(f"the server did not accept the request in time: {exc}") from exc
            except StaleError:
                if method not in self._repeatable:
                    raise TransportError("the server has closed the connection") from None

    def begin(
        self,
        method: str,
        path: str,
        *,
        headers: Mapping[str, str],
        body: bytes | None,
        within: float,
        heard: Callable[[HttpResponse | None], None],
        permit: Permit | None = None,
    ) -> bool:
        """Send a request without waiting. Return False if it cannot be sent immediately.

        `heard` is called with the response, or with None if the outcome is unknown.
        """
        connection = self._connection
        if connection is None or connection.idle(asyncio.get_running_loop().time()) > self._longest_idle:
            return False
        before, after = self._cached_fields(method, headers)
        return connection.begin(before + path_field(path) + after, body, within, heard, permit)

    def retire(self) -> None:
        """Send further requests over a new connection. Those in flight finish on the old one."""
        if self._connection is not None:
            self._connection.retire()

    def close(self) -> None:
        """Close the connection."""
        if self._connection is not None:
            self._connection.close()

    async def _reconnect(self, deadline: float) -> Http2Connection | None:
        async with acquired_by(self._connecting, deadline):
            if self._declined:
                return None
            now = asyncio.get_running_loop().time()
            old = self._connection
            if old is not None:
                if old.usable and old.idle(now) <= self._longest_idle:
                    return old  # another request has already reconnected
                if old.idle(now):  # otherwise it has requests in flight, and closes after the last one
                    old.close()
            connection = await self._connect(deadline - now)
            if not connection.agreed:
                connection.close()
                self._declined = True
                return None
            self._connection = connection
            return connection

    def _cached_fields(self, method: str, headers: Mapping[str, str]) -> tuple[bytes, bytes]:
        key = (method, tuple(headers.items()))
        cached = self._fields.get(key)
        if cached is None:
            if len(self._fields) >= _MAX_CACHED_FIELDS:  # each credential rotation adds entries
                self._fields.clear()
            cached = self._fields[key] = request_fields(method, self._authority, {**self._headers, **headers})
        return cached
