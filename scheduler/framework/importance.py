"""Orders pods by importance, for preemption and for suggested evictions."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from scheduler.api.sort_slice import sort_slice

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.cache.pods import PodInfo


class Ranked(NamedTuple):
    """A pod and its rank. A lower rank means a more important pod."""

    rank: tuple[int, float, int]
    pod: PodInfo


def ranked(pods: Iterable[PodInfo], now: float) -> list[Ranked]:
    """Rank pods by priority, then by running time (MoreImportantVictim).

    Among pods that have not started, the first counts as the oldest, because kube-scheduler reads the clock for each.
    """
    return [
        Ranked((-pod.priority, _started(pod, now), place if pod.start_time is None else 0), pod)
        for place, pod in enumerate(pods)
    ]


def by_importance(pods: Sequence[Ranked]) -> list[Ranked]:
    """Sort pods from most to least important."""
    return sort_slice(pods, key=lambda one: one.rank)


def _started(pod: PodInfo, now: float) -> float:
    """Return the pod's start time, or `now` if it has none (GetPodStartTime in pkg/scheduler/util/utils.go)."""
    return now if pod.start_time is None else pod.start_time
