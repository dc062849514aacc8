"""An HTTP/2 client connection (RFC 9113) for concurrent requests.

The requests of one event loop iteration share one write, and one read receives many responses. Under load this halves
the cost of a request, and it needs one handshake instead of dozens. Watches use separate connections.
"""

from __future__ import annotations

import asyncio
from collections import deque
from typing import TYPE_CHECKING, Final, cast

from scheduler.client.errors import TransportError
from scheduler.client.fencing import Permit, PermitExpiredError
from scheduler.client.transport.framereader import FrameReader
from scheduler.client.transport.frames import (
    ACK,
    DATA,
    END_STREAM,
    GOAWAY,
    HEADERS,
    LARGEST_FRAME,
    PING,
    PREFACE,
    REFUSED_STREAM,
    RST_STREAM,
    SETTINGS,
    WINDOW_UPDATE,
    FrameError,
    Window,
    frame,
    header_frames,
    request_frames,
    settings_in,
    unpadded,
    window_update,
)
from scheduler.client.transport.hpack import HeaderError, read_head
from scheduler.client.transport.http1 import HttpResponse
from scheduler.client.transport.keepalive import KeepAlive
from scheduler.client.transport.outbox import Outbox
from scheduler.client.transport.streams import Listener, StaleError, Stream, UnprocessedError

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

__all__ = ["Http2Connection"]

_BUFFER: Final = 2**16
_DEFAULT_MAX_STREAMS: Final = 100
"""The limit on concurrent streams until the server's SETTINGS frame sets one."""
_LAST_ID: Final = 2**30
_FINAL: Final = 200


class Http2Connection(asyncio.BufferedProtocol):
    """A client connection. `agreed` says whether the server negotiated HTTP/2.

    `exchange` may be called as soon as the connection is made, and as long as it is `usable`.
    """

    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        self.transport: asyncio.Transport | None = None
        self._buffer = memoryview(bytearray(_BUFFER))
        self._reader = FrameReader(self._on_frame)
        self._streams: dict[int, Stream] = {}
        self._next = 1
        self._out = Outbox(self._withdraw)
        self._max_streams = _DEFAULT_MAX_STREAMS
        self._frame_size = LARGEST_FRAME
        self._window = Window()
        self._blocked: deque[Stream] = deque()
        self._waiting: deque[asyncio.Future[None]] = deque()
        self._received = 0
        self._timer: asyncio.TimerHandle | None = None
        self._draining = False
        self._used = False
        self._alive = KeepAlive(ping=lambda: self._out.add(frame(PING, 0, 0, bytes(8))), dead=self._abort)
        self.agreed = False

    @property
    def usable(self) -> bool:
        """Whether another request may be sent."""
        return self.transport is not None and not self._draining and not self.transport.is_closing()

    @property
    def full(self) -> bool:
        """Whether the server's limit on concurrent streams is reached."""
        return len(self._streams) >= self._max_streams

    def idle(self, now: float) -> float:
        """Return the seconds since data was last received, or 0 while requests are in flight."""
        return 0.0 if self._streams else now - self._alive.received_at

    async def exchange(
        self, before: bytes, body: bytes | None, within: float, permit: Permit | None = None
    ) -> HttpResponse:
        """Send a request with the header block `before`, and return its response.

        Raises PermitExpiredError, BindAbortedError, UnprocessedError, StaleError, TransportError or TimeoutError.
        """
        deadline = self._loop.time() + within
        if self.full:
            await self._wait_for_stream(within)
        if not self.usable:
            raise UnprocessedError("the connection is being closed")
        if permit is not None and permit.expired:
            self._wake_waiters()
            raise PermitExpiredError
        response: asyncio.Future[HttpResponse] = self._loop.create_future()
        stream = self._begin(before, body, deadline, response, permit)
        try:
            return await response
        finally:
            if self._streams.pop(stream.number, None) is not None:  # the caller was cancelled
                self._out.reset(stream.number)
                self._wake_waiters()

    def begin(
        self,
        before: bytes,
        body: bytes | None,
        within: float,
        heard: Callable[[HttpResponse | None], None],
        permit: Permit | None = None,
    ) -> bool:
        """Send a request, or return False if no stream is free. `heard` gets the response, or None on failure."""
        if self.full or not self.usable:
            return False
        self._begin(before, body, self._loop.time() + within, Listener(heard), permit)
        return True

    def cancel_writes(self, before: float) -> int:
        """Cancel the writes that began by `before`, in loop time. Return their number; their outcome is unknown."""
        writes = [one for one in self._streams.values() if one.permit is not None and one.began_at <= before]
        for stream in writes:
            self._out.reset(stream.number)
            self._fail(stream, TransportError("the request was cancelled"))
        self._wake_waiters()
        return len(writes)

    def close(self) -> None:
        """Abort the connection."""
        if self.transport is not None:
            self.transport.abort()

    # sending

    async def _wait_for_stream(self, within: float) -> None:
        """Wait until another stream can be opened."""
        try:
            async with asyncio.timeout(within):
                while self.full and self.usable:
                    waiter = self._loop.create_future()
                    self._waiting.append(waiter)
                    await waiter
        except BaseException:
            self._wake_waiters()  # pass on a wake-up that this request may have consumed
            raise

    def _wake_waiters(self) -> None:
        """Wake one waiter per free stream. A draining connection wakes all, and closes after its last stream."""
        if self._draining and not self._streams:
            self.close()
        free = self._max_streams - len(self._streams)
        while self._waiting and (free > 0 or self._draining):
            waiter = self._waiting.popleft()
            if not waiter.done():
                waiter.set_result(None)
                free -= 1

    def _begin(
        self,
        block: bytes,
        body: bytes | None,
        deadline: float,
        response: asyncio.Future[HttpResponse] | Listener,
        permit: Permit | None,
    ) -> Stream:
        number = self._next
        self._next += 2
        self._draining = number >= _LAST_ID
        now = self._loop.time()
        stream = Stream(number, response, now, deadline, self._window.initial)
        stream.permit = permit
        self._streams[number] = stream
        if self._timer is None or deadline < self._timer.when():
            self._set_timer(deadline)
        size = self._frame_size
        if body and len(block) <= size and len(body) <= min(size, self._window.left, stream.window):
            self._window.left -= len(body)
            self._out.add(request_frames(number, block, body), stream)
            return stream
        self._out.add(header_frames(number, block, size, ends_stream=not body), stream)
        if body:
            stream.unsent = body
            self._pump(stream)
        return stream

    def _pump(self, stream: Stream) -> None:
        """Send as much of a body as the flow-control windows allow."""
        while stream.unsent:
            size = min(len(stream.unsent), self._frame_size, self._window.left, stream.window)
            if size <= 0:
                if self._window.left <= 0:
                    self._blocked.append(stream)
                return
            part, stream.unsent = stream.unsent[:size], stream.unsent[size:]
            self._window.left -= size
            stream.window -= size
            self._out.add(frame(DATA, 0 if stream.unsent else END_STREAM, stream.number, part), stream)

    def _withdraw(self, errors: Mapping[int, Exception], unsent: int) -> None:
        """Fail the requests that the outbox left out, and return their `unsent` bytes to the send window."""
        for number, error in errors.items():
            if (stream := self._streams.get(number)) is not None:
                self._fail(stream, error)
        self._on_window(0, unsent)
        self._wake_waiters()

    # connection lifecycle

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = self._out.transport = cast("asyncio.Transport", transport)  # uvloop's do not subclass it
        tls = transport.get_extra_info("ssl_object")
        self.agreed = tls is not None and tls.selected_alpn_protocol() == "h2"
        if self.agreed:
            self.transport.write(PREFACE)
            self._alive.start()

    def connection_lost(self, problem: Exception | None) -> None:
        self.transport = self._out.transport = None
        message = f"the connection was lost: {problem or 'the server has closed it'}"
        for stream in list(self._streams.values()):
            if stream.number > self._out.last_written:
                self._fail(stream, UnprocessedError(message))
            elif self._used and self._alive.received_at <= stream.began_at:
                self._fail(stream, StaleError())
            else:
                self._fail(stream, TransportError(message))
        self.retire()
        self._alive.stop()
        if self._timer is not None:
            self._timer.cancel()

    def retire(self) -> None:
        """Stop opening streams, and close the connection after the last one."""
        self._draining = True
        self._wake_waiters()

    def _abort(self, reason: str = "the server stopped responding") -> None:
        """Close a connection that is dead or garbled. The outcome of its requests is unknown."""
        self.retire()  # first, because a listener may begin another request
        for stream in list(self._streams.values()):
            self._fail(stream, TransportError(reason))
        self.close()

    def _fail(self, stream: Stream, error: Exception) -> None:
        self._streams.pop(stream.number, None)
        stream.fail(error)

    def _set_timer(self, when: float) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._timer = self._loop.call_at(when, self._expire)

    def _expire(self) -> None:
        """Fail the requests that timed out. Close the connection too, unless it is alive and has other requests."""
        self._timer = None
        now = self._loop.time()
        late = [stream for stream in self._streams.values() if stream.deadline <= now]
        silent = any(self._alive.received_at <= stream.began_at for stream in late)
        for stream in late:
            self._fail(stream, TimeoutError())
            self._out.reset(stream.number)
        if silent or (late and not self._streams):
            self._abort()
        elif late:
            self._wake_waiters()
        if self._streams:
            self._set_timer(min(stream.deadline for stream in self._streams.values()))

    # receiving

    def get_buffer(self, sizehint: int) -> memoryview:  # noqa: ARG002 (the buffer has a fixed size)
        return self._buffer

    def buffer_updated(self, nbytes: int) -> None:
        self._alive.received()
        try:
            self._reader.feed(bytes(self._buffer[:nbytes]))
        except (FrameError, HeaderError) as exc:
            self._abort(str(exc))

    def _on_frame(self, kind: int, flags: int, number: int, payload: bytes) -> None:
        if kind == DATA:
            self._on_data(flags, number, payload)
        elif kind == HEADERS:
            self._on_headers(flags, number, payload)
        elif kind == WINDOW_UPDATE:
            self._on_window(number, int.from_bytes(payload[:4], "big") & 0x7FFFFFFF)
        elif kind == RST_STREAM:
            self._on_reset(number, int.from_bytes(payload[:4], "big"))
        else:
            self._on_control(kind, flags, payload)

    def _on_headers(self, flags: int, number: int, block: bytes) -> None:
        stream = self._streams.get(number)
        if stream is None:
            return
        if not stream.status:  # else these are trailers
            status, after = read_head(block)
            if status >= _FINAL:  # ignore interim responses
                stream.status, stream.retry_after = status, after
        if flags & END_STREAM:
            self._finish(stream)

    def _on_data(self, flags: int, number: int, payload: bytes) -> None:
        self._received += len(payload)
        if self._received >= Window.CONNECTION // 2:
            self._out.add(window_update(0, self._received))
            self._received = 0
        stream = self._streams.get(number)
        if stream is None:
            return
        if payload:
            stream.received += len(payload)
            stream.pieces.append(unpadded(DATA, flags, payload))
        if flags & END_STREAM:
            self._finish(stream)
        elif stream.received >= Window.STREAM // 2:
            self._out.add(window_update(number, stream.received))
            stream.received = 0

    def _finish(self, stream: Stream) -> None:
        if not stream.status:
            raise FrameError("the response has no status")
        del self._streams[stream.number]
        self._used = True
        if stream.unsent:  # the server responded before the whole body was sent
            stream.unsent = b""
            self._out.reset(stream.number)
        if not stream.answer.done():
            pieces = stream.pieces
            body = pieces[0] if len(pieces) == 1 else b"".join(pieces)
            stream.answer.set_result(HttpResponse(stream.status, body, stream.retry_after))
        self._wake_waiters()

    def _on_window(self, number: int, more: int) -> None:
        if number:
            stream = self._streams.get(number)
            if stream is not None:
                stream.window += more
                self._pump(stream)
            return
        self._window.left += more
        blocked, self._blocked = self._blocked, deque()
        for stream in blocked:
            if stream.number in self._streams:
                self._pump(stream)

    def _on_reset(self, number: int, code: int) -> None:
        stream = self._streams.get(number)
        if stream is None:
            return
        if code == REFUSED_STREAM:
            self._fail(stream, UnprocessedError("the server has refused the stream"))
        else:
            self._fail(stream, TransportError(f"the server has reset the stream, code {code}"))
        self._wake_waiters()

    def _on_control(self, kind: int, flags: int, payload: bytes) -> None:
        if kind == SETTINGS and not flags & ACK:
            self._on_settings(settings_in(payload))
            self._out.add(frame(SETTINGS, ACK, 0, b""))
        elif kind == PING and not flags & ACK:
            self._out.add(frame(PING, ACK, 0, payload))
        elif kind == GOAWAY:
            last = int.from_bytes(payload[:4], "big") & 0x7FFFFFFF
            self._draining = True  # first, because a listener may begin another request
            for stream in [stream for number, stream in self._streams.items() if number > last]:
                self._fail(stream, UnprocessedError("the server has closed the connection"))
            self._wake_waiters()

    def _on_settings(self, settings: dict[int, int]) -> None:
        self._max_streams = settings.get(3, self._max_streams)
        self._frame_size = settings.get(5, self._frame_size)
        initial = settings.get(4)
        if initial is not None:
            difference = initial - self._window.initial
            self._window.initial = initial
            for stream in self._streams.values():
                stream.window += difference
                self._pump(stream)
        self._wake_waiters()
