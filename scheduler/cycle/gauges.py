"""Sets up what only a live scheduler has: gauges that are read at scrape time, and the throttle."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.metrics.instruments import Counter, Gauge, Spec

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.cycle.scheduler import Scheduler

POD_POPPED: Final = "PodPopped"
"""The label under which inflight_events counts the in-flight pods themselves."""

_BINDING: Final = "binding"
_PRIORITIZING_EXTENDER: Final = "prioritizing_extender"

EXPENSIVE_SECONDS: Final = Spec(
    "berth_expensive_attempt_seconds_total",
    "ALPHA",
    "Seconds spent in scheduling attempts that were slow enough to count against their namespace.",
)
THROTTLED_PODS: Final = Spec(
    "berth_throttled_pods",
    "ALPHA",
    "Number of active pods that wait for their turn because attempts in their namespace were slow.",
)

if TYPE_CHECKING:
    Values = Mapping[tuple[str, ...], float]


def wire(scheduler: Scheduler) -> None:
    """Enable the throttle, and register the gauges of the queue, cache, in-flight events and binding cycles."""
    _enable_throttle(scheduler)
    metrics, queue, state = scheduler.metrics, scheduler.queue, scheduler.state

    def pending_pods() -> Values:
        return {(place,): count for place, count in queue.gauges()[0].items()}

    def queued_entities() -> Values:
        return queue.gauges()[1]

    def inflight_events() -> Values:
        counts = queue.in_flight.counts()
        values: dict[tuple[str, ...], float] = {(label,): counts.get(label, 0) for label in queue.in_flight.seen}
        return {**values, (POD_POPPED,): len(queue.in_flight)}

    def unschedulable_pods() -> Values:
        counts = queue.rejector_counts()
        return {key: counts.get(key, 0) for key in queue.rejectors_seen}

    def goroutines() -> Values:
        values: dict[tuple[str, ...], float] = {(_BINDING,): scheduler.binding}
        if scheduler.algorithm.extenders_scored:
            values[_PRIORITIZING_EXTENDER,] = 0  # the series exists, but calls in flight are not counted
        return values

    metrics.pending_pods.read(pending_pods)
    metrics.queued_entities.read(queued_entities)
    metrics.inflight_events.read(inflight_events)
    metrics.unschedulable_pods.read(unschedulable_pods)
    metrics.cache_size.read(
        lambda: {
            ("assumed_pods",): len(state.assumed),
            ("nodes",): len(state.nodes),
            ("pods",): len(state.pods),
        }
    )
    metrics.goroutines.read(goroutines)


def _enable_throttle(scheduler: Scheduler) -> None:
    """Simulations and shadows leave the throttle off, because its wall-clock times would change their results."""
    metrics, queue = scheduler.metrics, scheduler.queue
    queue.throttle.enabled = True
    queue.throttle.on_charge = Counter(EXPENSIVE_SECONDS, metrics.registry_of(EXPENSIVE_SECONDS)).labels().inc
    Gauge(THROTTLED_PODS, metrics.registry_of(THROTTLED_PODS)).read(lambda: {(): len(queue.throttled())})
