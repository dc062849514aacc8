"""The queue's internal events, and the metrics for pods that enter a sub-queue."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.framework.events import ActionType, ClusterEvent, EventResource
from scheduler.queue.hints import QUEUE_AFTER_BACKOFF, QUEUE_IMMEDIATELY, SKIP, Strategy

if TYPE_CHECKING:
    from scheduler.metrics.instruments import CounterSeries
    from scheduler.metrics.scheduler_metrics import SchedulerMetrics

SCHEDULE_ATTEMPT_FAILURE: Final = "ScheduleAttemptFailure"
BACKOFF_COMPLETE: Final = "BackoffComplete"
POP_FROM_BACKOFF: Final = "PopFromBackoffQ"
FORCE_ACTIVATE: Final = ClusterEvent(EventResource.WILDCARD, ActionType.ALL, "ForceActivate")
UNSCHEDULABLE_TIMEOUT: Final = ClusterEvent(EventResource.WILDCARD, ActionType.ALL, "UnschedulableTimeout")
PROFILE_UPDATE: Final = ClusterEvent(EventResource.WILDCARD, ActionType.ALL, "ProfileUpdate")
"""A profile was changed while the scheduler runs; kube-scheduler has no such thing."""
UNSCHEDULED_POD_ADD: Final = ClusterEvent(EventResource.UNSCHEDULED_POD, ActionType.ADD)

_PLACES: Final = {QUEUE_IMMEDIATELY: "active", QUEUE_AFTER_BACKOFF: "backoff", SKIP: "unschedulable"}


class Incoming:
    """Counts pods that come into a queue (recordIncomingEntitiesMetrics in scheduling_queue.go)."""

    __slots__ = ("_entities", "_metrics", "_pods")

    def __init__(self, metrics: SchedulerMetrics) -> None:
        self._metrics = metrics
        self._pods: dict[tuple[str, str], CounterSeries] = {}
        self._entities: dict[tuple[str, str], CounterSeries] = {}

    def count(self, place: str, event: str, strategy: Strategy | None, pods: int = 1) -> None:
        """Count pods that entered `place`. They also count as entities, unless it is the strategy's destination."""
        series = self._pods.get((place, event))
        if series is None:
            series = self._pods[place, event] = self._metrics.queue_incoming_pods.labels(place, event)
        series.value += pods
        if strategy is None or place != _PLACES[strategy]:
            series = self._entities.get((place, event))
            if series is None:
                series = self._entities[place, event] = self._metrics.queue_incoming_entities.labels(
                    place, event, "pod"
                )
            series.value += pods

    def count_group(self, place: str, event: str, pods: int) -> None:
        """Count a pod group that entered `place` with this many members."""
        self._metrics.queue_incoming_pods.labels(place, event).inc(pods)
        self._metrics.queue_incoming_entities.labels(place, event, "podgroup").inc()
