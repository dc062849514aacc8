"""QOSSort orders pods of equal priority by their quality of service. Source: pkg/qos."""

from __future__ import annotations

from typing import Final

from scheduler import sdk
from scheduler.sdk.resources import qos_class

_RANKS: Final = {"Guaranteed": 0, "Burstable": 1, "BestEffort": 2}


class QOSSort(sdk.QueueSortPlugin):
    """Sorts by priority, then by QoS class, then by the time in the queue."""

    name = "QOSSort"

    def __init__(self, args: object, handle: sdk.Handle) -> None:
        del args, handle

    def sort_key(self, pod: sdk.PodInfo, enqueued: float) -> tuple[int, int, float]:
        """Return (negated priority, rank of the QoS class, enqueue time)."""
        return -pod.priority, _RANKS[qos_class(pod.shape.pod)], enqueued
