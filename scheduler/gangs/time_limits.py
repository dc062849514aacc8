"""Keeps the searches for one group from holding up all other pods.

Times are read from the handle's clock, which stands still during an attempt of a simulation.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

import msgspec

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.framework.group_points import Assignment

FIRST_LIMIT: Final = 10.0
"""Seconds in which an attempt must place the members. It doubles each time that a search is given up."""
LAST_LIMIT: Final = 80.0
PAUSE_FACTOR: Final = 2.0
"""Seconds without a search for each second of one that was given up."""
FIRST_SLICE: Final = 2.0
"""Seconds for which an attempt chooses victims. It doubles in each further attempt."""
LAST_SLICE: Final = 8.0
_MEMORY: Final = 300.0
"""Seconds for which a group that is not attempted is remembered."""


class OutOfTimeError(Exception):
    """A search has reached its deadline."""


class Deadline:
    """Expires `seconds` after its creation."""

    def __init__(self, clock: Callable[[], float], seconds: float) -> None:
        self._clock, self._start = clock, clock()
        self.seconds = seconds

    def passed(self, share: float = 1.0) -> bool:
        """Return whether this share of the time is over."""
        return self._clock() - self._start >= share * self.seconds

    def check(self) -> None:
        """Raise OutOfTimeError if the time is over."""
        if self.passed():
            raise OutOfTimeError

    @property
    def message(self) -> str:
        """Why a search that reached the deadline has no result."""
        return (
            f"the search for nodes was given up after {self.seconds:g}s so that other pods are scheduled, "
            f"and is repeated after {PAUSE_FACTOR * self.seconds:g}s"
        )


class _Pause(NamedTuple):
    until: float
    deadline: Deadline


class SlowSearches:
    """The groups whose search for nodes was given up, by UID."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._pauses: dict[str, _Pause] = {}

    def why_paused(self, uid: str) -> str:
        """Return why the group must not search now, or ""."""
        pause = self._pauses.get(uid)
        return pause.deadline.message if pause is not None and self._clock() < pause.until else ""

    def deadline(self, uid: str, *, has_extenders: bool) -> Deadline:
        """Start the time of an attempt. Extenders take as long as they are configured to, so they lift `LAST_LIMIT`."""
        now = self._clock()
        self._pauses = {known: pause for known, pause in self._pauses.items() if now < pause.until + _MEMORY}
        seconds = 2 * self._pauses[uid].deadline.seconds if uid in self._pauses else FIRST_LIMIT
        return Deadline(self._clock, seconds if has_extenders else min(seconds, LAST_LIMIT))

    def give_up(self, uid: str, deadline: Deadline) -> None:
        """Pause a group."""
        self._pauses[uid] = _Pause(self._clock() + PAUSE_FACTOR * deadline.seconds, deadline)


class Progress(msgspec.Struct):
    """A choice of victims that is under way for a placement of `members`.

    `stays` has the verdicts so far, by the UID of each unit's first pod. `spared` are such UIDs of the units that were
    never candidates.
    """

    members: Sequence[PodInfo]
    assignments: Sequence[Assignment]
    spared: set[str]
    stays: dict[str, bool] = {}

    def is_for(self, members: Sequence[PodInfo]) -> bool:
        """Return whether the pending members are still the same, apart from their status."""
        return _identities(members) == _identities(self.members)


def _identities(pods: Sequence[PodInfo]) -> dict[str, object]:
    return {pod.uid: (pod.shape.body, pod.shape.label_class) for pod in pods}


class _Unfinished(NamedTuple):
    progress: Progress
    seconds: float
    since: float


class UnfinishedChoices:
    """The choices of victims that the next attempt of their group continues, by its UID."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._known: dict[str, _Unfinished] = {}

    def take(self, uid: str) -> tuple[Progress | None, float]:
        """Return and forget a group's progress, if there is any, and return the seconds that it gets now."""
        now = self._clock()
        self._known = {known: each for known, each in self._known.items() if now < each.since + _MEMORY}
        found = self._known.pop(uid, None)
        return (None, FIRST_SLICE) if found is None else (found.progress, min(2 * found.seconds, LAST_SLICE))

    def keep(self, uid: str, progress: Progress, seconds: float) -> None:
        """Store the progress of a group that has used up `seconds`."""
        self._known[uid] = _Unfinished(progress, seconds, self._clock())
