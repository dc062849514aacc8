"""Applies informer events to the cluster state and the queue (pkg/scheduler/eventhandlers.go)."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Any

from scheduler.api.conditions import is_terminal
from scheduler.api.reservation import without_reservation
from scheduler.api.unreadable import require_complete
from scheduler.cache.nodes import allocatable_amounts
from scheduler.cycle.cluster_events import (
    ASSIGNED_POD_ADD,
    ASSIGNED_POD_DELETE,
    ASSIGNED_POD_UPDATE,
    NODE_ADD,
    NODE_DELETE,
    UNSCHEDULED_POD_ADD,
    UNSCHEDULED_POD_DELETE,
    UNSCHEDULED_POD_UPDATE,
    node_events,
    pod_events,
)
from scheduler.cycle.deferred_resizes import GATE as RESIZE_PREEMPTION
from scheduler.cycle.isolation import ObjectErrors, node_placeholder, pod_placeholder
from scheduler.framework.events import ActionType, ClusterEvent, EventResource

if TYPE_CHECKING:
    from collections.abc import Callable, Collection

    from scheduler.api.objects import Namespace, Node, Pod
    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.metrics.instruments import HistogramSeries


class EventHandlers:
    """Informer event handlers. Each takes (old, new): `old` is None for an add, and `new` is None for a delete.

    `responsible` are the scheduler names of the profiles.

    Each handler reads its object completely before it changes the state, and isolates an object that cannot be read.
    An exception after that point is a bug that may have corrupted the state, so it propagates.
    """

    def __init__(self, scheduler: Scheduler, responsible: Collection[str]) -> None:
        self._scheduler = scheduler
        self._state = scheduler.state
        self._queue = scheduler.queue
        self._responsible = frozenset(responsible)
        self._handling: dict[str, HistogramSeries] = {}
        self.on_bound: Callable[[PodInfo], None] | None = None
        """Called with each pod that is new on its node, or no longer only assumed there."""
        self.errors = ObjectErrors(scheduler)
        self._queue.plugin_errors.on_error = self.errors.plugin_failed
        self._warns_of_resizes = scheduler.handle is not None and scheduler.handle.feature_enabled(RESIZE_PREEMPTION)

    # nodes

    def node(self, _old: Node | None, new: Node | None) -> None:
        """Handle a node add, update or delete. The previous version comes from the cluster state.

        The scheduler's own reservation taint is meant for others, so the state never has it.
        """
        start = time.perf_counter()
        name = (new or _old).metadata.name  # type: ignore[union-attr]
        row = self._state.nodes.rows.get(name)
        old = None if row is None else self._state.nodes.node(row)
        if new is None:
            if old is not None:
                self.errors.clear(old)
                self._queue.move_all(NODE_DELETE, old, None)
                self._state.remove_node(name)
                self._observe_duration(NODE_DELETE, start)
            return
        new = without_reservation(new, self._scheduler.recorders)
        try:
            require_complete(new.metadata)
            allocatable_amounts(new)
        except Exception as exc:
            self.errors.report(new, exc, "it accepts no new pods")
            new = node_placeholder(new)
        else:
            self.errors.clear(new)
        self._state.set_node(new)
        if old is None:
            self._queue.move_all(NODE_ADD, None, new)
            self._observe_duration(NODE_ADD, start)
            return
        for event in node_events(old, new):
            self._queue.move_all(event, old, new)
            self._observe_duration(event, start)

    # pods

    def pod(self, old: Pod | None, new: Pod | None) -> None:
        """Handle a pod add, update or delete. Only the metadata of `old` is read."""
        if new is None:
            assert old is not None
            self.errors.clear(old)
            self._forget_pod(old.metadata.uid)
            return
        pod = self._read_pod(new)
        if pod is not None:
            self._set_pod(new, pod)

    def _set_pod(self, new: Pod, pod: PodInfo) -> None:
        group_schedulers = self._scheduler.group_schedulers.values()
        for groups in group_schedulers:
            groups.set_member(pod)
        if not pod.node_name:
            self._state.pending.set(pod)
        if group_schedulers and is_terminal(new):  # watched only for their groups
            self._pod_gone(pod.uid)
        elif pod.node_name:
            self._assigned(pod)
            if self._warns_of_resizes and pod.scheduler_name in self._responsible:
                self.errors.resizes.set(new, pod)
        elif pod.scheduler_name in self._responsible:
            self._unassigned(pod)
        elif pod.terminating and self._state.is_assumed(pod.uid):
            self._assumed_gone(pod.uid)
        if pod.group and pod.node_name:
            self._queue.group_changed(pod.group_key)
        for groups in group_schedulers:
            groups.set_pod(new, pod)

    def _read_pod(self, pod: Pod) -> PodInfo | None:
        """Return the record of a pod, or isolate the pod and return None."""
        try:
            require_complete(pod.metadata)
            record = self._state.info(pod)
        except Exception as exc:
            self._isolate_pod(pod, exc)
            return None
        self.errors.clear(pod)
        return record

    def _isolate_pod(self, pod: Pod, exc: Exception) -> None:
        uid = pod.metadata.uid
        assumed, known = self._state.is_assumed(uid), self._state.pods.get(uid)
        node_name = pod.spec.node_name or (known.node_name if known is not None and not assumed else "")
        if node_name:
            self.errors.report(pod, exc, f"node {node_name} accepts no new pods")
            self._set_pod(pod, pod_placeholder(pod, node_name, self._state))
        elif assumed:  # its bind may be in flight, so it stays assumed
            self.errors.report(pod, exc, "this version is ignored")
        else:
            self.errors.report(pod, exc, "it is ignored until it changes")
            self._forget_pod(uid)

    def _forget_pod(self, uid: str) -> None:
        self._pod_gone(uid)
        for groups in self._scheduler.group_schedulers.values():
            groups.remove_pod(uid)

    def _assigned(self, pod: PodInfo) -> None:
        start = time.perf_counter()
        was_assumed = self._state.is_assumed(pod.uid)
        old = self._state.set_pod(pod)
        self._state.pending.remove(pod.uid)
        if old is None or was_assumed:
            self._queue.move_all(ASSIGNED_POD_ADD, None, pod)
            if self.on_bound is not None:
                self.on_bound(pod)
            self._observe_duration(ASSIGNED_POD_ADD, start)
        else:
            for event in pod_events(old, pod, target=False):
                self._queue.move_all(event, old, pod)
                self._observe_duration(event, start)
            if old.usage.unknown and not pod.usage.unknown:  # its node accepts pods again
                self._queue.move_all(ASSIGNED_POD_DELETE, old, None)
            self._observe_duration(ASSIGNED_POD_UPDATE, start)
        start = time.perf_counter()
        unscheduled = self._scheduler.unscheduled.remove(pod.uid)
        if unscheduled is not None:
            if not was_assumed:  # an assumed pod has already left the queue
                self._queue.delete(unscheduled)
            self._observe_duration(UNSCHEDULED_POD_DELETE, start)

    def _unassigned(self, pod: PodInfo) -> None:
        start = time.perf_counter()
        old = self._scheduler.unscheduled.get(pod.uid)
        self._scheduler.unscheduled.set(pod)
        if old is None:
            self._queue.add(pod)
            self._observe_duration(UNSCHEDULED_POD_ADD, start)
            return
        if old.resource_version == pod.resource_version and pod.resource_version:
            return
        if self._state.is_assumed(pod.uid):
            if pod.terminating and not old.terminating:
                self._assumed_gone(pod.uid)
        else:
            self._queue.update(old, pod, pod_events(old, pod, target=True))
            if old.nominated_node_name and old.nominated_node_name != pod.nominated_node_name:
                self._nomination_gone(old)
        for event in {UNSCHEDULED_POD_UPDATE, *pod_events(old, pod, target=False)}:
            self._observe_duration(event, start)

    def _pod_gone(self, uid: str) -> None:
        start = time.perf_counter()
        self._state.pending.remove(uid)
        unscheduled = self._scheduler.unscheduled.remove(uid)
        if unscheduled is not None:
            self._queue.delete(unscheduled)
            if self._state.is_assumed(uid):
                self._assumed_gone(uid)
            elif unscheduled.nominated_node_name:
                self._nomination_gone(unscheduled)
            self._observe_duration(UNSCHEDULED_POD_DELETE, start)
            return
        self.errors.resizes.remove(uid)
        old = self._state.remove_pod(uid)
        if old is not None:
            self._queue.move_all(ASSIGNED_POD_DELETE, old, None)
            self._observe_duration(ASSIGNED_POD_DELETE, start)

    def _nomination_gone(self, pod: PodInfo) -> None:
        """Requeue pods of equal or lower priority, for which the pod's nomination blocked capacity."""
        self._queue.move_all(ASSIGNED_POD_DELETE, pod, None, only=lambda other: other.priority <= pod.priority)

    def _assumed_gone(self, uid: str) -> None:
        """Release the resources of an assumed pod that is being deleted (handleAssumedPodDeletion)."""
        placed = self._state.pods.get(uid)
        if placed is None:
            return
        if not self._scheduler.waiting.reject(uid):
            self._state.forget(uid)
        self._queue.move_all(ASSIGNED_POD_DELETE, placed, None)

    # everything else

    def namespace(self, old: Namespace | None, new: Namespace | None) -> None:
        """Handle a namespace add, update or delete."""
        if not self._is_readable(old, new):
            return
        if new is not None:
            self._state.set_namespace(new)
        elif old is not None:
            self._state.remove_namespace(old.metadata.name)

    def other(self, kind: str, old: Any, new: Any) -> None:
        """Handle an add, update or delete of any other kind that plugins read."""
        if not self._is_readable(old, new):
            return
        start = time.perf_counter()
        if old is not None:  # the informer's previous version may be one that was ignored
            meta = old.metadata
            old = self._state.objects.get(kind, meta.namespace, meta.name) or (old if new is None else None)
        if new is not None:
            self._state.set_object(kind, new)
        else:
            self._state.remove_object(kind, old.metadata.namespace, old.metadata.name)
        action = ActionType.DELETE if new is None else ActionType.ADD if old is None else ActionType.UPDATE
        event = ClusterEvent(EventResource.of(kind), action)
        if self._queue.hints.hints(event):
            self._queue.move_all(event, old, new)
            self._observe_duration(event, start)

    def _is_readable(self, old: Any, new: Any) -> bool:
        """Return whether a change can be applied. If not, report it; the last readable version stays in the state."""
        try:
            if new is not None:
                require_complete(new.metadata)
        except ValueError as exc:
            self.errors.report(new, exc, "this version is ignored")
            return False
        self.errors.clear(new or old)
        return True

    def _observe_duration(self, event: ClusterEvent, start: float) -> None:
        series = self._handling.get(event.label)
        if series is None:
            series = self._handling[event.label] = self._scheduler.metrics.event_handling_duration.labels(event.label)
        series.observe(time.perf_counter() - start)
