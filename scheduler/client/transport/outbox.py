"""Collects the HTTP/2 frames of one event loop iteration, and checks their permits right before they are written."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING

from scheduler.client.errors import BindAbortedError
from scheduler.client.transport.frames import CANCEL, DATA, HEADER_SIZE, RST_STREAM, frame, header_at

if TYPE_CHECKING:
    from collections.abc import Callable, Container, Mapping

    from scheduler.client.fencing import Permit
    from scheduler.client.transport.streams import Stream

__all__ = ["Outbox"]


class Outbox:
    """Writes the frames added in one event loop iteration to `transport`, in one piece.

    An expired permit aborts the connection. A request with an obstacle is left out, and the others are sent.
    `on_withdrawn` then gets the errors by stream ID, and the number of body bytes that were left out.
    """

    def __init__(self, on_withdrawn: Callable[[Mapping[int, Exception], int], None]) -> None:
        self._loop = asyncio.get_running_loop()
        self._on_withdrawn = on_withdrawn
        self._frames: list[bytes] = []
        self._permits: dict[int, Permit] = {}
        self._last_added = 0
        self.transport: asyncio.Transport | None = None
        self.last_written = 0
        """No stream with a higher ID has been written."""

    def add(self, data: bytes, stream: Stream | None = None) -> None:
        """Queue whole frames. `stream` is the request whose headers or body they carry."""
        if not self._frames:
            self._loop.call_soon(self._flush)
        self._frames.append(data)
        if stream is not None:
            self._last_added = max(self._last_added, stream.number)
            if stream.permit is not None:
                self._permits[stream.number] = stream.permit

    def reset(self, number: int) -> None:
        """Queue the cancellation of a stream."""
        self.add(_reset_frame(number))

    def _flush(self) -> None:
        data, permits = b"".join(self._frames), self._permits
        self._frames, self._permits = [], {}
        if self.transport is None or self.transport.is_closing():
            return
        withdrawn = {number: BindAbortedError(why) for number, permit in permits.items() if (why := permit.obstacle())}
        unsent = 0
        if withdrawn:
            # Header blocks use no dynamic table and stream IDs may have gaps, so the server misses nothing.
            data, unsent = _without_streams(data, withdrawn)
            data += b"".join(_reset_frame(number) for number in withdrawn if number <= self.last_written)
            permits = {number: permit for number, permit in permits.items() if number not in withdrawn}
        if any(permit.expired for permit in permits.values()):
            self.transport.abort()  # the unsent requests fail as unprocessed, and the server cancels the others
            return
        self.transport.write(data)
        self.last_written = self._last_added
        for permit in permits.values():
            permit.used = True
        if withdrawn:
            self._on_withdrawn(withdrawn, unsent)


def _reset_frame(number: int) -> bytes:
    return frame(RST_STREAM, 0, number, CANCEL.to_bytes(4, "big"))


def _without_streams(data: bytes, numbers: Container[int]) -> tuple[bytes, int]:
    """Return the frames of all other streams, and the total payload size of the DATA frames that were removed."""
    kept, removed, start = [], 0, 0
    while start < len(data):
        size, kind, _, number = header_at(data, start)
        end = start + HEADER_SIZE + size
        if number not in numbers:
            kept.append(data[start:end])
        elif kind == DATA:
            removed += size
        start = end
    return b"".join(kept), removed
