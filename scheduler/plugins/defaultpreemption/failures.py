"""Pauses a preemptor whose evictions fail, and steers later preemptions away from the victims that stayed.

kube-scheduler retries at once and with the same victims.
"""

from __future__ import annotations

import logging
from collections import OrderedDict
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Final

from scheduler.framework.eviction import PREEMPTION_FAILED, NotReservedError
from scheduler.framework.timers import set_timer
from scheduler.plugins.defaultpreemption import messages

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.objects import ObjectReference
    from scheduler.cache.pods import PodInfo
    from scheduler.framework.eviction import EvictionError
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Eviction

log = logging.getLogger(__name__)

_PAUSES: Final = (1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 60.0)
"""Seconds of pause after consecutive failures. The last one repeats."""
_LASTING: Final = 3
"""From this many consecutive failures, the cause is not taken to be brief."""
_RETENTION: Final = 600.0
"""Seconds for which a failure is remembered."""


@dataclass(slots=True)
class _Streak:
    """Consecutive failures, and when the last one happened."""

    count: int = 0
    time: float = 0.0
    denied: bool = False
    """For a victim, whether the API server refused its eviction."""
    pause: str = ""
    """For a preemptor, why it is paused, or "" if it is not."""


class EvictionFailures:
    """The recent failures of preemptors and of victims."""

    def __init__(self, handle: Handle) -> None:
        self._handle = handle
        self._preemptors: OrderedDict[str, _Streak] = OrderedDict()
        self._victims: OrderedDict[str, _Streak] = OrderedDict()

    def __len__(self) -> int:
        return len(self._preemptors) + len(self._victims)

    def why_paused(self, uid: str) -> str:
        """Return why a preemptor must not evict now, or "" if it may."""
        streak = self._preemptors.get(uid)
        return "" if streak is None else streak.pause

    def keeps_nomination(self, uid: str) -> bool:
        """Return whether a paused preemptor still holds its node, where other victims may have made room."""
        return self._preemptors[uid].count < _LASTING

    def has_failed(self, victim: PodInfo) -> bool:
        """Return whether an eviction of the pod failed recently."""
        return victim.uid in self._victims

    def refused_at(self, victim: PodInfo) -> float:
        """Return when the pod's eviction was last denied or kept failing, or 0 if that is not recent."""
        streak = self._victims.get(victim.uid)
        if streak is None or not (streak.denied or streak.count >= _LASTING):
            return 0.0
        return streak.time if streak.time > self._handle.clock() - _RETENTION else 0.0

    def most_promising(self, candidates: Sequence[Eviction]) -> Sequence[Eviction]:
        """Return the candidates without a refused victim, or else those whose last refusal is the oldest."""
        if not self._victims:
            return candidates
        times = [max(map(self.refused_at, candidate.victims), default=0.0) for candidate in candidates]
        oldest = min(times, default=0.0)
        return [candidate for candidate, time in zip(candidates, times, strict=True) if time == oldest]

    def succeeded(self, uid: str) -> None:
        """Forget the failures of a preemptor whose victims were evicted."""
        self._preemptors.pop(uid, None)
        self._prune()

    def failed(self, preemptor: PodInfo, regarding: ObjectReference, errors: Sequence[EvictionError]) -> None:
        """Pause a preemptor, log the first error, and record it in an event on `regarding`."""
        self._prune()
        for error in errors:
            if not isinstance(error, NotReservedError):
                self._count(self._victims, error.victim.uid).denied = error.denied
        streak = self._count(self._preemptors, preemptor.uid)
        if streak.pause:  # Without the SchedulerAsyncPreemption gate, a pod's preemptions can overlap.
            return
        asked = max(error.retry_after for error in errors)
        seconds = min(max(_PAUSES[min(streak.count, len(_PAUSES)) - 1], asked), _PAUSES[-1])
        shown = errors[0].shown_in(preemptor.namespace)
        streak.pause = f"backing off because {shown.removesuffix('.')}."
        self._handle.spawn(set_timer(seconds, partial(self._resume, preemptor.key, streak)))
        paused = f"Preemption is paused for {seconds:g}s"
        more = f" (and {len(errors) - 1} more)" if len(errors) > 1 else ""
        log.warning("%s %s/%s: %s: %s%s", regarding.kind, regarding.namespace, regarding.name, paused, errors[0], more)
        recorder = self._handle.recorders.get(preemptor.scheduler_name)
        if recorder is not None:
            note = f"{paused}: {shown}{more}"
            recorder.record(
                regarding, type="Warning", reason=PREEMPTION_FAILED, action=messages.EVENT_ACTION, note=note
            )

    def _count(self, streaks: OrderedDict[str, _Streak], uid: str) -> _Streak:
        """Add a failure, and keep `streaks` in the order of their last failures."""
        streak = streaks[uid] = streaks.pop(uid, _Streak())
        streak.count += 1
        streak.time = self._handle.clock()
        return streak

    def _resume(self, key: str, streak: _Streak) -> None:
        streak.pause = ""
        self._handle.activate([key])

    def _prune(self) -> None:
        for streaks in (self._preemptors, self._victims):
            while streaks and next(iter(streaks.values())).time <= self._handle.clock() - _RETENTION:
                streaks.popitem(last=False)
