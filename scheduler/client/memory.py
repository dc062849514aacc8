"""An in-memory cluster with the interfaces of a real one, for ``simulate`` and fast tests.

Objects are stored as given, by kind. Each change is delivered to the informers before the call that made it returns.
There is no network, latency or controller, so objects change only through explicit calls.
"""

from __future__ import annotations

import time
import uuid
from collections import deque
from datetime import UTC, datetime
from typing import TYPE_CHECKING, Any

import msgspec

from scheduler.api.conditions import is_terminating
from scheduler.api.kinds import manifest_of
from scheduler.api.objects import PodCondition
from scheduler.api.resources import CustomObject
from scheduler.client.errors import ApiError, BindConflictError, PodGoneError
from scheduler.client.informer import Informer, KeepPolicy
from scheduler.client.interface import EventSink, Source, Writer
from scheduler.client.kinds import PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES, PODS, Selection
from scheduler.client.kinds import resource as resource_for
from scheduler.client.memory_requests import apply_request

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping, Sequence

    from scheduler.api.objects import PersistentVolume, PersistentVolumeClaim, PodStatus
    from scheduler.client.interface import Event
    from scheduler.client.kinds import Key, Resource, T
    from scheduler.client.objectwriter import Manifest, ObjectRequest

__all__ = ["MemoryCluster", "MemoryWriter"]


class MemoryCluster(Source, EventSink):
    """An object store with informers (``interface.Source``) and synchronous writes that mimic the API server."""

    def __init__(self, objects: Iterable[Any] = (), *, now: Callable[[], float] = time.time) -> None:
        self._now = now
        self._version = 0
        self._second = (-1, "")
        self._objects: dict[str, dict[Key, Any]] = {}
        self._informers: dict[str, tuple[Informer[Any], Selection[Any]]] = {}
        self._deltas: deque[tuple[str, Any, Any]] = deque()
        self._delivering = False
        self.events: list[Event] = []
        for obj in objects:
            self.put(obj)

    # Reading.

    def informer(
        self,
        resource: Resource[T],
        *,
        selection: Selection[T] | None = None,
        keep: KeepPolicy | None = None,
        optional: bool = False,  # noqa: ARG002 (this cluster has every resource)
        isolated: bool = False,  # noqa: ARG002
    ) -> Informer[T]:
        """Return the informer of a resource; see ``interface.Source``. It is empty until ``sync`` is called."""
        path = resource.path()
        if path not in self._informers:
            informer = Informer(resource, keep or KeepPolicy.WHOLE)
            self._informers[path] = (informer, selection or Selection())
        return self._informers[path][0]

    def remove(self, resource: Resource[T]) -> None:
        """Discard the informer of a resource; see ``interface.Source``."""
        del self._informers[resource.path()]

    async def wait_for_sync(self, within: float) -> None:  # noqa: ARG002 (there is nothing to wait for)
        """Deliver the existing objects to all informers; see ``interface.Source``."""
        self.sync()

    def sync(self) -> None:
        """Deliver the existing objects to the informers that have not synced. Add handlers first."""
        for path, (informer, selection) in list(self._informers.items()):
            if not informer.has_synced:
                informer.begin_replace()
                for obj in list(self._objects.get(path, {}).values()):
                    if selection.matches is None or selection.matches(obj):
                        informer.upsert(obj)
                informer.end_replace()

    def get(self, resource: Resource[T], namespace: str, name: str) -> T | None:
        """Return the object, or None if it does not exist."""
        found: T | None = self._objects.get(resource.path(), {}).get((namespace, name))
        return found

    def list(self, resource: Resource[T]) -> list[T]:
        """Return all objects of a resource, in creation order."""
        return [*self._objects.get(resource.path(), {}).values()]

    # Writing.

    def put(self, obj: T) -> T:
        """Create or replace an object, and return the stored copy.

        Like the API server, this assigns a resource version and fills in a missing UID, creation timestamp and
        namespace ("default"). An update keeps the UID and the creation timestamp.
        """
        resource = resource_for(type(obj))
        meta = obj.metadata
        namespace = (meta.namespace or "default") if resource.namespaced else ""
        old = self.get(resource, namespace, meta.name)
        updated = old.metadata if old is not None and meta.uid in ("", old.metadata.uid) else None
        self._version += 1
        stored: T = msgspec.structs.replace(
            obj,  # type: ignore[type-var]  # every kind is a struct; the protocol can't say so
            metadata=msgspec.structs.replace(
                meta,
                namespace=namespace,
                uid=meta.uid or (updated.uid if updated else str(uuid.uuid4())),
                creation_timestamp=meta.creation_timestamp
                or (updated.creation_timestamp if updated else self._timestamp()),
                resource_version=str(self._version),
            ),
        )
        if isinstance(stored, CustomObject):  # its views have the previous metadata
            stored = msgspec.structs.replace(stored, views={})
        self._objects.setdefault(resource.path(), {})[(namespace, meta.name)] = stored
        self._deliver(resource.path(), old, stored)
        return stored

    def delete(self, resource: Resource[T], namespace: str, name: str) -> T | None:
        """Remove an object and return its last state, or None if it did not exist."""
        old: T | None = self._objects.get(resource.path(), {}).pop((namespace, name), None)
        if old is not None:
            self._version += 1
            self._deliver(resource.path(), old, None)
        return old

    def send(self, request: ObjectRequest) -> Manifest:
        """Apply a request for any object and return the response. Raises ApiError."""
        old = self.get(request.resource, request.namespace, request.name)
        new = apply_request(request, old, suffix=f"{self._version:05x}")
        if new is None:
            self.delete(request.resource, request.namespace, request.name)
            return {}
        unchanged = new is old
        return manifest_of(new if unchanged else self.put(new))

    def bind(
        self, namespace: str, name: str, uid: str, node: str, annotations: Mapping[str, str] | None = None
    ) -> None:
        """Bind a pod, or raise PodGoneError or BindConflictError.

        Follows the Binding subresource (pkg/registry/core/pod/storage/storage.go).
        """
        pod = self.get(PODS, namespace, name)
        if pod is None:
            raise PodGoneError(f'pods "{name}" not found')
        found = pod.metadata.uid
        if uid and found != uid:
            raise PodGoneError(f"Precondition failed: UID in precondition: {uid}, UID in object meta: {found}")
        reason = ""
        if is_terminating(pod):
            reason = f"pod {name} is being deleted, cannot be assigned to a host"
        elif pod.spec.node_name:
            reason = f'pod {name} is already assigned to node "{pod.spec.node_name}"'
        elif pod.spec.scheduling_gates:
            reason = f"pod {name} has non-empty .spec.schedulingGates"
        if reason:
            raise BindConflictError(f'Operation cannot be fulfilled on pods/binding "{name}": {reason}')
        scheduled = PodCondition(type="PodScheduled", status="True", last_transition_time=self._timestamp())
        status = _with_conditions(pod.status, [scheduled])
        status = msgspec.structs.replace(status, nominated_node_name="")
        if annotations:
            metadata = msgspec.structs.replace(pod.metadata, annotations={**pod.metadata.annotations, **annotations})
            pod = msgspec.structs.replace(pod, metadata=metadata)
        self.put(msgspec.structs.replace(pod, spec=msgspec.structs.replace(pod.spec, node_name=node), status=status))

    def patch_pod_status(
        self,
        namespace: str,
        name: str,
        uid: str,
        *,
        conditions: Sequence[PodCondition] = (),
        nominated_node_name: str | None = None,
    ) -> None:
        """Set a pod's conditions and nominated node. Do nothing if the pod is deleted, replaced or bound."""
        pod = self.get(PODS, namespace, name)
        if pod is None or pod.metadata.uid != uid or pod.spec.node_name:
            return
        status = _with_conditions(pod.status, conditions)
        if nominated_node_name is not None:
            status = msgspec.structs.replace(status, nominated_node_name=nominated_node_name)
        if status != pod.status:
            self.put(msgspec.structs.replace(pod, status=status))

    def set_pod_condition(self, namespace: str, name: str, uid: str, condition: PodCondition) -> bool:
        """Set a condition of a bound or unbound pod. Return False if it was deleted or replaced."""
        pod = self.get(PODS, namespace, name)
        if pod is None or pod.metadata.uid != uid:
            return False
        self.put(msgspec.structs.replace(pod, status=_with_conditions(pod.status, [condition])))
        return True

    def delete_pod(self, namespace: str, name: str, uid: str) -> bool:
        """Remove a pod immediately, since there is no kubelet. Return False if it was deleted or replaced."""
        pod = self.get(PODS, namespace, name)
        if pod is None or pod.metadata.uid != uid:
            return False
        self.delete(PODS, namespace, name)
        return True

    def update_volume(self, volume: PersistentVolume) -> PersistentVolume:
        """Write a volume's claimRef and annotations. Raises ApiError if it is missing or its version differs."""
        stored = self._stored(PERSISTENT_VOLUMES, volume)
        spec = msgspec.structs.replace(stored.spec, claim_ref=volume.spec.claim_ref)
        return self.put(msgspec.structs.replace(_annotated(stored, volume), spec=spec))

    def update_claim(self, claim: PersistentVolumeClaim) -> PersistentVolumeClaim:
        """Write a claim's annotations. Raises ApiError if it is missing or its version differs."""
        return self.put(_annotated(self._stored(PERSISTENT_VOLUME_CLAIMS, claim), claim))

    def create_event(self, event: Event) -> None:
        """Append the event to ``events``."""
        self.events.append(event)

    def patch_event(self, event: Event) -> None:
        """Replace the event of this name in ``events``, or add it."""
        for index, known in enumerate(self.events):
            if (known.namespace, known.name) == (event.namespace, event.name):
                self.events[index] = event
                return
        self.events.append(event)

    def _stored(self, resource: Resource[T], obj: T) -> T:
        meta, plural = obj.metadata, resource.plural
        found = self.get(resource, meta.namespace, meta.name)
        if found is None:
            raise ApiError(404, "NotFound", f'{plural} "{meta.name}" not found')
        if found.metadata.resource_version != meta.resource_version:
            reason = "the object has been modified; please apply your changes to the latest version and try again"
            message = f'Operation cannot be fulfilled on {plural} "{meta.name}": {reason}'
            raise ApiError(409, "Conflict", message)
        return found

    def _timestamp(self) -> str:
        second = int(self._now())
        if second != self._second[0]:
            self._second = (second, datetime.fromtimestamp(second, tz=UTC).strftime("%Y-%m-%dT%H:%M:%SZ"))
        return self._second[1]

    def _deliver(self, path: str, old: Any, new: Any) -> None:
        """Notify the informer. Changes made by handlers are delivered after the change that triggered them."""
        self._deltas.append((path, old, new))
        if self._delivering:
            return
        self._delivering = True
        try:
            while self._deltas:
                self._deliver_one(*self._deltas.popleft())
        finally:
            self._delivering = False

    def _deliver_one(self, path: str, old: Any, new: Any) -> None:
        informer, selection = self._informers.get(path, (None, None))
        if informer is None or selection is None or not informer.has_synced:
            return
        if new is not None and (selection.matches is None or selection.matches(new)):
            informer.upsert(new)
        else:
            last = new if new is not None else old
            informer.remove((last.metadata.namespace, last.metadata.name), last)


class MemoryWriter(Writer):
    """Adapts a MemoryCluster's synchronous writes to ``interface.Writer``."""

    bind_annotations = None

    def __init__(self, cluster: MemoryCluster) -> None:
        self._cluster = cluster

    async def bind(self, namespace: str, name: str, uid: str, node: str) -> None:
        """Bind a pod; see ``interface.Writer``."""
        self._bind(namespace, name, uid, node)

    def _bind(self, namespace: str, name: str, uid: str, node: str) -> None:
        self._cluster.bind(namespace, name, uid, node, self.bind_annotations(uid) if self.bind_annotations else None)

    def bind_soon(self, namespace: str, name: str, uid: str, node: str, told: Callable[[bool], None]) -> bool:
        """Return False, so that the caller uses ``bind``; see ``interface.Writer``."""
        del namespace, name, uid, node, told
        return False

    async def set_pod_condition(
        self, namespace: str, name: str, uid: str, condition: PodCondition, *, present: Sequence[str] = ()
    ) -> bool:
        """Set a pod's condition; see ``interface.Writer``."""
        del present  # the cluster always preserves the order
        return self._cluster.set_pod_condition(namespace, name, uid, condition)

    async def delete_pod(self, namespace: str, name: str, uid: str) -> bool:
        """Delete a pod; see ``interface.Writer``."""
        return self._cluster.delete_pod(namespace, name, uid)

    def pending_status(self, uid: str) -> None:
        """Return None, because writes are synchronous; see ``interface.Writer``."""

    async def status_written(self, uid: str) -> None:
        """Return immediately, because writes are synchronous; see ``interface.Writer``."""

    def patch_pod_status(
        self,
        namespace: str,
        name: str,
        uid: str,
        *,
        conditions: Sequence[PodCondition] = (),
        nominated_node_name: str | None = None,
    ) -> None:
        """Patch a pod's status; see ``interface.Writer``."""
        self._cluster.patch_pod_status(
            namespace, name, uid, conditions=conditions, nominated_node_name=nominated_node_name
        )

    async def send(self, request: ObjectRequest) -> Manifest:
        """Apply a request for any object; see ``interface.Writer``."""
        return self._cluster.send(request)

    async def update_volume(self, volume: PersistentVolume) -> PersistentVolume:
        """Reserve a volume; see ``interface.Writer``."""
        return self._cluster.update_volume(volume)

    async def update_claim(self, claim: PersistentVolumeClaim) -> PersistentVolumeClaim:
        """Annotate a claim; see ``interface.Writer``."""
        return self._cluster.update_claim(claim)

    def create_event(self, event: Event) -> None:
        """Store an event; see ``interface.EventSink``."""
        self._cluster.create_event(event)

    def patch_event(self, event: Event) -> None:
        """Store an event's series; see ``interface.EventSink``."""
        self._cluster.patch_event(event)


def _with_conditions(status: PodStatus, conditions: Sequence[PodCondition]) -> PodStatus:
    by_type = {condition.type: condition for condition in status.conditions}
    for condition in conditions:
        known = by_type.get(condition.type)
        if condition.last_transition_time is None and known is not None:
            condition = msgspec.structs.replace(condition, last_transition_time=known.last_transition_time)
        by_type[condition.type] = condition
    return msgspec.structs.replace(status, conditions=tuple(by_type.values()))


def _annotated(stored: T, wanted: T) -> T:
    annotations = {**stored.metadata.annotations, **wanted.metadata.annotations}
    metadata = msgspec.structs.replace(stored.metadata, annotations=annotations)
    changed: T = msgspec.structs.replace(stored, metadata=metadata)  # type: ignore[type-var]  # as in `put`
    return changed
