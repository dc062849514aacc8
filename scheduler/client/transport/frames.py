"""Encodes and parses HTTP/2 frames (RFC 9113, 4 and 6)."""

from __future__ import annotations

import struct
from typing import ClassVar, Final

DATA: Final = 0
HEADERS: Final = 1
RST_STREAM: Final = 3
SETTINGS: Final = 4
PING: Final = 6
GOAWAY: Final = 7
WINDOW_UPDATE: Final = 8
CONTINUATION: Final = 9

END_STREAM: Final = 0x1
ACK: Final = 0x1
END_HEADERS: Final = 0x4
_PADDED: Final = 0x8
_PRIORITY: Final = 0x20

REFUSED_STREAM: Final = 7
CANCEL: Final = 8

_HEADER: Final = struct.Struct(">HBBBI")
HEADER_SIZE: Final = _HEADER.size
LARGEST_FRAME: Final = 2**14
"""The default maximum payload size in bytes. This client never advertises a larger one."""

_HEADER_TABLE_SIZE, _ENABLE_PUSH, _INITIAL_WINDOW_SIZE, _MAX_FRAME_SIZE = 1, 2, 4, 5
_VALID_SETTINGS: Final = {_INITIAL_WINDOW_SIZE: range(2**31), _MAX_FRAME_SIZE: range(LARGEST_FRAME, 2**24)}


class FrameError(Exception):
    """The received data violates the HTTP/2 protocol."""


class Window:
    """The send windows in bytes: `left` for the connection, and `initial` for each new stream.

    STREAM and CONNECTION are the receive windows. Responses are read immediately, so these do not stall the server.
    """

    STREAM: ClassVar[int] = 2**24
    CONNECTION: ClassVar[int] = 2**30
    DEFAULT: ClassVar[int] = 2**16 - 1

    __slots__ = ("initial", "left")

    def __init__(self) -> None:
        self.initial = self.DEFAULT
        self.left = self.DEFAULT


def frame(kind: int, flags: int, stream: int, payload: bytes) -> bytes:
    """Encode a frame."""
    size = len(payload)
    return _HEADER.pack(size >> 8, size & 0xFF, kind, flags, stream) + payload


def request_frames(stream: int, block: bytes, body: bytes) -> bytes:
    """Encode a request whose header block and body each fit into one frame."""
    return frame(HEADERS, END_HEADERS, stream, block) + frame(DATA, END_STREAM, stream, body)


def header_frames(stream: int, block: bytes, size: int, *, ends_stream: bool) -> bytes:
    """Return a header block in frames that carry at most `size` bytes each."""
    kind, flags, out = HEADERS, END_STREAM if ends_stream else 0, b""
    while len(block) > size:
        out += frame(kind, flags, stream, block[:size])
        kind, flags, block = CONTINUATION, 0, block[size:]
    return out + frame(kind, flags | END_HEADERS, stream, block)


def header_at(data: bytes, at: int) -> tuple[int, int, int, int]:
    """Parse the frame header at offset `at` into payload size, kind, flags and stream ID."""
    high, low, kind, flags, stream = _HEADER.unpack_from(data, at)
    return high << 8 | low, kind, flags, stream & 0x7FFFFFFF


def window_update(stream: int, more: int) -> bytes:
    """Encode a WINDOW_UPDATE frame for `more` bytes. Stream 0 is the connection."""
    return frame(WINDOW_UPDATE, 0, stream, more.to_bytes(4, "big"))


def settings_in(payload: bytes) -> dict[int, int]:
    """Parse the payload of a SETTINGS frame. Raises FrameError."""
    if len(payload) % 6:
        raise FrameError(f"a SETTINGS frame has an invalid length of {len(payload)} bytes")
    settings = dict(struct.iter_unpack(">HI", payload))
    for setting, valid in _VALID_SETTINGS.items():
        if setting in settings and settings[setting] not in valid:
            raise FrameError(f"the value {settings[setting]} of setting {setting} is out of range")
    return settings


def unpadded(kind: int, flags: int, payload: bytes) -> bytes:
    """Return a HEADERS or DATA payload without its padding and priority fields. Raises FrameError."""
    if flags & _PADDED:
        if not payload or payload[0] >= len(payload):
            raise FrameError("a frame's padding exceeds its payload")
        payload = payload[1 : len(payload) - payload[0]]
    if kind == HEADERS and flags & _PRIORITY:
        payload = payload[5:]
    return payload


PREFACE: Final = b"".join(
    (
        b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
        frame(
            SETTINGS,
            0,
            0,
            struct.pack(">HIHIHI", _HEADER_TABLE_SIZE, 0, _ENABLE_PUSH, 0, _INITIAL_WINDOW_SIZE, Window.STREAM),
        ),
        window_update(0, Window.CONNECTION - Window.DEFAULT),
    )
)
"""The connection preface. It disables the dynamic header table and server push, and enlarges the receive windows."""
