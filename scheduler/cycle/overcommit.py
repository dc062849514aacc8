"""Reports each bind, by any scheduler, that overcommits a node on which Berth has a pod."""

from __future__ import annotations

import logging
from typing import TYPE_CHECKING

from scheduler.api.objects import ObjectReference
from scheduler.cycle.rivals.contention import ports_conflict

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.scheduler import Scheduler

log = logging.getLogger(__name__)


class OvercommitReporter:
    """Records a NodeOvercommitted event on the pod and on the node, and counts it.

    `listing` returns whether pods are being listed. A list delivers new pods before it removes the deleted ones, so
    nothing is reported meanwhile.
    """

    def __init__(self, scheduler: Scheduler, listing: Callable[[], bool]) -> None:
        self._state = scheduler.state
        self._recorders = scheduler.recorders
        self._listing = listing
        self._count = scheduler.metrics.node_overcommits.labels()

    def bound(self, pod: PodInfo) -> None:
        """Check the node of a pod that the watch has just shown as bound."""
        if not self._may_exceed(pod) or pod.scheduled_condition is None or self._listing():
            return  # A pod that was created with a node name has no condition: no scheduler has placed it.
        state, node = self._state, pod.node_name
        pods = [other for other in state.pods.on_node(node) if not state.is_assumed(other.uid)]
        own = next((other.scheduler_name for other in pods if other.scheduler_name in self._recorders), None)
        if own is None or not (exceeded := self._exceeded(pod, pods)):
            return
        note = f'node "{node}" is overcommitted ({", ".join(exceeded)}), so its kubelet may reject a pod'
        log.warning("After the bind of pod %s, %s", pod.key, note)
        self._count.inc()
        uid = state.nodes.node(pod.row).metadata.uid
        for regarding in (pod.reference, ObjectReference(api_version="v1", kind="Node", name=node, uid=uid)):
            self._recorders[own].record(
                regarding, type="Warning", reason="NodeOvercommitted", action="Binding", note=note
            )

    def _may_exceed(self, pod: PodInfo) -> bool:
        """Return False if the pod fits even with the assumed pods counted, which is the common case."""
        nodes, row = self._state.nodes, pod.row
        if pod.node_name not in nodes.rows:
            return False
        if pod.usage.ports or nodes.pod_count.item(row) > nodes.allowed_pods.item(row):
            return True
        indices = map(nodes.lookup, pod.usage.requests)
        return any(nodes.requested.item(index, row) > nodes.allocatable.item(index, row) for index in indices)

    def _exceeded(self, pod: PodInfo, pods: list[PodInfo]) -> list[str]:
        """Return what the pod asks for and the node has too little of. Devices back what a node does not offer."""
        nodes, row = self._state.nodes, pod.row
        exceeded = [
            name
            for name, amount in sorted(pod.usage.requests.items())
            if amount
            and 0 < nodes.allocatable.item(nodes.lookup(name), row) < sum(p.usage.requests.get(name, 0) for p in pods)
        ]
        if 0 < nodes.allowed_pods.item(row) < len(pods):
            exceeded.append("pods")
        if any(other is not pod and ports_conflict(pod, other) for other in pods):
            exceeded.append("host ports")
        return exceeded
