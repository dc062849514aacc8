"""Decides whether a pod may preempt, and which pods (default_preemption.go, PodEligibleToPreemptOthers)."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.framework.status import Code

if TYPE_CHECKING:
    from scheduler.cache.pods import PodInfo
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.diagnosis import Rejections

NEVER: Final = "not eligible due to preemptionPolicy=Never."
VICTIM_TERMINATING: Final = "not eligible due to a terminating pod on the nominated node."


def why_not_eligible(cycle: Cycle, rejections: Rejections) -> str:
    """Return why the pod may not preempt now, or "" if it may."""
    if cycle.pod.preemption_policy == "Never":
        return NEVER
    row = awaited_row(cycle, rejections)
    leaving = row is not None and any(other.terminating and other.preempted for other in possible_victims(cycle, row))
    return VICTIM_TERMINATING if leaving else ""


def awaited_row(cycle: Cycle, rejections: Rejections) -> int | None:
    """Return the row of the pod's nominated node, if waiting for its victims can still help."""
    row = cycle.state.nodes.rows.get(cycle.pod.nominated_node_name)
    if row is None:
        return None
    # If the nominated node has become unresolvable, the pod may preempt elsewhere while its victims terminate.
    status = rejections.status_of(row) if rejections.evaluated[row] else rejections.absent
    return None if status is not None and status.code is Code.UNSCHEDULABLE_AND_UNRESOLVABLE else row


def possible_victims(cycle: Cycle, row: int) -> list[PodInfo]:
    """Return the pods of a node whose priority is below that of the pod to be placed."""
    priority, state = cycle.pod.priority, cycle.state
    return [other for other in state.pods.on_node(state.nodes.name(row)) if other.priority < priority]
