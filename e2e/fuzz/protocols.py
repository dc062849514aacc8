"""Fuzz targets for the HTTP/1.1, HTTP/2 and HPACK parsers. A target raises if its input shows a defect."""

from __future__ import annotations

import asyncio
from contextlib import suppress
from types import SimpleNamespace
from typing import TYPE_CHECKING, Final

import h11
import hpack

from scheduler.client.transport import frames
from scheduler.client.transport.frames import frame
from scheduler.client.transport.hpack import HeaderError, read_head
from scheduler.client.transport.http1 import HttpResponse, MalformedResponseError, ResponseReader, unpacked
from scheduler.client.transport.http2 import Http2Connection

if TYPE_CHECKING:
    from collections.abc import Callable

_LARGEST_READ: Final = 2**16


def http1(data: bytes) -> None:
    """Check that a response is parsed the same in any pieces, and as h11 does if both accept it."""
    response = parse_http1(data, _LARGEST_READ)
    assert parse_http1(data, _small_read(data)) == response
    if response is not None:
        assert _parse_with_h11(data) in (None, (response.status, response.body))
        with suppress(MalformedResponseError):
            unpacked(response)


def http2(data: bytes) -> None:
    """Check that each request ends exactly once, with the same result for any pieces."""
    responses = asyncio.run(_parse_http2(data, _LARGEST_READ))
    assert [len(results) for results in responses] == [1, 1, 1]
    assert asyncio.run(_parse_http2(data, _small_read(data))) == responses


def header_block(data: bytes) -> None:
    """Check that a header block is rejected or has a valid status, the one that the hpack library finds."""
    try:
        status, _ = read_head(data)
    except HeaderError:
        return
    assert 100 <= status <= 999
    with suppress(hpack.HPACKError):
        fields = hpack.Decoder().decode(data, raw=True)
        assert next(value for name, value in fields if name == b":status") == b"%d" % status


def parse_http1(data: bytes, size: int) -> HttpResponse | None:
    """Return the first response in `data`, read `size` bytes at a time; None if it is malformed or incomplete."""
    reader = ResponseReader()
    try:
        for at in range(0, len(data), size):
            if response := reader.feed(data[at : at + size]):
                return response
    except MalformedResponseError:
        return None
    return reader.end()


class MemoryTransport(asyncio.Transport):
    """Connects an Http2Connection to memory: `written` collects its output, and `deliver` supplies its input."""

    def __init__(self, connection: Http2Connection) -> None:
        super().__init__({"ssl_object": SimpleNamespace(selected_alpn_protocol=lambda: "h2")})
        self._connection = connection
        self._closed = False
        self.written = b""
        connection.connection_made(self)

    def deliver(self, data: bytes, size: int) -> None:
        """Pass `data` to the connection, `size` bytes at a time, until it closes."""
        for at in range(0, len(data), size):
            if not self._closed:
                piece = data[at : at + size]
                self._connection.get_buffer(-1)[: len(piece)] = piece
                self._connection.buffer_updated(len(piece))

    def write(self, data: bytes | bytearray | memoryview) -> None:
        self.written += data

    def is_closing(self) -> bool:
        return self._closed

    def abort(self) -> None:
        if not self._closed:
            self._closed = True
            asyncio.get_running_loop().call_soon(self._connection.connection_lost, None)


def _small_read(data: bytes) -> int:
    return 1 + len(data) % 7 + len(data) // 256


def _parse_with_h11(data: bytes) -> tuple[int, bytes] | None:
    client = h11.Connection(h11.CLIENT)
    client.send(h11.Request(method="GET", target="/", headers=[("Host", "h")]))
    client.receive_data(data)
    client.receive_data(b"")
    status, body = 0, b""
    try:
        while not isinstance(event := client.next_event(), h11.EndOfMessage):
            if isinstance(event, h11.Response):
                status = event.status_code
            elif isinstance(event, h11.Data):
                body += event.data
    except h11.RemoteProtocolError:
        return None
    return status, body


async def _parse_http2(data: bytes, size: int) -> list[list[HttpResponse | None]]:
    """Return the results of three requests, the last one blocked by flow control, when the server sends `data`."""
    connection = Http2Connection()
    transport = MemoryTransport(connection)
    responses: list[list[HttpResponse | None]] = [[], [], []]
    for results, body in zip(responses, (None, b"{}", bytes(70_000)), strict=True):
        connection.begin(b"\x82", body, 60.0, results.append)
    await asyncio.sleep(0)
    transport.deliver(data, size)
    connection.begin(b"\x82", b"{}", 60.0, lambda _: None)  # uses whatever settings the server has sent
    connection.close()
    await asyncio.sleep(0)
    return responses


TARGETS: Final[dict[str, Callable[[bytes], None]]] = {"http1": http1, "http2": http2, "hpack": header_block}
SEEDS: Final[dict[str, list[bytes]]] = {
    "http1": [
        b"HTTP/1.1 429 Too Many Requests\r\nRetry-After: 1\r\nContent-Length: 2\r\n\r\n{}",
        b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2;a=b\r\nok\r\n1\r\n!\r\n0\r\nA: b\r\n\r\n",
        b"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.0 200 OK\r\nContent-Encoding: gzip\r\n\r\n\x1f\x8b",
    ],
    "http2": [
        frame(frames.SETTINGS, 0, 0, bytes.fromhex("000300000064 000400100000 000500004000"))
        + frames.window_update(0, 9000)
        + frames.request_frames(1, b"\x88", b"ok"),
        frames.header_frames(3, b"\x08\x03429\x0f\x26\x017", 4, ends_stream=True)
        + frame(frames.PING, 0, 0, bytes(8))
        + frame(frames.RST_STREAM, 0, 1, bytes.fromhex("00000007"))
        + frame(frames.GOAWAY, 0, 0, bytes.fromhex("00000003 00000000")),
    ],
    "hpack": [b"\x88", b"\x20\x48\x82\x64\x02", b"\x08\x03429\x0f\x26\x017", b"\x00\x07:status\x03201\x10\x01a\x01b"],
}
