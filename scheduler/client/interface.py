"""The interfaces through which the scheduler reads from and writes to a cluster.

They are implemented for a real API server (``informers.Informers``, ``dispatcher.Dispatcher``) and for the in-memory
cluster (``memory.MemoryCluster``, ``memory.MemoryWriter``).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Protocol

import msgspec

from scheduler.api.objects import Model, ObjectReference

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence

    from scheduler.api.objects import PersistentVolume, PersistentVolumeClaim, PodCondition
    from scheduler.client.informer import Informer, KeepPolicy
    from scheduler.client.kinds import Resource, Selection, T
    from scheduler.client.objectwriter import Manifest, ObjectRequest
    from scheduler.client.status import StatusPatch

__all__ = ["Event", "EventSeries", "EventSink", "Source", "Writer"]


class EventSeries(Model, frozen=True, omit_defaults=True):
    """An events.k8s.io/v1 EventSeries: the number of occurrences and the last one's time (RFC 3339, microseconds)."""

    count: int
    last_observed_time: str


class Event(Model, frozen=True, omit_defaults=True):
    """An events.k8s.io/v1 Event without server-populated fields. Times are RFC 3339 strings."""

    name: str
    namespace: str
    event_time: str
    reporting_controller: str
    reporting_instance: str
    action: str
    reason: str
    regarding: ObjectReference
    type: str
    note: str = ""
    related: ObjectReference | None = None
    series: EventSeries | None = None
    annotations: dict[str, str] = msgspec.field(default_factory=dict)


class Source(Protocol):
    """Provides the informers of a cluster."""

    def informer(
        self,
        resource: Resource[T],
        *,
        selection: Selection[T] | None = None,
        keep: KeepPolicy | None = None,
        optional: bool = False,
        isolated: bool = False,
    ) -> Informer[T]:
        """Return the informer of a resource. The first call creates it; the options of later calls are ignored.

        With ``optional``, a resource that the server does not serve is treated as empty. With ``isolated``, one that
        cannot be watched sets ``Informer.error`` instead, and does not delay ``wait_for_sync``.
        """

    def remove(self, resource: Resource[T]) -> None:
        """Stop and discard the informer of a resource."""

    async def wait_for_sync(self, within: float) -> None:
        """Return when all informers have delivered their first list.

        Raises SyncTimeoutError after ``within`` seconds; it names the resources that are missing and why.
        """


class EventSink(Protocol):
    """Accepts events without blocking or raising. Events that cannot be written are dropped and counted."""

    def create_event(self, event: Event) -> None:
        """Write a new event."""

    def patch_event(self, event: Event) -> None:
        """Patch an event's series, or create the event if it no longer exists."""


class Writer(EventSink, Protocol):
    """Performs the scheduler's writes to a cluster."""

    bind_annotations: Callable[[str], Mapping[str, str] | None] | None = None
    """Maps a pod's UID to the annotations that its bind adds to it, in the same write."""

    async def bind(self, namespace: str, name: str, uid: str, node: str) -> None:
        """Bind the pod to the node, and return once the bind is confirmed.

        Raises PodGoneError, BindConflictError, BindAbortedError or BindTimeoutError (all BindError), or ApiError for
        any other rejection.
        """

    def bind_soon(self, namespace: str, name: str, uid: str, node: str, told: Callable[[bool], None]) -> bool:
        """Start a bind without a task. Return False if the request cannot be sent immediately.

        ``told`` is called later with whether the bind is confirmed, and must not raise. If it is not confirmed, call
        ``bind`` to retry or to get the error.
        """

    def patch_pod_status(
        self,
        namespace: str,
        name: str,
        uid: str,
        *,
        conditions: Sequence[PodCondition] = (),
        nominated_node_name: str | None = None,
    ) -> None:
        """Set conditions (by type) and, unless None, ``status.nominatedNodeName``; an empty name clears it.

        Does not wait. Unsent patches of the same pod are merged. No patch is sent after a bind of the pod has started,
        unless that bind failed.
        """

    def pending_status(self, uid: str) -> StatusPatch | None:
        """Return the pod's queued and in-flight status patches merged into one, or None if there are none."""

    async def status_written(self, uid: str) -> None:
        """Wait until the pod's queued and in-flight status patches have succeeded or failed."""

    async def set_pod_condition(
        self, namespace: str, name: str, uid: str, condition: PodCondition, *, present: Sequence[str] = ()
    ) -> bool:
        """Set one condition of a bound or unbound pod, and wait for the write.

        ``present`` lists the pod's current condition types. Their order is preserved, and a new type is appended.
        Returns False if the pod was deleted. Raises ApiError (a conflict if the pod was replaced) or TransportError.
        """

    async def delete_pod(self, namespace: str, name: str, uid: str) -> bool:
        """Delete the pod. Return False if it was already deleted or replaced. Raises ApiError or TransportError."""

    async def send(self, request: ObjectRequest) -> Manifest:
        """Send a request for any object and return the response. Raises ApiError or TransportError."""

    async def update_volume(self, volume: PersistentVolume) -> PersistentVolume:
        """Write the volume's claimRef and annotations, and return the updated volume.

        Raises ApiError (a conflict if the resource version has changed) or TransportError.
        """

    async def update_claim(self, claim: PersistentVolumeClaim) -> PersistentVolumeClaim:
        """Write the claim's annotations, and return the updated claim. Raises the errors of ``update_volume``."""
