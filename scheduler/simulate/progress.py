"""The progress callback for long operations."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

Progress = Callable[[str, int, "int | None"], Any]
"""Called with (activity, amount done, total or None if unknown)."""


def unseen(_what: str, _done: int, _total: int | None) -> None:
    """Ignore a progress update."""
