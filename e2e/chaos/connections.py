"""The proxy's server side: HTTP/1.1 and HTTP/2 connections that can be cut, silenced or sent a GOAWAY."""

from __future__ import annotations

import asyncio
import itertools
import json
from abc import ABC, abstractmethod
from dataclasses import dataclass
from typing import TYPE_CHECKING

import h11
from h2 import events
from h2.config import H2Configuration
from h2.connection import H2Connection
from hyperframe.frame import GoAwayFrame

if TYPE_CHECKING:
    from collections.abc import AsyncIterator, Iterator

_GOAWAY_GRACE = 2.0
_numbers = itertools.count(1)


@dataclass
class Request:
    """A complete request. Header names are in lower case; `stream` is 0 in HTTP/1.1."""

    connection: Connection
    method: str
    target: str
    headers: dict[str, str]
    stream: int = 0
    body: bytes = b""

    @property
    def path(self) -> str:
        """The target without its query."""
        return self.target.partition("?")[0]

    @property
    def is_watch(self) -> bool:
        """Whether the request starts a watch."""
        return "watch=" in self.target

    @property
    def is_bind(self) -> bool:
        """Whether the request binds a pod."""
        return self.path.endswith("/binding")

    @property
    def is_lease(self) -> bool:
        """Whether the request belongs to leader election."""
        return "/leases" in self.path

    @property
    def is_write(self) -> bool:
        """Whether only the leader may send the request. Token and access reviews store nothing."""
        return self.method != "GET" and not self.is_lease and not self.path.endswith("reviews")

    def respond(self, status: int, body: bytes, headers: dict[str, str]) -> None:
        """Send a complete response."""
        self.connection.send_head(self.stream, status, {**headers, "content-length": str(len(body))})
        self.connection.send_body(self.stream, body, end=True)

    def reject(self, status: int) -> None:
        """Respond with an error. A 429 asks for a retry after one second."""
        body = {"kind": "Status", "apiVersion": "v1", "status": "Failure", "message": "injected fault", "code": status}
        extra = {307: {"location": self.target}, 429: {"retry-after": "1"}}.get(status, {})
        self.respond(status, json.dumps(body).encode(), {"content-type": "application/json", **extra})


class Connection(ABC):
    """A connection from a replica. While `silent` is set it acknowledges TCP segments but sends nothing."""

    protocol: str

    def __init__(self, process: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.process = process
        self.number = next(_numbers)
        self.silent = False
        self._closed = False
        self._reader = reader
        self._writer = writer

    async def requests(self) -> AsyncIterator[Request]:
        """Yield requests until the connection closes."""
        while data := await self._reader.read(1 << 16):
            for request in self._parse(data):
                yield request

    def accepts(self, stream: int) -> bool:
        """Return whether a request on the stream may be processed."""
        return not self.silent

    def cut(self) -> None:
        """Close the connection without a TLS shutdown."""
        self._closed = True
        self._writer.transport.abort()

    @abstractmethod
    def send_head(self, stream: int, status: int, headers: dict[str, str]) -> None:
        """Start a response."""

    @abstractmethod
    def send_body(self, stream: int, data: bytes, *, end: bool = False) -> None:
        """Send part of a response body."""

    @abstractmethod
    def _parse(self, data: bytes) -> Iterator[Request]:
        """Yield the requests that the data completes."""

    def _write(self, data: bytes) -> None:
        if not self.silent and not self._closed:
            self._writer.write(data)


class Http1(Connection):
    """An HTTP/1.1 connection without pipelining."""

    protocol = "HTTP/1.1"

    def __init__(self, process: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        super().__init__(process, reader, writer)
        self._codec = h11.Connection(h11.SERVER)

    def send_head(self, stream: int, status: int, headers: dict[str, str]) -> None:
        self._write(self._codec.send(h11.Response(status_code=status, headers=list(headers.items()))))

    def send_body(self, stream: int, data: bytes, *, end: bool = False) -> None:
        if data:
            self._write(self._codec.send(h11.Data(data)))
        if end:
            self._write(self._codec.send(h11.EndOfMessage()))
            if self._codec.our_state is h11.DONE:
                self._codec.start_next_cycle()

    def _parse(self, data: bytes) -> Iterator[Request]:
        self._codec.receive_data(data)
        while (event := self._codec.next_event()) not in (h11.NEED_DATA, h11.PAUSED):
            if isinstance(event, h11.Request):
                headers = {name.decode(): value.decode() for name, value in event.headers}
                self._request = Request(self, event.method.decode(), event.target.decode(), headers)
            elif isinstance(event, h11.Data):
                self._request.body += event.data
            else:
                yield self._request


class Http2(Connection):
    """An HTTP/2 connection. A protocol error by the client raises an exception, which fails the run."""

    protocol = "HTTP/2"

    def __init__(self, process: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        super().__init__(process, reader, writer)
        self._codec = H2Connection(H2Configuration(client_side=False, header_encoding="ascii"))
        self._open: dict[int, Request] = {}
        self._unsent: dict[int, tuple[bytes, bool]] = {}
        self._last_stream = 1 << 31
        self._codec.initiate_connection()
        self._flush()

    def accepts(self, stream: int) -> bool:
        return stream <= self._last_stream and super().accepts(stream)

    def go_away(self, stream: int) -> None:
        """Announce that this stream and all later ones will not be processed, and close after a grace period."""
        self._last_stream = max(0, stream - 2)
        # H2Connection.close_connection would also forbid responses on earlier streams.
        self._write(GoAwayFrame(last_stream_id=self._last_stream).serialize())
        asyncio.get_running_loop().call_later(_GOAWAY_GRACE, self.cut)

    def send_head(self, stream: int, status: int, headers: dict[str, str]) -> None:
        if stream in self._open:
            self._codec.send_headers(stream, [(":status", str(status)), *headers.items()])
            self._flush()

    def send_body(self, stream: int, data: bytes, *, end: bool = False) -> None:
        earlier, _ = self._unsent.get(stream, (b"", False))
        self._unsent[stream] = (earlier + data, end)
        self._flush()

    def _parse(self, data: bytes) -> Iterator[Request]:
        for event in self._codec.receive_data(data):
            if isinstance(event, events.RequestReceived):
                headers = dict(event.headers)
                request = Request(self, headers[":method"], headers[":path"], headers, event.stream_id)
                self._open[event.stream_id] = request
            elif isinstance(event, events.DataReceived):
                self._open[event.stream_id].body += event.data
                self._codec.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
            elif isinstance(event, events.StreamEnded):
                yield self._open[event.stream_id]
            elif isinstance(event, events.StreamReset):
                self._open.pop(event.stream_id, None)
            elif isinstance(event, events.ConnectionTerminated):
                self._open.clear()
        self._flush()

    def _flush(self) -> None:
        """Send as much of each response body as flow control allows."""
        codec = self._codec
        unsent, self._unsent = self._unsent, {}
        for stream in unsent.keys() & self._open.keys():
            data, end = unsent[stream]
            while data and (size := min(codec.local_flow_control_window(stream), codec.max_outbound_frame_size)):
                codec.send_data(stream, data[:size])
                data = data[size:]
            if data:
                self._unsent[stream] = (data, end)
            elif end:
                codec.end_stream(stream)
                del self._open[stream]
        self._write(codec.data_to_send())
