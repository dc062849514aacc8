"""Splits a stream of chunks into lines."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.client.errors import StreamError

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

__all__ = ["LineStream"]

#: The maximum line length in bytes. It is far above etcd's object size limit of a few megabytes.
_MAX_LINE = 64 * 2**20


class LineStream:
    """Reads a response body in batches of complete lines.

    ``next_chunk`` returns the next bytes, or b"" at EOF. aiohttp's ``readline`` is unsuitable because it rejects lines
    longer than twice its buffer, which a watch event can exceed.
    """

    def __init__(self, next_chunk: Callable[[], Awaitable[bytes]], *, max_line: int = _MAX_LINE) -> None:
        self._next_chunk = next_chunk
        self._max_line = max_line
        self._pieces: list[bytes] = []
        self._held = 0

    async def read(self) -> list[bytes] | None:
        """Return the next non-blank lines without newlines, or None at EOF. An incomplete last line is dropped.

        Raises StreamError if a line exceeds ``max_line``.
        """
        while True:
            chunk = await self._next_chunk()
            if not chunk:
                return None
            head, *rest = chunk.split(b"\n")
            self._pieces.append(head)
            self._held += len(head)
            if self._held > self._max_line:
                raise StreamError(f"a line of the watch exceeds {self._max_line} bytes")
            if not rest:
                continue
            lines = [b"".join(self._pieces), *rest[:-1]]
            self._pieces = [rest[-1]]
            self._held = len(rest[-1])
            full = [line for line in lines if line and not line.isspace()]
            if full:
                return full
