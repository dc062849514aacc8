"""A log handler that never blocks its caller, even if nothing reads the log."""

from __future__ import annotations

import logging
import os
import select
import threading
import time
from typing import Final

_BATCH_INTERVAL: Final = 0.05
_FLUSH_TIMEOUT: Final = 1.0


class PipeHandler(logging.Handler):
    """Writes records to a file descriptor from a thread.

    Once `capacity` bytes are waiting, further records are dropped, and a later line reports how many. The standard
    QueueListener does not fit here: it waits forever at exit, and it wakes its thread for every record.
    """

    def __init__(self, descriptor: int, *, capacity: int = 4 << 20) -> None:
        super().__init__()
        self._descriptor = descriptor
        self._capacity = capacity
        self._buffer = bytearray()
        self._dropped = 0
        self._changed = threading.Condition()
        threading.Thread(target=self._run, name="log writer", daemon=True).start()

    def emit(self, record: logging.LogRecord) -> None:
        """Buffer a record, or drop it if the buffer is full."""
        try:
            line = self._encode(record)
        except Exception:
            self.handleError(record)
            return
        with self._changed:
            if len(self._buffer) >= self._capacity:
                self._dropped += 1
            else:
                self._buffer += line
                self._changed.notify_all()

    def flush(self) -> None:
        """Wait for up to a second until the buffer is written."""
        with self._changed:
            self._changed.wait_for(lambda: not self._buffer, _FLUSH_TIMEOUT)

    def _encode(self, record: logging.LogRecord) -> bytes:
        return f"{self.format(record)}\n".encode(errors="backslashreplace")

    def _run(self) -> None:
        while True:
            with self._changed:
                self._changed.wait_for(lambda: self._buffer)
                batch = bytes(self._buffer)
            self._write(batch)
            with self._changed:
                del self._buffer[: len(batch)]
                if self._dropped:
                    text = f"Dropped {self._dropped} log records because the log was not being read"
                    self._buffer += self._encode(
                        logging.LogRecord(__name__, logging.WARNING, __file__, 0, text, (), None)
                    )
                    self._dropped = 0
                self._changed.notify_all()
            time.sleep(_BATCH_INTERVAL)

    def _write(self, batch: bytes) -> None:
        while batch:
            try:
                batch = batch[os.write(self._descriptor, batch) :]
            except BlockingIOError:
                select.select((), (self._descriptor,), ())
            except OSError:
                return  # The reader is gone, and there is nowhere to report that.
