"""Escapes everything that a command writes to standard output and standard error."""

from __future__ import annotations

import logging
import sys
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from typing import TYPE_CHECKING, cast

from scheduler.escaping import EscapingStream, escape_message

if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import TextIO


class _MessageFormatter(logging.Formatter):
    def format(self, record: logging.LogRecord) -> str:
        return escape_message(super().format(record))


@contextmanager
def escaped_output() -> Iterator[None]:
    """Escape both standard streams, and the log of a command that sets up no handler."""
    if logging.lastResort is not None:
        logging.lastResort.setFormatter(_MessageFormatter())
    with redirect_stdout(_escaping(sys.stdout)), redirect_stderr(_escaping(sys.stderr)):
        yield


def _escaping(stream: TextIO | None) -> TextIO | None:
    """Wrap a standard stream, which is None if its descriptor was closed at startup."""
    return None if stream is None else cast("TextIO", EscapingStream(stream))
