"""Isolates objects that cannot be read: reports them, and builds placeholders that keep pods off affected nodes."""

from __future__ import annotations

import logging
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from scheduler.api.node import NodeStatus
from scheduler.api.objects import Node, ObjectReference, Pod, PodSpec
from scheduler.api.resources import resource_of
from scheduler.cycle.deferred_resizes import DeferredResizes

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.cycle.scheduler import Scheduler

log = logging.getLogger(__name__)

_MAX_NOTE_BYTES: Final = 1024
_MAX_PRIORITY: Final = 2**31 - 1


class ObjectErrors:
    """Reports each unreadable object with a log line, a Warning event and `berth_object_errors_total`."""

    def __init__(self, scheduler: Scheduler) -> None:
        self._scheduler = scheduler
        self._isolated: dict[tuple[type, str, str], tuple[ObjectReference, str]] = {}
        self._repeats = 0
        self.raise_as: Callable[[str], Exception] | None = None
        """If set, `report` raises this instead. For simulations, whose results would be wrong without the object."""
        self.resizes = DeferredResizes(self._warn_pod, logs=lambda: self.raise_as is None)

    def report(self, item: Any, exc: Exception, consequence: str) -> None:
        """Count a version of an object that cannot be read. Log it and record an event unless the error is the same."""
        resource, meta = resource_of(type(item)), item.metadata
        subject = f"{resource.kind} {meta.namespace}/{meta.name}" if meta.namespace else f"{resource.kind} {meta.name}"
        if self.raise_as is not None:
            raise self.raise_as(f"{subject}: {exc}") from exc
        self._scheduler.metrics.object_errors.labels(resource.kind).inc()
        reference = ObjectReference(
            api_version=resource.api_version, kind=resource.kind, namespace=meta.namespace, name=meta.name, uid=meta.uid
        )
        note = f"{subject} cannot be read, so {consequence}: {exc}"
        if self._isolated.get(_key(item)) != (reference, note):
            self._isolated[_key(item)] = reference, note
            log.error("%s", note, exc_info=None if isinstance(exc, ValueError) else exc)
            self._warn(reference, "UnreadableObject", note)

    def clear(self, item: Any) -> None:
        """Forget the error of an object that was deleted or is readable again."""
        if self._isolated:
            self._isolated.pop(_key(item), None)

    def repeat_events(self) -> None:
        """Record the events of isolated objects and gated pods again. A new leader calls this: a standby sends none."""
        self._repeats += 1
        self.resizes.repeat_events()
        for reference, note in self._isolated.values():
            self._warn(reference, "UnreadableObject", note)
        for entry in self._scheduler.queue.pending()["gated"]:
            if entry.last_message.startswith("running PreEnqueue plugin"):
                self.plugin_failed(entry.pod, entry.last_message)

    def plugin_failed(self, pod: PodInfo, message: str) -> None:
        """Record an event for a pod on which a queue plugin raised an exception."""
        self._warn_pod(pod, "PluginError", message)

    def _warn_pod(self, pod: PodInfo, reason: str, note: str) -> None:
        self._warn(pod.reference, reason, note, pod.scheduler_name)

    def _warn(self, reference: ObjectReference, reason: str, note: str, profile: str = "") -> None:
        recorders = self._scheduler.recorders
        recorder = recorders.get(profile) or next(iter(recorders.values()))
        note = note.encode(errors="replace")[:_MAX_NOTE_BYTES].decode(errors="ignore")
        # The recorder only counts repetitions of an event. A new version makes it write one.
        version = f"{self._repeats}:{note}"
        recorder.record(reference, type="Warning", reason=reason, action="Scheduling", note=note, version=version)


def pod_placeholder(pod: Pod, node_name: str, state: ClusterState) -> PodInfo:
    """Return the record for an unreadable placed pod. It closes its node to new pods and is never preempted.

    It keeps what constrains pods on other nodes (labels, affinity and volumes), from the last readable version if
    there was one.
    """
    record = state.pods.get(pod.metadata.uid)
    if record is None:
        minimal = Pod(metadata=replace(pod.metadata, creation_timestamp=None))
        record = state.info(minimal)
        with suppress(Exception):  # these fields may be the cause of the error that was just reported
            record = state.info(replace(minimal, spec=PodSpec(affinity=pod.spec.affinity, volumes=pod.spec.volumes)))
    return replace(
        record.on(node_name),
        usage=replace(record.usage, unknown=True),
        priority=_MAX_PRIORITY,
        resource_version=pod.metadata.resource_version,
    )


def node_placeholder(node: Node) -> Node:
    """Return a cordoned copy of an unreadable node with no capacity. Its pods still count in its topology domains."""
    return Node(metadata=node.metadata, spec=replace(node.spec, unschedulable=True), status=NodeStatus())


def _key(item: Any) -> tuple[type, str, str]:
    return type(item), item.metadata.namespace, item.metadata.name
