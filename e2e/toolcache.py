"""The directory in which built and downloaded test programs are cached."""

from __future__ import annotations

import fcntl
import os
import sys
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Iterator


class ToolError(RuntimeError):
    """A program can be neither found nor built; the message says what to install."""


def cache_root() -> Path:
    """Return the directory under which programs and other derived files are cached."""
    if explicit := os.environ.get("BERTH_TOOLS_CACHE"):
        return Path(explicit)
    return Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "berth" / "tools"


@contextmanager
def exclusive(activity: str) -> Iterator[None]:
    """Hold a file lock so that only one process at a time performs ``activity`` in the cache."""
    root = cache_root()
    root.mkdir(parents=True, exist_ok=True)
    with (root / f"{activity}.lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            report(f"waiting for another {activity} to end")
            fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def report(text: str) -> None:
    """Print a progress message on standard error."""
    print(text, file=sys.stderr, flush=True)
