"""Dispatches the scheduler's API writes. Binds have priority, and each pod's writes stay in order."""

from __future__ import annotations

import asyncio
import random
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

import msgspec

from scheduler.client import claim_protobuf
from scheduler.client.annotationwriter import AnnotationWriter
from scheduler.client.binding import Binder, BindSettings
from scheduler.client.errors import ApiError, BindError
from scheduler.client.eventwriter import EventSettings, EventWriter
from scheduler.client.interface import Writer
from scheduler.client.kinds import PODS, RESOURCE_CLAIMS
from scheduler.client.slots import Rank, Slots
from scheduler.client.status import StatusPatch
from scheduler.client.statuswriter import StatusWriter
from scheduler.client.transport.session import JSON, MERGE_PATCH
from scheduler.client.volumewriter import VolumeWriter

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Mapping, Sequence

    from scheduler.api.objects import PersistentVolume, PersistentVolumeClaim, PodCondition
    from scheduler.client.interface import Event
    from scheduler.client.objectwriter import Manifest, ObjectRequest
    from scheduler.client.transport.session import Session

__all__ = ["Dispatcher", "WriteSettings"]


@dataclass(frozen=True, slots=True)
class WriteSettings:
    """Concurrency limits, timeouts and retries of API writes. Times are in seconds.

    In a burst, binds are sent in batches of about 30 (`app.pacing`), and their responses are read one or two batches
    later. By default the API server allows 200 mutating requests in flight. See `Slots` for each namespace's share.
    """

    concurrency: int = 192
    reserved_for_binds: int = 96
    request_timeout: float = 30.0
    attempts: int = 4
    backoff_base: float = 0.05
    backoff_cap: float = 5.0
    bind: BindSettings = field(default_factory=BindSettings)
    events: EventSettings = field(default_factory=EventSettings)


class Dispatcher(Writer):
    """The ``interface.Writer`` for a real cluster.

    Events and annotations use ``event_session``, if given, so that they have a separate rate limit like
    kube-scheduler's events. ``on_event_dropped`` is called for each event that is not written, and ``on_event_sent``
    for each event that is sent without a task. See ``StatusWriter`` for ``unbound_version``.
    """

    bind_annotations = None

    def __init__(
        self,
        session: Session,
        *,
        event_session: Session | None = None,
        settings: WriteSettings | None = None,
        on_event_dropped: Callable[[], None] | None = None,
        on_event_sent: Callable[[], None] = lambda: None,
        rng: random.Random | None = None,
        unbound_version: Callable[[str], str] | None = None,
    ) -> None:
        self._session = session
        self._settings = settings or WriteSettings()
        self._rng = rng or random.Random()
        self._slots = Slots(self._settings.concurrency, reserved=self._settings.reserved_for_binds)
        self.bind_obstacle: Callable[[str], str] = lambda _uid: ""
        """Maps a pod's UID to the reason why its bind must not be sent now, or to "".

        It is called right before each bind request is written, so it must be fast. `bind` raises the reason as
        BindAbortedError, unless an earlier attempt turns out to have bound the pod.
        """
        self._binder = Binder(
            session,
            self._settings.bind,
            rng=self._rng,
            obstacle=lambda uid: self.bind_obstacle(uid),
            annotations=lambda uid: self.bind_annotations(uid) if self.bind_annotations else None,
        )
        self._volumes = VolumeWriter(session, within=self._settings.request_timeout)
        self._annotations = AnnotationWriter(
            event_session or session, self._slots, within=self._settings.request_timeout
        )
        self._events = EventWriter(
            event_session or session,
            self._slots,
            settings=self._settings.events,
            on_dropped=on_event_dropped,
            on_sent=on_event_sent,
            rng=self._rng,
        )
        self._statuses = StatusWriter(
            session,
            self._slots,
            within=self._settings.request_timeout,
            attempts=self._settings.attempts,
            backoff=(self._settings.backoff_base, self._settings.backoff_cap),
            rng=self._rng,
            unbound_version=unbound_version,
        )
        self._calls = _Calls()
        self._unconfirmed: set[str] = set()
        """UIDs of the pods whose bind has an unknown outcome."""

    @property
    def events_dropped(self) -> int:
        """The number of events that were not written."""
        return self._events.dropped

    def bind_soon(self, namespace: str, name: str, uid: str, node: str, told: Callable[[bool], None]) -> bool:
        """Bind a pod without a task; see ``interface.Writer.bind_soon``."""
        slot = self._slots.slot(Rank.BIND, namespace)
        if self._statuses.sending(uid) or not slot.take():
            return False

        def on_result(bound: bool | None) -> None:
            slot.release()
            self._calls.__exit__()
            if bound is None:
                self._unconfirmed.add(uid)
            told(bound is True)

        if not self._binder.begin(namespace, name, uid, node, on_result):
            slot.release()
            return False
        self._statuses.bind_begins(uid)
        self._calls.__enter__()
        return True

    async def bind(self, namespace: str, name: str, uid: str, node: str) -> None:
        """Bind a pod; see ``interface.Writer.bind``."""
        lost = uid in self._unconfirmed
        self._unconfirmed.discard(uid)
        self._statuses.bind_begins(uid)
        sent = False
        with self._calls:
            try:
                # A patch in flight could arrive after the bind and mark the pod as unscheduled.
                await self._statuses.wait_for_response(uid)
                async with self._slots.slot(Rank.BIND, namespace):
                    sent = True
                    await self._binder.bind(namespace, name, uid, node, lost=lost)
            except BaseException as exc:
                if not sent or isinstance(exc, BindError | ApiError):
                    self._statuses.bind_failed(uid)
                raise

    def patch_pod_status(
        self,
        namespace: str,
        name: str,
        uid: str,
        *,
        conditions: Sequence[PodCondition] = (),
        nominated_node_name: str | None = None,
    ) -> None:
        """Patch a pod's status, without waiting; see ``interface.Writer.patch_pod_status``."""
        self._statuses.patch(StatusPatch.of(namespace, name, uid, conditions, nominated_node_name))

    def pending_status(self, uid: str) -> StatusPatch | None:
        """Return a pod's merged pending patches; see ``interface.Writer.pending_status``."""
        return self._statuses.pending(uid)

    async def status_written(self, uid: str) -> None:
        """Wait for a pod's patches; see ``interface.Writer.status_written``."""
        await self._statuses.written(uid)

    async def set_pod_condition(
        self, namespace: str, name: str, uid: str, condition: PodCondition, *, present: Sequence[str] = ()
    ) -> bool:
        """Set a pod's condition; see ``interface.Writer.set_pod_condition``."""
        body = StatusPatch.of(namespace, name, uid, [condition], None).body(present)
        path = PODS.path(namespace, name, "status")
        return await self._unless_gone(namespace, lambda: self._statuses.repeat(path, body))

    async def delete_pod(self, namespace: str, name: str, uid: str) -> bool:
        """Delete a pod; see ``interface.Writer.delete_pod``."""
        body = msgspec.json.encode({"apiVersion": "v1", "kind": "DeleteOptions", "preconditions": {"uid": uid}})
        within = self._settings.request_timeout
        # No retry, as in kube-scheduler: after a failure, the preemptor gets another scheduling attempt.
        return await self._unless_gone(
            namespace, lambda: self._session.request("DELETE", PODS.path(namespace, name), body=body, within=within)
        )

    async def _unless_gone(self, namespace: str, write: Callable[[], Awaitable[object]]) -> bool:
        """Send a write for a pod. Return False if the pod was deleted or replaced."""
        with self._calls:
            try:
                async with self._slots.slot(Rank.DELETE, namespace):
                    await write()
            except ApiError as exc:
                if exc.is_not_found or exc.is_replaced:
                    return False
                raise
        return True

    async def send(self, request: ObjectRequest) -> Manifest:
        """Send a request for any object; see ``interface.Writer.send``. The session's fence applies."""
        method = request.method
        path = request.resource.path(request.namespace, "" if method == "POST" else request.name, request.subresource)
        with self._calls:
            async with self._slots.slot(Rank.STATUS, request.namespace):
                try:
                    response = await self._session.request(
                        method,
                        path,
                        body=None if request.body is None else _encode_like_go(request.body),
                        content_type=MERGE_PATCH if method == "PATCH" else JSON,
                        within=self._settings.request_timeout,
                    )
                except ApiError as exc:
                    if method != "PATCH" or request.resource is not RESOURCE_CLAIMS:
                        raise
                    response = await self._patch_claim_as_protobuf(request, path, exc)
        return msgspec.json.decode(response, type=dict)

    async def _patch_claim_as_protobuf(self, request: ObjectRequest, path: str, rejection: ApiError) -> bytes:
        """Repeat a claim's patch as an update if `claim_protobuf` can help. Otherwise raise the rejection."""
        patch = request.body or {}
        if not claim_protobuf.can_help(patch, rejection):
            raise rejection
        within, protobuf = self._settings.request_timeout, claim_protobuf.PROTOBUF
        whole = request.resource.path(request.namespace, request.name)  # Reading the status needs another permission.
        stored = await self._session.request("GET", whole, accept=protobuf, within=within)
        try:
            body = claim_protobuf.patched(stored, patch)
        except ValueError as exc:
            raise rejection from exc
        return await self._session.request("PUT", path, body=body, content_type=protobuf, within=within)

    async def update_volume(self, volume: PersistentVolume) -> PersistentVolume:
        """Reserve a volume; see ``interface.Writer.update_volume``."""
        claim = volume.spec.claim_ref  # The write counts against the namespace that asked for it.
        with self._calls:
            async with self._slots.slot(Rank.BIND, claim.namespace if claim else ""):
                return await self._volumes.update_volume(volume)

    async def update_claim(self, claim: PersistentVolumeClaim) -> PersistentVolumeClaim:
        """Annotate a claim; see ``interface.Writer.update_claim``."""
        with self._calls:
            async with self._slots.slot(Rank.BIND, claim.metadata.namespace):
                return await self._volumes.update_claim(claim)

    async def annotate_pod(
        self, namespace: str, name: str, uid: str, change: Callable[[Mapping[str, str]], Mapping[str, str | None]]
    ) -> bool:
        """Change a pod's annotations; see ``AnnotationWriter.annotate_pod``."""
        return await self._annotations.annotate_pod(namespace, name, uid, change)

    def hold_events(self) -> None:
        """Delay events during a burst, to leave the API server's capacity to binds."""
        self._events.hold()

    def release_events(self) -> None:
        """Resume writing events after a burst."""
        self._events.release()

    def create_event(self, event: Event) -> None:
        """Write an event, without waiting; see ``interface.EventSink``."""
        self._events.create_event(event)

    def patch_event(self, event: Event) -> None:
        """Write an event's series, without waiting; see ``interface.EventSink``."""
        self._events.patch_event(event)

    async def drain(self, grace: float) -> bool:
        """Stop accepting patches and events, and wait for pending writes.

        Returns False if writes remain after ``grace`` seconds. Remaining patches and events are dropped; binds and
        deletions must be cancelled by their callers.
        """
        self._statuses.close()
        clock = asyncio.get_running_loop().time
        deadline = clock() + grace
        drained = True
        try:
            await asyncio.wait_for(self._calls.ended(), grace)
        except TimeoutError:
            drained = False
        drained &= await self._statuses.drain(max(0.0, deadline - clock()))
        return await self._events.drain(max(0.0, deadline - clock())) and drained


def _encode_like_go(manifest: Manifest) -> bytes:
    """Escape what Go escapes, so that embedded raw JSON keeps its bytes when the API server applies a later patch."""
    encoded = msgspec.json.encode(manifest)
    for character in "<>&\u2028\u2029":
        encoded = encoded.replace(character.encode(), b"\\u%04x" % ord(character))
    return encoded


class _Calls:
    """Counts the writes in flight, one per `with` block. `contextmanager` would be several times slower."""

    __slots__ = ("_count", "_idle")

    def __init__(self) -> None:
        self._count = 0
        self._idle = asyncio.Event()
        self._idle.set()

    def __enter__(self) -> None:
        self._count += 1
        self._idle.clear()

    def __exit__(self, *error: object) -> None:
        self._count -= 1
        if not self._count:
            self._idle.set()

    async def ended(self) -> None:
        """Wait until no write is in flight."""
        await self._idle.wait()
