"""Determines which binds may have been decided in another order than they were seen in.

A scheduler decides on a pod after it is queued and before its bind is seen, so only pods for which these intervals
overlap can be reordered. In a burst all of them overlap, and some order would excuse almost any choice. The queue
narrows it down: it serves the highest priority first, and pods of equal priority in order of arrival.
"""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Final

import msgspec

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.cache.pods import PodInfo

HISTORY: Final = 1024
"""The maximum number of binds by which a bind can be out of order."""
_UNORDERED_BINDS: Final = 8
_UNORDERED_SECONDS: Final = 5.0
"""Where the queue does not determine the order, only this many binds on each side, this close in time, overlap."""
_BIND_TIMEOUT: Final = 60.0
"""Seconds to wait for the binds of pods that were ahead in the queue."""


class Attempt(msgspec.Struct, kw_only=True):
    """One scheduling attempt of the observed scheduler.

    `arrived` (the pod was first seen), `queued` (the attempt became possible) and `ended` (its bind or refusal was
    seen) are positions in the pod watch, so they do not depend on watch delays. `since` and `until` are the times of
    `arrived` and `ended`. `in_order` is false if the pod's place in the queue is unknown: it was gated, retried or
    in the initial list.
    """

    pod: PodInfo
    arrived: int
    queued: float
    since: float
    in_order: bool
    ended: float = math.inf
    until: float = math.inf

    def precedes(self, other: Attempt) -> bool:
        """Return whether this attempt was certainly decided before the other one."""
        return self.ended <= other.queued or (
            self.in_order
            and self.arrived < other.arrived
            and self.pod.priority >= other.pod.priority
            and self.pod.scheduler_name == other.pod.scheduler_name
        )


class Overlap:
    """Classifies the binds around an attempt that has just ended. Lists hold pod UIDs, the latest bind first.

    - `overtaking`: bound before it, but decided after it.
    - `delayed`: bound after it, but decided before it.
    - `earlier`, `later`: bound before and after it, decided in an unknown order.
    - `unrelated`: all others that were bound after it.

    `bound` are the recent binds, the latest first, and `waiting` the unfinished attempts in order of arrival.
    """

    def __init__(self, attempt: Attempt, bound: Iterable[Attempt], waiting: Iterable[Attempt]) -> None:
        self.attempt = attempt
        self.overtaking: list[str] = []
        self.delayed: list[str] = []
        self.earlier: list[str] = []
        self.later: list[str] = []
        self.unrelated: list[str] = []
        self._ahead: list[Attempt] = []
        for other in bound:
            if other.precedes(attempt):
                continue
            if attempt.precedes(other):
                self.overtaking.append(other.pod.uid)
            elif self._is_near(other, self.earlier):
                self.earlier.append(other.pod.uid)
        for other in waiting:
            if other.arrived >= attempt.arrived or len(self._ahead) >= HISTORY:
                break
            if other.precedes(attempt):
                self._ahead.append(other)

    def add_bind(self, uid: str, other: Attempt | None) -> None:
        """Classify a later bind. `other` is None if the observed scheduler did not make it."""
        if other is None or self.attempt.precedes(other):
            group = self.unrelated
        elif other.precedes(self.attempt):
            group = self.delayed
        else:
            group = self.later if self._is_near(other, self.later) else self.unrelated
        group.insert(0, uid)

    @property
    def late_binds(self) -> int:
        """The number of later binds that the attempt may have counted."""
        return len(self.delayed) + len(self.later)

    def is_complete(self) -> bool:
        """Return whether the attempts of all pods that were ahead in the queue have ended."""
        while self._ahead and self._ahead[-1].ended < math.inf:
            self._ahead.pop()
        return not self._ahead

    def has_expired(self, now: float) -> bool:
        """Return whether it is too late for another bind to overlap."""
        timeout = _UNORDERED_SECONDS if self.is_complete() else _BIND_TIMEOUT
        return now >= self.attempt.until + timeout or self.late_binds + len(self.unrelated) >= HISTORY

    def _is_near(self, other: Attempt, group: list[str]) -> bool:
        return len(group) < _UNORDERED_BINDS and abs(other.until - self.attempt.until) <= _UNORDERED_SECONDS
