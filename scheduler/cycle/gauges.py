"""Gauges that are read from the scheduler at scrape time."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.cycle.scheduler import Scheduler

POD_POPPED: Final = "PodPopped"
"""The label under which inflight_events counts the in-flight pods themselves."""

_BINDING: Final = "binding"
_PRIORITIZING_EXTENDER: Final = "prioritizing_extender"

if TYPE_CHECKING:
    Values = Mapping[tuple[str, ...], float]


def wire(scheduler: Scheduler) -> None:
    """Register the callbacks for the gauges of the queue, cache, in-flight events and binding cycles."""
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
