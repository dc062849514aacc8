"""Orders pods by importance, for preemption and for suggested evictions."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, NamedTuple

from scheduler.api.sort_slice import sort_slice
from scheduler.version import BASE_RELEASE, Release

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.cache.pods import PodInfo


class Ranked(NamedTuple):
    """A pod and its rank. A lower rank means a more important pod."""

    rank: tuple[int, float, int | str]
    pod: PodInfo


def ranked(pods: Iterable[PodInfo], now: float, release: Release = BASE_RELEASE) -> list[Ranked]:
    """Rank pods by priority, then by running time (MoreImportantVictim).

    From 1.38, a pod that has not started is the youngest, and the UID breaks ties. Before, the first of such pods
    counts as the oldest, because kube-scheduler reads the clock for each.
    """
    if release >= (1, 38):
        return [Ranked((-pod.priority, _started(pod, math.inf), pod.uid), pod) for pod in pods]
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
