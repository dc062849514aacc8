"""Decides when a group is tried again after its plan failed."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.concurrency.suspension import checkpoint

if TYPE_CHECKING:
    from collections.abc import Callable

_DELAYS: Final = (0.1, 0.5, 1.0, 2.0, 4.0, 8.0, 10.0)
"""Seconds of backoff after consecutive failures. The last one repeats."""
_FORGET_AFTER: Final = 300.0
"""Seconds after a retry until the next failure counts as the first."""


class _Backoff(msgspec.Struct):
    until: float
    message: str
    bind_failed: bool = False
    releases: list[Callable[[], None]] = []


class Retries:
    """The groups that are backing off.

    A member whose bind failed stays reserved during the backoff, so nothing takes the node or the quota that its gang
    needs. Once the delay reaches its maximum it no longer does, so a pod that can never be bound starves no other.
    """

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._waiting: dict[str, _Backoff] = {}
        self._failures: dict[str, tuple[int, float]] = {}
        """By group, the number of consecutive failures and when it expires."""
        self.next_due = math.inf
        """When the earliest backoff ends."""

    def reason(self, group: str) -> str | None:
        """Return why a group is backing off, or None if it is not."""
        backoff = self._waiting.get(group)
        return None if backoff is None else backoff.message

    def back_off(self, group: str, message: str) -> None:
        """Start a group's backoff, unless it is running."""
        if group not in self._waiting:
            count, _ = self._failures.get(group, (0, 0.0))
            until = self._clock() + _DELAYS[min(count, len(_DELAYS) - 1)]
            self._failures[group] = count + 1, until + _FORGET_AFTER
            self._waiting[group] = _Backoff(until, message)
            self.next_due = min(self.next_due, until)

    def bind_failed(self, group: str, message: str, release: Callable[[], None]) -> None:
        """Back off a group that may be partly bound. `release` undoes the failed member's reservation."""
        self.back_off(group, message)
        backoff = self._waiting[group]
        backoff.bind_failed = True
        if self._failures[group][0] < len(_DELAYS):
            backoff.releases.append(release)
        else:
            release()

    def make_due(self, group: str) -> None:
        """Let a group's running backoff end now."""
        self._waiting[group].until = self.next_due = min(self._clock(), self.next_due)

    def end_due(self) -> list[str]:
        """End the expired backoffs and their reservations. Return the groups among them that may be partly bound."""
        now = self._clock()
        ended = {group: backoff for group, backoff in self._waiting.items() if backoff.until <= now}
        for group, backoff in ended.items():
            del self._waiting[group]
            for release in backoff.releases:
                release()
                checkpoint()
        self._failures = {group: entry for group, entry in self._failures.items() if entry[1] > now}
        self.next_due = min((backoff.until for backoff in self._waiting.values()), default=math.inf)
        return [group for group, backoff in ended.items() if backoff.bind_failed]
