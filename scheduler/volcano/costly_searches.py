"""Limits the time that a namespace's groups can take with searches for domains or victims that keep failing."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.volcano.model.result import TOPOLOGY

if TYPE_CHECKING:
    from scheduler.volcano.model.result import SessionResult

FREE_TRIALS: Final = 1000
"""The trials of a group in one session that cause no pause, beyond two for each waiting member."""
PAUSE_PER_TRIAL: Final = 0.005
"""Seconds, about ten times what one costs on 5,000 nodes."""


class CostlySearches:
    """Pauses a group that took many trials and still has waiting pods. The pauses of one namespace add up.

    `paused` maps each paused group to the reason.
    """

    def __init__(self) -> None:
        self.paused: dict[str, str] = {}
        self._until: dict[str, float] = {}

    def record(self, result: SessionResult, now: float) -> float | None:
        """Pause groups after a session. Return the seconds until a pause ends, or None if there is none."""
        for key, trials in result.trials.items():
            if (waiting := len(result.jobs[key].waiting)) and trials > FREE_TRIALS + 2 * waiting:
                prefix = f"{key.partition('/')[0]}/"
                start = max([now, *(until for other, until in self._until.items() if other.startswith(prefix))])
                self._until[key] = start + trials * PAUSE_PER_TRIAL
                causes = [hold.message for hold in result.jobs[key].holds if hold.limit in (TOPOLOGY, "search")]
                self.paused[key] = "; ".join([*causes, f"the search is paused, because it took {trials} trials"])
        for key in self._until.keys() - result.jobs.keys():
            del self._until[key], self.paused[key]
        return min(self._until.values()) - now if self._until else None

    def resume_due(self, now: float) -> None:
        """End the pauses that are over."""
        for key in [key for key, until in self._until.items() if until <= now]:
            del self._until[key], self.paused[key]
