"""Reports the start and the end of reservations in events, the log and a metric."""

from __future__ import annotations

import logging
from typing import TYPE_CHECKING, Final

from scheduler.api.objects import ObjectReference
from scheduler.cycle.reservations.holds import PREEMPTION, STARVATION

if TYPE_CHECKING:
    from scheduler.cycle.reservations.holds import Entry, Hold
    from scheduler.cycle.scheduler import Scheduler

log = logging.getLogger(__name__)

_REASONS: Final = {
    PREEMPTION: "another scheduler could take the room that its preemption frees",
    STARVATION: "another scheduler's pods that are behind it in the queue order took its room",
}


class Reports:
    """Records events on the pod and on the node. The node's events name no pod, since other tenants can read them."""

    def __init__(self, scheduler: Scheduler) -> None:
        self._state = scheduler.state
        self._recorders = scheduler.recorders
        self._ended = scheduler.metrics.reservations

    def began(self, hold: Hold, entry: Entry) -> None:
        """Report that a node has its taint."""
        node, source = entry.request.node, entry.source
        log.info("Node %s is reserved for %s (%s)", node, hold.holder, source.cause)
        reason = _REASONS.get(source.cause, source.cause)
        note = f'Node "{node}" is reserved for this pod for up to {source.timeout:g}s, because {reason}'
        self._record(entry, "Normal", "NodeReserved", note, f"Reserved for a pod for up to {source.timeout:g}s")

    def ended(self, hold: Hold, entry: Entry) -> None:
        """Report that a reservation which `began` is over."""
        request, cause = entry.request, entry.source.cause
        placed = self._state.pods.get(request.pod.uid)
        bound = placed is not None and placed.node_name == request.node and not self._state.is_assumed(placed.uid)
        result = "expired" if entry.expired else "bound" if bound else "released"
        log.info("The reservation of node %s for %s has ended: %s", request.node, hold.holder, result)
        self._ended.labels(cause, result).inc()
        if entry.expired:
            note = f'The reservation of node "{request.node}" ended after {entry.source.timeout:g}s without a bind'
            self._record(entry, "Warning", "ReservationExpired", note, note)

    def _record(self, entry: Entry, type_: str, reason: str, pod_note: str, node_note: str) -> None:
        pod, node = entry.request.pod, entry.request.node
        recorder = self._recorders[pod.scheduler_name]
        row = self._state.nodes.rows.get(node)
        uid = "" if row is None else self._state.nodes.node(row).metadata.uid
        reference = ObjectReference(api_version="v1", kind="Node", name=node, uid=uid)
        recorder.record(pod.reference, type=type_, reason=reason, action="Reserving", note=pod_note, related=reference)
        recorder.record(reference, type=type_, reason=reason, action="Reserving", note=node_note)
