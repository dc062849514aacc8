"""An HTTP/1.1 connection that streams the response body of a watch."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Final, cast

from scheduler.client.errors import ConnectError, TransportError
from scheduler.client.transport.http1 import MalformedResponseError, ResponseReader

if TYPE_CHECKING:
    from scheduler.client.transport.http1 import HttpResponse

__all__ = ["WatchConnection"]

_BUFFER: Final = 2**16
_MAX_BUFFERED: Final = 2**22
"""The number of buffered bytes above which reading is paused."""
_MIN_ERROR_STATUS: Final = 300


class WatchConnection(asyncio.BufferedProtocol):
    """A connection that streams one response at a time. `status` is 0 until the response starts.

    Reading raises TimeoutError `total` seconds after the request, or after `idle` seconds without data.
    """

    def __init__(self) -> None:
        self._reader = ResponseReader()
        self._buffer = memoryview(bytearray(_BUFFER))
        self._transport: asyncio.Transport | None = None
        self._pieces: list[bytes] = []
        self._buffered = 0
        self._paused = False
        self._rejection: HttpResponse | None = None
        self.status = 0
        self.generation = 0
        """The dialer's certificate generation when the connection was opened."""
        self._ended = False
        self._error: Exception | None = None
        self._waiter: asyncio.Future[None] | None = None
        self._timers: list[asyncio.TimerHandle] = []
        self._received_at = 0.0

    @property
    def transport(self) -> asyncio.Transport | None:
        """The transport, or None if the connection has ended."""
        return self._transport

    def is_quiet_since(self, when: float) -> bool:
        """Return whether nothing has arrived since this time of the event loop's clock."""
        return self._received_at < when

    def recycle(self) -> bool:
        """Prepare for another request if the response was read to its end. Return whether that is possible."""
        if not (self._ended and self._reader.reusable) or self._pieces or self._error is not None:
            return False
        for timer in self._timers:
            timer.cancel()
        return self._transport is not None

    async def open(self, request: bytes, *, total: float, idle: float) -> HttpResponse | None:
        """Send the request. Return None once a successful response starts, else the complete error response.

        Raises ConnectError, TransportError or TimeoutError.
        """
        if self._transport is None:
            raise ConnectError("the connection was lost as soon as it was made")
        loop = asyncio.get_running_loop()
        self.status, self._ended = 0, False
        self._received_at = loop.time()
        self._timers = [loop.call_later(total, self._fail, TimeoutError()), loop.call_later(idle, self._check, idle)]
        self._transport.write(request)
        while not self.status:
            await self._wait_for_data()
        return self._rejection

    async def read(self) -> bytes:
        """Wait for body bytes and return all that are buffered, or b"" at the end. Raises the errors of `open`."""
        while not self._pieces and not self._ended:
            await self._wait_for_data()
        data = b"".join(self._pieces)
        self._pieces.clear()
        self._buffered = 0
        if self._paused and self._transport is not None:
            self._paused = False
            self._transport.resume_reading()
        return data

    def close(self) -> None:
        """Abort the connection."""
        for timer in self._timers:
            timer.cancel()
        if self._transport is not None:
            self._transport.abort()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)  # uvloop's transports do not subclass it

    def get_buffer(self, sizehint: int) -> memoryview:  # noqa: ARG002 (the buffer has a fixed size)
        return self._buffer

    def buffer_updated(self, nbytes: int) -> None:
        self._received_at = asyncio.get_running_loop().time()
        if self._ended:
            self.close()
            return
        try:
            self._on_data(self._reader.feed(bytes(self._buffer[:nbytes])))
        except MalformedResponseError as exc:
            self._fail(TransportError(str(exc)))

    def connection_lost(self, problem: Exception | None) -> None:
        self._transport = None
        if self._ended or self._error is not None:
            return
        response = self._reader.end() if problem is None else None
        if response is not None:
            self._on_data(response)
        else:
            self._fail(TransportError(f"the connection was lost: {problem or 'the server has closed it'}"))

    def _on_data(self, response: HttpResponse | None) -> None:
        if response is not None:
            self.status = response.status
            self._ended = True
            if response.status >= _MIN_ERROR_STATUS:
                self._rejection = response
            elif response.body:
                self._pieces.append(response.body)
        elif 0 < self._reader.status < _MIN_ERROR_STATUS:
            self.status = self._reader.status
            piece = self._reader.take()
            if piece:
                self._pieces.append(piece)
                self._buffered += len(piece)
        self._wake()
        if self._buffered > _MAX_BUFFERED and not self._paused and self._transport is not None:
            self._paused = True
            self._transport.pause_reading()

    async def _wait_for_data(self) -> None:
        if self._error is not None:
            raise self._error
        self._waiter = asyncio.get_running_loop().create_future()
        try:
            await self._waiter
        finally:
            self._waiter = None

    def _wake(self) -> None:
        if self._waiter is not None and not self._waiter.done():
            self._waiter.set_result(None)

    def _fail(self, error: Exception) -> None:
        if self._error is None:
            self._error = error
        self._wake()

    def _check(self, idle: float) -> None:
        """Fail the watch after `idle` seconds without data, unless reading is paused."""
        loop = asyncio.get_running_loop()
        silent = 0.0 if self._paused else loop.time() - self._received_at
        if silent >= idle:
            self._fail(TimeoutError())
            return
        self._timers[1] = loop.call_later(idle - silent, self._check, idle)
