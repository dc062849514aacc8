"""A replica's log pipe, which the harness can stop reading."""

from __future__ import annotations

import asyncio
import os
from contextlib import suppress
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from pathlib import Path

_PADDING = b"\0"


class LogPipe:
    """Copies a named pipe at `path` to a log file."""

    def __init__(self, log: Path) -> None:
        self.log = log
        self.path = log.with_suffix(".pipe")
        self.blocked = False
        self._unread = bytearray()
        os.mkfifo(self.path)
        self._fd = os.open(self.path, os.O_RDWR | os.O_NONBLOCK)
        self._file = log.open("wb", buffering=0)
        self.resume()

    def block(self) -> None:
        """Stop reading and fill the pipe, so that the next write to it blocks."""
        self.blocked = True
        asyncio.get_running_loop().remove_reader(self._fd)
        with suppress(BlockingIOError):
            while True:
                os.write(self._fd, _PADDING * 16)

    def resume(self) -> None:
        """Read the pipe again, unless it has been closed."""
        self.blocked = False
        if not self._file.closed:
            asyncio.get_running_loop().add_reader(self._fd, self._copy)

    def take_lines(self) -> list[str]:
        """Return the complete lines that have been copied since the last call."""
        *lines, self._unread = self._unread.split(b"\n")
        return [line.decode(errors="replace") for line in lines]

    def close(self) -> None:
        """Copy the remaining output and remove the pipe."""
        asyncio.get_running_loop().remove_reader(self._fd)
        self._copy()
        os.close(self._fd)
        self._file.close()
        self.path.unlink()

    def _copy(self) -> None:
        with suppress(BlockingIOError):
            while True:
                data = os.read(self._fd, 1 << 16).replace(_PADDING, b"")
                self._file.write(data)
                self._unread += data
