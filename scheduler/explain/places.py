"""Finds which queue or scheduling stage pods are in."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.cycle.scheduler import Scheduler
    from scheduler.queue.entry import QueuedPod

ACTIVE: Final = "active"
BACKOFF: Final = "backoff"
UNSCHEDULABLE: Final = "unschedulable"
GATED: Final = "gated"
IN_FLIGHT: Final = "inFlight"
WAITING_ON_PERMIT: Final = "waitingOnPermit"
BINDING: Final = "binding"
ALONE: Final = "evaluated without the other members of its group"
"""The prefix of the note on the evaluation of a pod group's member."""


def queue_counts(scheduler: Scheduler) -> Mapping[str, int]:
    """Return the number of pods in each queue.

    No cycle runs during this call, so `inFlight` counts the pods that are waiting at Permit or binding.
    """
    waiting = len(scheduler.waiting)
    return {
        **scheduler.queue.counts(),
        WAITING_ON_PERMIT: waiting,
        BINDING: max(scheduler.binding - waiting, 0),
    }


def place_of(scheduler: Scheduler, entry: QueuedPod) -> str:
    """Return the name of the queue that holds a pod, or "" if it is in none."""
    if entry.gated:
        return GATED
    return scheduler.queue.place_of(entry.name)


def next_try(scheduler: Scheduler, entry: QueuedPod) -> float | None:
    """Return the time of a pod's next automatic retry in seconds since the epoch; None if gated or in flight."""
    queue = scheduler.queue
    place = place_of(scheduler, entry)
    if place == ACTIVE:
        return queue.now()
    if place == BACKOFF:
        return queue.backoff_until(entry)
    if place == UNSCHEDULABLE:
        return max(entry.timestamp, entry.flushed_at) + queue.longest_unschedulable
    return None
