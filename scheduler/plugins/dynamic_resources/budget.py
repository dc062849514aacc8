"""Limits the time that an attempt spends searching for devices."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Final

from scheduler.concurrency.allowance import time_left
from scheduler.concurrency.suspension import checkpoint

if TYPE_CHECKING:
    from collections.abc import Hashable

_LONGEST: Final = 60.0
"""The limit when `filterTimeout` is 0 or larger. An attempt must end well before `--stall-timeout`."""
_NODE_FACTOR: Final = 3
"""A search that cannot skip any branch takes up to about twice as long as kube-scheduler's."""
_PENALTY_SECONDS: Final = 60.0
_PENALTY_SHARE: Final = 0.01


class SearchTimeoutError(Exception):
    """The attempt's time for searching is used up."""


class Budget:
    """The time left for one attempt, or in a simulation for one node."""

    def __init__(self, seconds: float) -> None:
        self._end = time.monotonic() + seconds

    def tick(self) -> None:
        """Let the event loop run if it is due. Raises SearchTimeoutError."""
        checkpoint()
        if time.monotonic() > self._end:
            raise SearchTimeoutError


class Budgets:
    """Hands out budgets. Claims that were too hard for one node get a small one for a while, to spare other pods."""

    def __init__(self, filter_timeout: float) -> None:
        self.seconds = min(filter_timeout or _LONGEST, _LONGEST)
        self._penalties: dict[Hashable, float] = {}

    def start(self, claims: Hashable, namespace: str = "") -> Budget:
        """Return the budget for a search for these claims: what the attempt's earlier searches in the namespace left.

        It is never below the small budget, so that a large gang of easy claims is not cut off.
        """
        small = self.seconds * _PENALTY_SHARE
        return Budget(small if self._is_penalized(claims) else max(time_left(namespace, self.seconds), small))

    def start_node(self, search: Hashable) -> Budget:
        """Return the budget for one node's search while no other pod waits. `search` identifies claims and node."""
        return Budget(self.seconds * (_PENALTY_SHARE if self._is_penalized(search) else _NODE_FACTOR))

    def timed_out(self, claims: Hashable, node_seconds: float) -> None:
        """Record a timeout, and how long the last node took. If many easy nodes used the time, the retry goes on."""
        if node_seconds > self.seconds / 2:
            now = time.monotonic()
            self._penalties = {key: end for key, end in self._penalties.items() if end > now}
            self._penalties[claims] = now + _PENALTY_SECONDS

    def _is_penalized(self, claims: Hashable) -> bool:
        return bool(self._penalties) and self._penalties.get(claims, 0.0) > time.monotonic()
