"""Batches network reads during a burst of pods."""

from __future__ import annotations

import asyncio
import time
from typing import TYPE_CHECKING, Final

from scheduler.app.read_pause import pause_reads, resume_reads
from scheduler.config.bursts import BUSY, ROUND

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

__all__ = ["Pacer"]

_SPAN: Final = 0.1
"""Seconds over which attempts are counted."""
_BUSY: Final = BUSY * _SPAN
"""Attempts in this span that make a burst."""
_TURNS: Final = 6
"""Loop iterations in a round: enough to take a watch event through the queue and the cycle to the bind request."""


class Pacer:
    """Makes the event loop work in rounds during a burst of pods.

    A round lasts as long as 32 pods take to arrive, and at most `interval` seconds; 0 disables rounds. Without rounds
    the loop wakes several times per pod, with cold CPU caches. Batching saves a quarter to a half of the CPU per pod.

    `began` and `ended` are called when a burst of pods begins and ends, even without rounds. Rounds continue until its
    events are written (`sent`). Pods and events are counted separately, because 100 pods a second with one event each
    are not a burst.

    Between rounds, reading from `transports` is paused. The loop keeps running, so lease renewals and probes are not
    delayed. There is no pause if a round takes the whole interval. `sleep` replaces the pause, for a simulated `clock`.
    """

    def __init__(
        self,
        interval: float,
        *,
        began: Callable[[], None] = lambda: None,
        ended: Callable[[], None] = lambda: None,
        clock: Callable[[], float] = time.monotonic,
        sleep: Callable[[float], None] | None = None,
        transports: Callable[[], Iterable[asyncio.Transport]] = tuple,
    ) -> None:
        self._transports = transports
        self._interval = interval
        self._burst_begins = began
        self._burst_ends = ended
        self._clock = clock
        self._sleep = sleep
        self._began = float("-inf")
        self._tried = 0
        self._sent = 0
        self._many_pods = False
        self._length = interval
        self._bursting = False
        self._turns = 0
        self._round = 0.0

    @property
    def bursting(self) -> bool:
        """Whether the event loop works in rounds now."""
        return self._bursting and self._interval > 0

    def tried(self, pods: int) -> None:
        """Count scheduling attempts. Must be called on the event loop."""
        self._count(pods, 0)

    def sent(self) -> None:
        """Count an event that was written. Must be called on the event loop."""
        self._count(0, 1)

    def _count(self, pods: int, others: int) -> None:
        if not self._bursting and self._clock() - self._began > _SPAN:
            self._reset_counts()
        self._tried += pods
        self._sent += others
        if self._tried >= _BUSY and not self._many_pods:
            self._many_pods = True
            self._burst_begins()
        if max(self._tried, self._sent) >= _BUSY and not self._bursting:
            self._bursting = True
            self._length = self._interval
            self._reset_counts()
            self._begin_round(self._began)

    def _reset_counts(self) -> None:
        self._began = self._clock()
        self._tried = self._sent = 0

    def _begin_round(self, now: float) -> None:
        self._round = now
        self._turns = _TURNS
        asyncio.get_running_loop().call_soon(self._turn)

    def _turn(self) -> None:
        self._turns -= 1
        if self._turns:
            asyncio.get_running_loop().call_soon(self._turn)
            return
        now = self._clock()
        passed = now - self._began
        if passed > _SPAN:
            enough = BUSY * passed
            if self._tried < enough and self._many_pods:
                self._many_pods = False
                self._burst_ends()
            if max(self._tried, self._sent) < enough:
                self._bursting = False
                return
            self._length = min(self._interval, passed * ROUND / max(self._tried, 1))
            self._reset_counts()
        left = self._round + self._length - now
        if not self._interval:
            asyncio.get_running_loop().call_later(_SPAN, self._end_pause, ())  # only to notice the end of the burst
        elif left <= 0:
            self._begin_round(now)
        elif self._sleep is None:
            asyncio.get_running_loop().call_later(left, self._end_pause, pause_reads(self._transports()))
        else:
            self._sleep(left)
            self._end_pause(())

    def _end_pause(self, paused: Iterable[asyncio.Transport]) -> None:
        resume_reads(paused)
        self._begin_round(self._clock())
