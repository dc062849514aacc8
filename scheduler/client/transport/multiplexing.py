"""Multiplexes the requests to one server over as few HTTP/2 connections as possible."""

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
#: kube-apiserver allows 100 streams per connection, so these carry every write that has a slot, and the lists.
_MAX_CONNECTIONS: Final = 4
#: Seconds to open a further connection, and between failed tries. Requests can use the full ones instead.
_ADD_TIMEOUT: Final = 1.0
_ADD_INTERVAL: Final = 10.0


class Multiplexer:
    """Sends requests over one connection, and replaces it when it becomes unusable.

    If all its streams are in use, another one is opened, so that requests that hang do not block the others. `connect`
    opens a connection within the given seconds, or raises ConnectError. A connection that has received nothing for
    `longest_idle` seconds is replaced.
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
        self._connections: list[Http2Connection] = []
        self._may_add_at = 0.0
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
            connection = self._with_free_stream(clock()) or await self._find_connection(deadline)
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
        connection = self._with_free_stream(asyncio.get_running_loop().time())
        if connection is None:
            return False
        before, after = self._cached_fields(method, headers)
        return connection.begin(before + path_field(path) + after, body, within, heard, permit)

    def retire(self) -> None:
        """Send further requests over new connections. Those in flight finish on the old ones."""
        for connection in self._connections:
            connection.retire()

    def close(self) -> None:
        """Close the connections."""
        for connection in self._connections:
            connection.close()

    def _with_free_stream(self, now: float) -> Http2Connection | None:
        for connection in self._connections:
            if not connection.full and self._is_current(connection, now):
                return connection
        return None

    def _is_current(self, connection: Http2Connection, now: float) -> bool:
        return connection.usable and connection.idle(now) <= self._longest_idle

    async def _find_connection(self, deadline: float) -> Http2Connection | None:
        """Return a connection for a request, if possible with a free stream. Return None if HTTP/2 is declined."""
        async with acquired_by(self._connecting, deadline):
            if self._declined:
                return None
            now = asyncio.get_running_loop().time()
            if (connection := self._with_free_stream(now)) is not None:
                return connection  # another request has connected meanwhile
            for old in [one for one in self._connections if not self._is_current(one, now)]:
                self._connections.remove(old)
                if old.idle(now):  # otherwise it has requests in flight, and closes after the last one
                    old.close()
            if not self._connections:
                return await self._add_connection(deadline - now)
            if len(self._connections) < _MAX_CONNECTIONS and now >= self._may_add_at:
                try:
                    return await self._add_connection(min(deadline - now, _ADD_TIMEOUT))
                except ConnectError:
                    self._may_add_at = now + _ADD_INTERVAL
            return self._connections[-1]

    async def _add_connection(self, within: float) -> Http2Connection | None:
        connection = await self._connect(within)
        if not connection.agreed:
            connection.close()
            self._declined = True
            return None
        self._connections.append(connection)
        return connection

    def _cached_fields(self, method: str, headers: Mapping[str, str]) -> tuple[bytes, bytes]:
        key = (method, tuple(headers.items()))
        cached = self._fields.get(key)
        if cached is None:
            if len(self._fields) >= _MAX_CACHED_FIELDS:  # each credential rotation adds entries
                self._fields.clear()
            cached = self._fields[key] = request_fields(method, self._authority, {**self._headers, **headers})
        return cached
