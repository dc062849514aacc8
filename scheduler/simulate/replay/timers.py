"""Timers on a replay's clock."""

from __future__ import annotations

import heapq
import itertools
import math
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Callable


class _Timer:
    def __init__(self, callback: Callable[[], object]) -> None:
        self.callback: Callable[[], object] | None = callback

    def cancel(self) -> None:
        self.callback = None


class Timers:
    """Callbacks in order of time. `now` is the seconds since the replay began."""

    def __init__(self) -> None:
        self.now = 0.0
        self._heap: list[tuple[float, int, _Timer]] = []
        self._order = itertools.count()

    def call_later(self, seconds: float, callback: Callable[[], object]) -> _Timer:
        """Schedule a callback, and return the means to cancel it."""
        timer = _Timer(callback)
        heapq.heappush(self._heap, (self.now + seconds, next(self._order), timer))
        return timer

    @property
    def next_due(self) -> float:
        """The time of the next callback, or infinity."""
        while self._heap and self._heap[0][2].callback is None:
            heapq.heappop(self._heap)
        return self._heap[0][0] if self._heap else math.inf

    def advance(self, now: float) -> bool:
        """Set the time and run the callbacks that are due. Return whether there were any."""
        self.now, fired = now, False
        while self._heap and self._heap[0][0] <= now:
            if (callback := heapq.heappop(self._heap)[2].callback) is not None:
                callback()
                fired = True
        return fired
