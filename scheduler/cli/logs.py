"""Formats log records as klog text or as component-base JSON."""

from __future__ import annotations

import json
import logging
import os
import stat
import sys
import time
import traceback
from typing import Final

from scheduler.cli.log_pipe import PipeHandler
from scheduler.escaping import escape_line, escape_message

_ERROR_LETTERS: Final = ((logging.CRITICAL, "F"), (logging.ERROR, "E"), (logging.WARNING, "W"))
_DEBUG_FROM: Final = 4
"""The verbosity at which debug messages start, by Kubernetes' convention."""
_LIBRARIES_FROM: Final = 6


def level(verbosity: int) -> int:
    """Return the log level for -v `verbosity`: INFO at 0, one lower for each step, and DEBUG from 4 up."""
    return logging.DEBUG if verbosity >= _DEBUG_FROM else logging.INFO - max(verbosity, 0)


def verbosity(levelno: int) -> int:
    """Return the lowest -v at which records of this level are logged."""
    return min(max(logging.INFO - levelno, 0), _DEBUG_FROM)


def set_up(*, style: str, verbosity: int) -> None:
    """Send the log to standard error, as "text" or "json". Below -v 6, libraries log only warnings and errors."""
    handler = _stderr_handler()
    handler.setFormatter(JsonFormatter() if style == "json" else KlogFormatter())
    root = logging.getLogger()
    root.handlers[:] = [handler]
    root.setLevel(logging.DEBUG if verbosity >= _LIBRARIES_FROM else logging.WARNING)
    logging.getLogger("scheduler").setLevel(level(verbosity))
    logging.captureWarnings(True)


def _stderr_handler() -> logging.Handler:
    """Return a handler for standard error. Pipes, sockets and terminals can stall, so a thread writes to those."""
    try:
        descriptor = sys.stderr.fileno()
        can_stall = not stat.S_ISREG(os.fstat(descriptor).st_mode)
    except (OSError, AttributeError):
        can_stall = False
    return PipeHandler(descriptor) if can_stall else logging.StreamHandler(sys.stderr)


class KlogFormatter(logging.Formatter):
    """Formats records as klog does, in local time: `I1130 08:09:18.123456    4711 file.py:12] message`."""

    def format(self, record: logging.LogRecord) -> str:
        """Format a record. Further lines, including a traceback, are indented as in klog."""
        letter = next((letter for least, letter in _ERROR_LETTERS if record.levelno >= least), "I")
        stamp = time.strftime("%m%d %H:%M:%S", time.localtime(record.created))
        micros = int(record.created % 1 * 1e6)
        head = f"{letter}{stamp}.{micros:06d} {record.process:7d} {record.filename}:{record.lineno}] "
        return head + escape_message("\n".join((record.getMessage(), *_trace(record))))


class JsonFormatter(logging.Formatter):
    """Formats records as component-base does, one JSON object per line.

    The keys are ts (milliseconds), caller, msg, either v or level (for warnings and errors), and stacktrace if there is
    an exception.
    """

    def format(self, record: logging.LogRecord) -> str:
        """Format a record as one line of JSON."""
        entry: dict[str, object] = {
            "ts": round(record.created * 1000, 4),
            "caller": f"{record.module}/{record.filename}:{record.lineno}",
            "msg": record.getMessage(),
        }
        if record.levelno >= logging.WARNING:
            entry["level"] = record.levelname.lower()
        else:
            entry["v"] = verbosity(record.levelno)
        if trace := _trace(record):
            entry["stacktrace"] = "\n".join(trace)
        return escape_line(json.dumps(entry, ensure_ascii=False))


def _trace(record: logging.LogRecord) -> list[str]:
    if not record.exc_info or record.exc_info[0] is None:
        return []
    return "".join(traceback.format_exception(*record.exc_info)).rstrip().split("\n")


def flush() -> None:
    """Flush all log handlers."""
    for handler in logging.getLogger().handlers:
        handler.flush()
