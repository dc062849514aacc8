"""The connection pool for the API server.

Requests share HTTP/2 connections if the server supports that, and use persistent HTTP/1.1 connections otherwise. Each
watch has its own connection. The pool implements only what the API server needs, at a fraction of a general HTTP
client's CPU cost.
"""

from __future__ import annotations

import asyncio
import math
import socket
import struct
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Final, TypeVar, cast
from weakref import WeakSet

from yarl import URL

from scheduler.client.auth import Connection
from scheduler.client.errors import ConnectError, TransportError
from scheduler.client.slots import acquired_by
from scheduler.client.transport.dialer import Dialer
from scheduler.client.transport.http1 import MalformedResponseError, ResponseReader
from scheduler.client.transport.http2 import Http2Connection
from scheduler.client.transport.multiplexing import Multiplexer
from scheduler.client.transport.watch import WatchConnection

if TYPE_CHECKING:
    import ssl
    from collections.abc import Awaitable, Callable, Mapping

    from scheduler.client.fencing import Permit
    from scheduler.client.transport.http1 import HttpResponse

__all__ = ["ConnectionPool"]

#: Seconds without data after which an idle connection is not reused. Pings keep an HTTP/2 connection below this.
_IDLE_TIMEOUT: Final = 10.0
#: HTTP/1.1 has no ping: a reused connection counts as dead if no byte of the response arrives in this many seconds.
_FIRST_BYTE_TIMEOUT: Final = 20.0
_NO_LINGER: Final = struct.pack("ii", 1, 0)
#: Seconds for which a completed watch's connection is kept. It is known to work only just after its response.
_SPARE_WATCH: Final = 0.5
_BUFFER: Final = 2**14
_IDEMPOTENT: Final = frozenset({"GET", "PUT", "DELETE"})

P = TypeVar("P", bound="_Connection | Http2Connection")


class _StaleError(Exception):
    """A reused connection turned out to be closed or dead."""


class _Connection(asyncio.BufferedProtocol):
    """An HTTP/1.1 connection for one request at a time.

    It provides its own read buffer, which avoids a large allocation for each small response.
    """

    def __init__(self, pool: ConnectionPool) -> None:
        self._pool = pool
        self._reader = ResponseReader()
        self._buffer = memoryview(bytearray(_BUFFER))
        self.transport: asyncio.Transport | None = None
        self._response: asyncio.Future[HttpResponse] | None = None
        self._received = False
        self._used = False
        self.idle_since = 0.0
        self.retired = False
        self._write_began_at = math.inf

    @property
    def usable(self) -> bool:
        """Whether another request may be sent."""
        is_open = self.transport is not None and not self.transport.is_closing()
        return is_open and self._reader.reusable and not self.retired

    async def exchange(self, request: bytes, within: float, permit: Permit | None) -> HttpResponse:
        """Return a request's response. Raises _StaleError, TransportError, TimeoutError or the permit's errors."""
        if self.transport is None:
            raise ConnectError("the connection was lost as soon as it was made")
        loop = asyncio.get_running_loop()
        self._response = loop.create_future()
        self._received = False
        timers = [loop.call_later(within, self._fail, TimeoutError())]
        if self._used:
            timers.append(loop.call_later(_FIRST_BYTE_TIMEOUT, self._check_silence))
        try:
            if permit is not None:
                permit.use()
                self._write_began_at = loop.time()
            self.transport.write(request)
            return await self._response
        finally:
            for timer in timers:
                timer.cancel()
            self._response, self._write_began_at = None, math.inf
            self._used = True

    def cancel_writes(self, before: float) -> int:
        """Cancel a write that began by `before`, as `Http2Connection.cancel_writes` does."""
        if due := self._write_began_at <= before:
            self._fail(TransportError("the request was cancelled"))
        return int(due)

    def close(self) -> None:
        """Abort the connection."""
        if self.transport is not None:
            self.transport.abort()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast("asyncio.Transport", transport)  # uvloop's transports do not subclass it

    def get_buffer(self, sizehint: int) -> memoryview:  # noqa: ARG002 (the buffer has a fixed size)
        return self._buffer

    def buffer_updated(self, nbytes: int) -> None:
        self._received = True
        if self._response is None or self._response.done():
            self.close()  # unsolicited data
            return
        try:
            response = self._reader.feed(bytes(self._buffer[:nbytes]))
        except MalformedResponseError as exc:
            self._fail(TransportError(str(exc)))
            return
        if response is not None:
            self._response.set_result(response)

    def connection_lost(self, exc: Exception | None) -> None:
        self.transport = None
        self._pool.lost(self)
        if self._response is None or self._response.done():
            return
        response = self._reader.end() if exc is None else None
        if response is not None:
            self._response.set_result(response)
        elif self._used and not self._received:
            self._fail(_StaleError("the server has closed the connection"))
        else:
            self._fail(TransportError(f"the connection was lost: {exc or 'the server has closed it'}"))

    def _check_silence(self) -> None:
        if not self._received:
            self._fail(_StaleError("the server stopped responding"))

    def _fail(self, error: Exception) -> None:
        if self._response is not None and not self._response.done():
            self._response.set_exception(error)


class ConnectionPool:
    """Holds up to `limit` request connections to one server, and adds `headers` to each request.

    `multiplexed` is a TLS context that offers HTTP/2; if the server accepts, requests share connections. A
    `dialer` replaces the one built from the TLS arguments. Use the pool only on the event loop that created it.
    """

    def __init__(
        self,
        base_url: str,
        tls: ssl.SSLContext | None,
        *,
        headers: Mapping[str, str],
        server_hostname: str | None = None,
        limit: int = 128,
        multiplexed: ssl.SSLContext | None = None,
        dialer: Dialer | None = None,
    ) -> None:
        url = URL(base_url)
        self._dialer = dialer or Dialer(
            Connection(base_url, tls, server_hostname=server_hostname, multiplexed=multiplexed)
        )
        self._generation = self._dialer.generation
        self._prefix = self._dialer.origin + url.raw_path.rstrip("/")
        self._headers = {"Host": url.authority, **headers, **self._dialer.headers}
        self._opened: WeakSet[_Connection | Http2Connection | WatchConnection] = WeakSet()
        self._capacity = asyncio.Semaphore(limit)
        self._idle: list[_Connection] = []
        self._spare_watches: dict[WatchConnection, asyncio.TimerHandle] = {}
        self._all: set[_Connection] = set()
        self._multiplexer: Multiplexer | None = None
        if multiplexed is not None and url.scheme == "https":
            self._multiplexer = Multiplexer(
                lambda within: self._connect(Http2Connection, within, http2=True),
                authority=url.authority,
                headers=headers,
                repeatable=_IDEMPOTENT,
                longest_idle=_IDLE_TIMEOUT,
            )

    def send(
        self,
        method: str,
        path: str,
        *,
        headers: Mapping[str, str],
        body: bytes | None,
        within: float,
        permit: Permit | None = None,
    ) -> Awaitable[HttpResponse]:
        """Send a request, and return an awaitable for its response, which must arrive `within` seconds.

        Raises ConnectError if the request was not sent, and TransportError or TimeoutError if its outcome is unknown.
        Raises PermitExpiredError or BindAbortedError if `permit` stops the request when it is about to be written.
        """
        self._retire_after_rotation()
        deadline = asyncio.get_running_loop().time() + within
        send_http1 = partial(self._send_http1, method, path, headers, body, deadline, permit)
        if self._multiplexer is None:
            return send_http1()
        full_path = self._prefix + path
        return self._multiplexer.send(
            method, full_path, headers=headers, body=body, within=within, otherwise=send_http1, permit=permit
        )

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
        """Send a request without waiting; see `Multiplexer.begin`. Always returns False with HTTP/1.1."""
        self._retire_after_rotation()
        multiplexer = self._multiplexer
        return multiplexer is not None and multiplexer.begin(
            method, self._prefix + path, headers=headers, body=body, within=within, heard=heard, permit=permit
        )

    async def _send_http1(
        self,
        method: str,
        path: str,
        headers: Mapping[str, str],
        body: bytes | None,
        deadline: float,
        permit: Permit | None,
    ) -> HttpResponse:
        """Send a request over an idle or new HTTP/1.1 connection."""
        self._multiplexer = None
        request = self._request(method, path, headers, body)
        loop = asyncio.get_running_loop()
        async with acquired_by(self._capacity, deadline):
            while True:
                connection = self._pop_idle(loop.time()) or await self._connect_http1(deadline - loop.time())
                try:
                    response = await connection.exchange(request, deadline - loop.time(), permit)
                except _StaleError as exc:
                    self._close_with_idle(connection)
                    if method in _IDEMPOTENT:
                        continue
                    raise TransportError(str(exc)) from None
                except TimeoutError:
                    self._close_with_idle(connection)
                    raise
                except BaseException:
                    connection.close()  # a late response must not be mistaken for the next request's
                    raise
                self._put_idle(connection, loop.time())
                return response

    async def watch(
        self, path: str, *, headers: Mapping[str, str], total: float, idle: float
    ) -> WatchConnection | HttpResponse:
        """Start a watch. Return its connection, which the caller closes or releases, or the error response.

        Raises ConnectError, TransportError or TimeoutError.
        """
        request = self._request("GET", path, headers, None)
        if self._spare_watches:
            connection, expiry = self._spare_watches.popitem()
            expiry.cancel()
            with suppress(TransportError):  # The server may have closed it just now.
                return await _open_watch(connection, request, total=total, idle=idle)
        connection = await self._dialer.open(WatchConnection)
        connection.generation = self._dialer.generation
        self._opened.add(connection)
        return await _open_watch(connection, request, total=total, idle=idle)

    def release(self, connection: WatchConnection) -> None:
        """Keep the connection of a completed watch for the next one, which saves a TLS handshake. Close any other."""

        def expire() -> None:
            del self._spare_watches[connection]
            connection.close()

        if connection.generation == self._dialer.generation and connection.recycle():
            self._spare_watches[connection] = asyncio.get_running_loop().call_later(_SPARE_WATCH, expire)
        else:
            connection.close()

    def transports(self, quiet: float = math.inf) -> list[asyncio.Transport]:
        """Return the open transports, except those of watches that have received nothing for `quiet` seconds."""
        since = asyncio.get_running_loop().time() - quiet
        found = (
            one.transport
            for one in self._opened
            if not (isinstance(one, WatchConnection) and one.is_quiet_since(since))
        )
        return [transport for transport in found if transport is not None and not transport.is_closing()]

    def cancel_writes(self, before: float) -> int:
        """Cancel the requests with a permit that were sent by `before`, in loop time, and return their number."""
        return sum(one.cancel_writes(before) for one in list(self._opened) if not isinstance(one, WatchConnection))

    async def close(self) -> None:
        """Close all connections."""
        for connection in list(self._opened):
            connection.close()
        self._idle.clear()
        await asyncio.sleep(0)  # let the transports finish closing, to avoid a ResourceWarning

    def lost(self, connection: _Connection) -> None:
        """Remove a closed connection from the pool."""
        self._all.discard(connection)
        if connection in self._idle:
            self._idle.remove(connection)

    def _retire_after_rotation(self) -> None:
        """Start no more requests on connections that were opened with certificates that have been replaced."""
        if self._generation != self._dialer.generation:
            self._generation = self._dialer.generation
            if self._multiplexer is not None:
                self._multiplexer.retire()
            for connection in self._all:
                connection.retired = True

    def _close_with_idle(self, dead: _Connection) -> None:
        """Close a dead connection and the idle ones, which probably took the same route."""
        dead.close()
        while self._idle:
            self._idle.pop().close()

    def _pop_idle(self, now: float) -> _Connection | None:
        """Pop the most recently used idle connection, which is the least likely to be closed, or return None."""
        while self._idle:
            connection = self._idle.pop()
            if connection.usable and now - connection.idle_since < _IDLE_TIMEOUT:
                return connection
            connection.close()
        return None

    def _put_idle(self, connection: _Connection, now: float) -> None:
        if connection.usable:
            connection.idle_since = now
            self._idle.append(connection)
        else:
            connection.close()

    def _request(self, method: str, path: str, headers: Mapping[str, str], body: bytes | None) -> bytes:
        length = f"Content-Length: {len(body)}\r\n" if body is not None else ""
        head = f"{method} {self._prefix}{path} HTTP/1.1\r\n{_lines({**self._headers, **headers})}{length}\r\n"
        return head.encode() + (body or b"")

    async def _connect_http1(self, within: float) -> _Connection:
        connection = await self._connect(lambda: _Connection(self), within)
        self._all.add(connection)
        return connection

    async def _connect(self, factory: Callable[[], P], within: float, *, http2: bool = False) -> P:
        connection = await self._dialer.open(factory, within, http2=http2)
        self._opened.add(connection)
        # By default the kernel keeps sending after a close or an exit, and would deliver writes when a partition heals.
        if connection.transport is not None and (sock := connection.transport.get_extra_info("socket")) is not None:
            with suppress(OSError):
                sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _NO_LINGER)
        return connection


async def _open_watch(
    connection: WatchConnection, request: bytes, *, total: float, idle: float
) -> WatchConnection | HttpResponse:
    try:
        rejection = await connection.open(request, total=total, idle=idle)
    except BaseException:
        connection.close()
        raise
    if rejection is not None:
        connection.close()
        return rejection
    return connection


def _lines(headers: Mapping[str, str]) -> str:
    """Format header lines. Raises ValueError for a value with a line break or another unprintable character."""
    text = ""
    for name, value in headers.items():
        if not value.isprintable():
            raise ValueError(f"the value of the header {name} contains invalid characters")
        text += f"{name}: {value}\r\n"
    return text
