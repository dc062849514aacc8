"""Reads HTTP/1.1 responses with httptools, and adds the size limits and EOF handling that it lacks.

It supports what an API server or a scheduler sends, which excludes upgrades and responses to HEAD. A compressed body
stays compressed until `unpacked` is called, because some callers only forward it.
"""

from __future__ import annotations

import zlib
from typing import Final

import httptools
import msgspec

__all__ = ["GZIP", "HttpResponse", "MalformedResponseError", "ResponseReader", "unpacked"]

GZIP: Final = "gzip"

_MAX_HEADER_BYTES: Final = 2**16
"""The maximum size of the headers. Chunk extensions and trailers are rejected at twice this size at the latest."""
_MIN_STATUS: Final = 100
_FINAL: Final = 200
_WITHOUT_BODY: Final = frozenset({204, 304})
_MAX_BODY_BYTES: Final = 2**28
"""The maximum size of a decompressed body, in bytes."""


class MalformedResponseError(Exception):
    """The received data is not a valid HTTP/1.1 response."""


class HttpResponse(msgspec.Struct, frozen=True, gc=False):
    """A complete response.

    `retry_after`, `etag`, `encoding` (Content-Encoding) and `leader` (Berth-Leader) are header values, or "".
    """

    status: int
    body: bytes
    retry_after: str = ""
    etag: str = ""
    encoding: str = ""
    leader: str = ""


def unpacked(answer: HttpResponse) -> bytes:
    """Return the decompressed body. Raises MalformedResponseError if it cannot be decompressed or is too large."""
    if not answer.encoding:
        return answer.body
    if answer.encoding != GZIP:
        raise MalformedResponseError(f"unsupported content coding {answer.encoding[:40]!r}")
    decompressor = zlib.decompressobj(16 + zlib.MAX_WBITS)
    try:
        body = decompressor.decompress(answer.body, _MAX_BODY_BYTES)
    except zlib.error as exc:
        raise MalformedResponseError(f"the body cannot be decompressed: {exc}") from exc
    if not decompressor.eof:
        what = f"exceeds {_MAX_BODY_BYTES} bytes" if decompressor.unconsumed_tail else "is truncated"
        raise MalformedResponseError(f"the decompressed body {what}")
    return body


class _Message:
    """Collects one final response from the callbacks of its own httptools parser."""

    def __init__(self) -> None:
        self.status = 0
        self.headers: dict[bytes, bytes] = {}
        self.pieces: list[bytes] = []
        self.complete = self.ends_at_eof = False
        self.keep_alive = True
        self.on_body = self.pieces.append  # a chunk of a watch runs no Python code
        self.parser = httptools.HttpResponseParser(self)

    def header(self, name: bytes) -> str:
        return self.headers.get(name, b"").strip().decode("latin-1")

    def on_message_begin(self) -> None:
        if self.complete or self.pieces:
            raise MalformedResponseError("unexpected data follows a response")
        self.headers.clear()  # those of an interim response

    def on_header(self, name: bytes, value: bytes) -> None:
        if self.status:
            return  # a trailer
        name = name.lower()
        if name == b"transfer-encoding" and name in self.headers:
            value = self.headers[name] + b", " + value
        self.headers[name] = value

    def on_headers_complete(self) -> None:
        version, status = self.parser.get_http_version(), self.parser.get_status_code()
        if not version.startswith("1.") or status < _MIN_STATUS:
            raise MalformedResponseError(f"unsupported status line: HTTP/{version} {status:03}")
        if status < _FINAL:
            return
        coding = self.headers.get(b"transfer-encoding")
        if coding is not None and coding.lower().rstrip(b" ") != b"chunked" and status not in _WITHOUT_BODY:
            raise MalformedResponseError(f"unsupported transfer coding {coding[:40]!r}")
        self.status = status
        self.keep_alive = self.parser.should_keep_alive()
        self.ends_at_eof = coding is None and b"content-length" not in self.headers
        del self.parser  # breaks the reference cycle, so that the body is freed without a garbage collection

    def on_message_complete(self) -> None:
        self.complete = bool(self.status)


class ResponseReader:
    """Parses consecutive responses. After each one, `reusable` says whether the connection can be reused.

    `status` is the status of the current response, or 0 until its headers have arrived.
    """

    __slots__ = ("_budget", "_message", "_parser", "reusable", "status")

    def __init__(self) -> None:
        self.reusable = True
        self._begin()

    def _begin(self) -> None:
        self._message = _Message()
        self._parser = self._message.parser
        self._budget = _MAX_HEADER_BYTES
        """The number of bytes within which the headers must end or the body must continue."""
        self.status = 0

    def feed(self, data: bytes) -> HttpResponse | None:
        """Parse received bytes, and return the response once it is complete. Raises MalformedResponseError."""
        start = 0
        while start < len(data):
            end = start + self._budget
            self._parse(data[start:end])
            if self._message.complete:
                self.reusable = self._message.keep_alive and end >= len(data)
                return self._finish()
            start = end
        return None

    def end(self) -> HttpResponse | None:
        """Handle EOF. Return the response if its body is delimited by EOF, else None."""
        self.reusable = False
        return self._finish() if self._message.ends_at_eof else None

    def take(self) -> bytes:
        """Remove and return the body bytes received so far. The final response does not include them."""
        pieces = self._message.pieces
        body = b"".join(pieces)
        pieces.clear()
        return body

    def _parse(self, data: bytes) -> None:
        message = self._message
        pieces = len(message.pieces)
        try:
            self._parser.feed_data(data)
        except httptools.HttpParserUpgrade:
            raise MalformedResponseError("the server switched protocols") from None
        except httptools.HttpParserError as exc:
            cause = exc.__context__ if isinstance(exc, httptools.HttpParserCallbackError) else exc
            if not message.complete:
                raise MalformedResponseError(f"malformed HTTP response: {cause or exc}") from exc
            message.keep_alive = False  # unexpected bytes follow the response
        if message.status != self.status:
            self.status, self.reusable = message.status, message.keep_alive
            self._budget = _MAX_HEADER_BYTES
        elif self.status and len(message.pieces) > pieces:
            self._budget = _MAX_HEADER_BYTES
        else:
            self._budget -= len(data)
            if not self._budget and not message.complete:
                part = "a chunk header or trailer" if self.status else "the response header"
                raise MalformedResponseError(f"{part} exceeds {_MAX_HEADER_BYTES} bytes")

    def _finish(self) -> HttpResponse:
        header = self._message.header
        encoding = header(b"content-encoding").lower()
        response = HttpResponse(
            self.status, self.take(), header(b"retry-after"), header(b"etag"), encoding, header(b"berth-leader")
        )
        self._begin()
        return response
