"""Shares one time limit among the searches of an attempt, which may run in several plugin calls and for many pods."""

from __future__ import annotations

import math
from contextvars import ContextVar
from typing import Final


class Allowance:
    """The time that each namespace has spent in searches between `open` and `close`.

    `limit` is the most seconds that the scheduler grants a namespace. A plugin applies its own timeout if it is lower.
    """

    __slots__ = ("is_open", "limit", "used")

    def __init__(self) -> None:
        self.is_open = False
        self.limit = math.inf
        self.used: dict[str, float] = {}

    def open(self, limit: float = math.inf) -> None:
        """Start counting from zero, and become the current task's allowance."""
        self.is_open, self.limit = True, limit
        self.used.clear()
        _CURRENT.set(self)

    def close(self) -> None:
        """Stop limiting searches, also in the tasks that were started meanwhile."""
        self.is_open = False


_CURRENT: Final[ContextVar[Allowance | None]] = ContextVar("allowance", default=None)


def share_time() -> None:
    """Declare that other pods wait for the searches of the current task, and of the tasks that it starts."""
    _CURRENT.set(Allowance())


def is_time_shared() -> bool:
    """Return whether other pods wait for a search, as in a cluster. In a simulation nothing does."""
    return _CURRENT.get() is not None


def time_left(namespace: str, timeout: float) -> float:
    """Return how much of `timeout` a namespace may still use, which can be negative. Without an allowance it is all."""
    allowance = _CURRENT.get()
    if allowance is None or not allowance.is_open:
        return timeout
    return min(timeout, allowance.limit) - allowance.used.get(namespace, 0.0)


def spend(namespace: str, seconds: float) -> None:
    """Count the time of a search against the current allowance, if there is one."""
    allowance = _CURRENT.get()
    if allowance is not None and allowance.is_open:
        allowance.used[namespace] = allowance.used.get(namespace, 0.0) + seconds
