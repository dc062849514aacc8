"""Decides when the next search for groups starts."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from collections.abc import Callable

PERIOD: Final = 0.2
"""The least number of seconds between two searches, so that a burst of events is handled in batches."""
_REST_FACTOR: Final = 4
_LONG_REST: Final = 1.0
_RESYNC: Final = 300.0
_BUDGET: Final = 2.0


class Trigger:
    """Starts a search when its inputs have changed or a deadline has passed.

    Each search is followed by a rest of at least the same length, which belongs to ordinary pods. The rest also
    grows while one search after another makes progress, since each has a fixed cost.
    """

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._inputs: object = None
        self._deadline = self._ended = -math.inf
        self._seconds = 0.0
        self._streak = 0
        self.budget = _BUDGET
        """Seconds after which a search should take no further group."""

    def is_due(self, inputs: Callable[[], object], *, urgent: bool = False) -> bool:
        """Return whether to search now. If `urgent`, a short search needs no rest."""
        now, seconds = self._clock(), self._seconds
        batching = min(max(_REST_FACTOR * seconds, PERIOD * self._streak), _LONG_REST)
        rest = seconds - PERIOD if urgent else max(PERIOD, seconds, batching)
        return now >= self._ended + rest and (now >= self._deadline or inputs() != self._inputs)

    def request(self, delay: float = 0.0) -> None:
        """Ask for a search after a delay, even if the inputs do not change."""
        self._deadline = min(self._deadline, self._clock() + delay)

    def searched(self, inputs: object) -> None:
        """Record the inputs of a search, which satisfies all earlier requests."""
        self._inputs = inputs
        self._deadline = self._clock() + _RESYNC

    def rest(self, start: float, *, progress: bool) -> None:
        """Start the rest after a search. Without `progress` the budget grows, so that every group is reached."""
        self._ended = self._clock()
        self._seconds = self._ended - start
        self._streak = self._streak + 1 if progress else 0
        self.budget = _BUDGET if progress else max(_BUDGET, 2 * self._seconds)
