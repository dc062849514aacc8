"""Splits the bytes of an HTTP/2 connection into frames, and rejects malformed ones (RFC 9113, 4 and 6)."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.client.transport import frames
from scheduler.client.transport.frames import CONTINUATION, END_HEADERS, HEADER_SIZE, HEADERS, LARGEST_FRAME, FrameError

if TYPE_CHECKING:
    from collections.abc import Callable

__all__ = ["FrameReader"]

_MAX_HEADER_BYTES: Final = 2**16
_ANY_SIZE: Final = range(LARGEST_FRAME + 1)
_SIZES: Final = {
    frames.RST_STREAM: range(4, 5),
    frames.WINDOW_UPDATE: range(4, 5),
    frames.PING: range(8, 9),
    frames.GOAWAY: range(8, LARGEST_FRAME + 1),
}


class FrameReader:
    """Calls `on_frame` with the kind, flags, stream and payload of each frame.

    A header block is delivered whole and without padding, as one HEADERS frame.
    """

    def __init__(self, on_frame: Callable[[int, int, int, bytes], None]) -> None:
        self._on_frame = on_frame
        self._rest = b""
        self._head: tuple[int, int, bytes] | None = None
        """Flags, stream and content of a header block that is not complete yet."""

    def feed(self, data: bytes) -> None:
        """Process received bytes. Raises FrameError, after which the reader must not be used."""
        data = self._rest + data
        at, end = 0, len(data)
        while end - at >= HEADER_SIZE:
            size, kind, flags, number = frames.header_at(data, at)
            if size not in _SIZES.get(kind, _ANY_SIZE):
                raise FrameError(f"a frame of type {kind} has {size} bytes")
            stop = at + HEADER_SIZE + size
            if stop > end:
                break
            payload = data[at + HEADER_SIZE : stop]
            if kind in (HEADERS, CONTINUATION) or self._head is not None:
                self._read_header_block(kind, flags, number, payload)
            else:
                self._on_frame(kind, flags, number, payload)
            at = stop
        self._rest = data[at:]

    def _read_header_block(self, kind: int, flags: int, number: int, payload: bytes) -> None:
        if self._head is None:
            if kind == CONTINUATION:
                raise FrameError("a CONTINUATION frame follows no header block")
            first_flags, block = flags, frames.unpadded(kind, flags, payload)
        else:
            first_flags, stream, block = self._head
            if kind != CONTINUATION or number != stream:
                raise FrameError("a header block was interrupted")
            block += payload
        if len(block) > _MAX_HEADER_BYTES:
            raise FrameError(f"a header block exceeds {_MAX_HEADER_BYTES} bytes")
        if flags & END_HEADERS:
            self._head = None
            self._on_frame(HEADERS, first_flags, number, block)
        else:
            self._head = first_flags, number, block
