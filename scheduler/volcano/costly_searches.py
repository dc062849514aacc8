"""Limits the time that a namespace's groups can take with searches through HyperNodes that keep failing."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.volcano.model.result import TOPOLOGY

if TYPE_CHECKING:
    from scheduler.volcano.model.result import SessionResult

MAX_TRIALS: Final = 1000
"""The placements and evictions that a group may discard in a session, beyond one for each member."""
PAUSE_PER_TRIAL: Final = 0.01
"""Seconds, about ten times what one costs on 5,000 nodes."""


class CostlySearches:
    """Pauses a group that discarded many placements and bound nothing. The pauses of one namespace add up.

    `paused` maps each paused group to the reason.
    """

    def __init__(self) -> None:
        self.paused: dict[str, str] = {}
        self._until: dict[str, float] = {}

    def record(self, result: SessionResult, now: float) -> float | None:
        """Pause groups after a session. Return the seconds until a pause ends, or None if there is none."""
        placed = {one.job for one in (*result.binds.values(), *result.pipelined.values())}
        for key, trials in result.discarded.items():
            if trials > MAX_TRIALS and key not in placed:
                prefix = f"{key.partition('/')[0]}/"
                start = max([now, *(until for other, until in self._until.items() if other.startswith(prefix))])
                self._until[key] = start + trials * PAUSE_PER_TRIAL
                causes = [hold.message for hold in result.jobs[key].holds if hold.limit == TOPOLOGY]
                self.paused[key] = "; ".join(
                    [*causes, f"the search is paused, because it took {trials} trial placements"]
                )
        for key in self._until.keys() - result.jobs.keys():
            del self._until[key], self.paused[key]
        return min(self._until.values()) - now if self._until else None

    def resume_due(self, now: float) -> None:
        """End the pauses that are over."""
        for key in [key for key, until in self._until.items() if until <= now]:
            del self._until[key], self.paused[key]
