"""Writes events in the background, with retries and a bounded backlog."""

from __future__ import annotations

import asyncio
import logging
from contextlib import suppress
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.client.errors import ApiError, NotLeadingError, TransportError, error_from_status
from scheduler.client.eventqueue import EventQueue
from scheduler.client.slots import Rank
from scheduler.client.transport.session import JSON, STRATEGIC_MERGE_PATCH
from scheduler.config.bursts import EVENT_DELAY

if TYPE_CHECKING:
    import random
    from collections.abc import Callable

    from scheduler.api.objects import ObjectReference
    from scheduler.client.interface import Event, EventSeries
    from scheduler.client.slots import Slot, Slots
    from scheduler.client.transport.http1 import HttpResponse
    from scheduler.client.transport.session import Session

__all__ = ["EventSettings", "EventWriter", "event_body", "series_patch"]

log = logging.getLogger(__name__)


@dataclass(frozen=True, slots=True)
class EventSettings:
    """Limits and retries of event writes. Times are in seconds.

    `waiting` is the maximum number of pending events. `attempts` and the `pause` between them follow client-go
    (tools/events/event_broadcaster.go). `patience` is the maximum delay while the writer is held.
    """

    waiting: int = 10_000
    attempts: int = 12
    pause: float = 10.0
    request_timeout: float = 30.0
    patience: float = EVENT_DELAY


class _Metadata(msgspec.Struct, omit_defaults=True, gc=False):
    name: str
    namespace: str
    annotations: dict[str, str] = msgspec.field(default_factory=dict)


class _Body(msgspec.Struct, rename="camel", omit_defaults=True, gc=False):
    """The wire format of an event. A struct encodes four times faster than dicts."""

    api_version: str
    kind: str
    metadata: _Metadata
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


def event_body(event: Event) -> bytes:
    """Encode an event as the body of a create request."""
    return msgspec.json.encode(
        _Body(
            "events.k8s.io/v1",
            "Event",
            _Metadata(event.name, event.namespace, event.annotations),
            event.event_time,
            event.reporting_controller,
            event.reporting_instance,
            event.action,
            event.reason,
            event.regarding,
            event.type,
            event.note,
            event.related,
            event.series,
        )
    )


def _collection(event: Event) -> str:
    return f"/apis/events.k8s.io/v1/namespaces/{event.namespace}/events"


def series_patch(event: Event) -> bytes:
    """Encode the patch that sets an existing event's series."""
    return msgspec.json.encode({"series": event.series})


_MAX_IN_FLIGHT: Final = 64
"""The maximum number of events being written. `Slots` gives one namespace at most half of them by default."""
_MIN_ERROR_STATUS: Final = 300
_UNAUTHORIZED: Final = 401
_TOO_MANY_REQUESTS: Final = 429


class EventWriter:
    """The dispatcher's ``interface.EventSink``.

    Most events can be sent immediately and use a callback instead of a task. `on_sent` is called for each of those.
    """

    def __init__(
        self,
        session: Session,
        slots: Slots,
        *,
        settings: EventSettings,
        on_dropped: Callable[[], None] | None,
        rng: random.Random,
        on_sent: Callable[[], None] = lambda: None,
    ) -> None:
        self._session = session
        self._slots = slots
        self._settings = settings
        self._on_dropped = on_dropped
        self._on_sent = on_sent
        self._rng = rng
        self._queue = EventQueue(
            patience=settings.patience, most=settings.waiting // 2, ready=lambda _events: self._write_available()
        )
        self._pending = 0
        self._in_flight = 0
        self._writing: dict[str, int] = {}
        """By namespace, the events in flight or waiting for a slot. A pause before a retry does not count."""
        self._all_done = asyncio.Event()
        self._all_done.set()
        self._workers: set[asyncio.Task[None]] = set()
        self._closing = False
        self._drained = False
        self.dropped = 0

    def create_event(self, event: Event) -> None:
        """Write a new event."""
        self._submit(event, patch=False)

    def patch_event(self, event: Event) -> None:
        """Patch an event's series, or create the event if it no longer exists."""
        self._submit(event, patch=True)

    def hold(self) -> None:
        """Delay events during a burst of binds; see `EventQueue.hold`."""
        self._queue.hold()

    def release(self) -> None:
        """Resume writing events after a burst; see `EventQueue.release`."""
        self._queue.release()

    async def drain(self, grace: float) -> bool:
        """Write the pending events without retries. After ``grace`` seconds, drop the rest and return False."""
        self._closing = True
        self._queue.open()
        with suppress(TimeoutError):
            await asyncio.wait_for(self._all_done.wait(), grace)
        self._drained = True
        late = self._pending
        for _ in range(late):
            self._drop()
        if self._workers:
            for worker in self._workers:
                worker.cancel()
            await asyncio.wait(self._workers)
        return not late

    def _submit(self, event: Event, *, patch: bool) -> None:
        if self._closing or self._pending >= self._settings.waiting:
            self._drop()  # this event, or one that it displaces
            if self._closing or not self._queue.displace(event.namespace):
                return
            self._pending -= 1
        self._pending += 1
        self._all_done.clear()
        if not self._queue.put(event, patch=patch):
            self._end()

    def _write_available(self) -> None:
        """Start writing the queued events for which there is room."""
        while self._in_flight < _MAX_IN_FLIGHT and (found := self._queue.take(self._admits)):
            event, patch = found
            self._count(event, 1)
            slot = self._slots.slot(Rank.EVENT, event.namespace)
            if not slot.take() or patch or not self._try_send(event, slot):
                self._start_worker(event, slot, patch=patch)

    def _admits(self, namespace: str) -> bool:
        """Return whether a namespace may start a write. Its first may wait for a slot, and then starts the next."""
        return namespace not in self._writing or self._slots.has_room(Rank.EVENT, namespace)

    def _count(self, event: Event, change: int) -> None:
        """Count the start or the end of an attempt."""
        self._in_flight += change
        if writing := self._writing.pop(event.namespace, 0) + change:
            self._writing[event.namespace] = writing

    def _start_worker(self, event: Event, slot: Slot, *, patch: bool) -> None:
        worker = asyncio.create_task(self._work(event, slot, patch=patch))
        self._workers.add(worker)
        worker.add_done_callback(self._workers.discard)

    async def _work(self, event: Event, slot: Slot, *, patch: bool) -> None:
        """Write an event with retries, then start the next ones."""
        try:
            await self._write(event, slot, patch=patch)
        finally:
            self._count(event, -1)
            self._end()
        self._write_available()

    def _end(self) -> None:
        """Count a pending event as finished."""
        self._pending -= 1
        if not self._pending:
            self._all_done.set()

    def _try_send(self, event: Event, slot: Slot) -> bool:
        """Send an event that holds `slot` without a task. Return False if it cannot be sent immediately."""

        def on_response(response: HttpResponse | None) -> None:
            if self._drained:  # It has been counted as dropped, like the queued events.
                slot.release()
                return
            if response is None or response.status in (_UNAUTHORIZED, _TOO_MANY_REQUESTS):
                self._start_worker(event, slot, patch=False)
                return
            if response.status >= _MIN_ERROR_STATUS:
                self._rejected(
                    event, error_from_status(response.body, status=response.status, method="POST", path=path)
                )
            slot.release()
            self._count(event, -1)
            self._end()
            self._write_available()

        path, within = _collection(event), self._settings.request_timeout
        if not self._session.begin("POST", path, body=event_body(event), heard=on_response, within=within):
            return False
        self._on_sent()
        return True

    def _drop(self) -> None:
        self.dropped += 1
        if self._on_dropped is not None:
            self._on_dropped()

    async def _write(self, event: Event, slot: Slot, *, patch: bool) -> None:
        for attempt in range(1, self._settings.attempts + 1):
            try:
                async with slot:
                    await self._send(event, patch=patch)
                return
            except ApiError as exc:
                # Retry after a 429, or if the event to patch was deleted and another writer recreated it.
                if not (patch and exc.already_exists) and exc.status != _TOO_MANY_REQUESTS:
                    self._rejected(event, exc)
                    return
            except NotLeadingError:
                break
            except TransportError as exc:
                log.warning("event %s can't be written, attempt %d: %s", event.name, attempt, exc)
            if self._closing or attempt == self._settings.attempts:
                break
            await self._pause(event)
        self._drop()

    async def _pause(self, event: Event) -> None:
        """Wait before a retry, and let other events go meanwhile."""
        self._count(event, -1)
        try:
            self._write_available()
            await asyncio.sleep(self._settings.pause * (1.0 + 0.25 * self._rng.random()))
        finally:
            self._count(event, 1)

    def _rejected(self, event: Event, error: ApiError) -> None:
        level = logging.DEBUG if error.already_exists else logging.ERROR
        log.log(level, "the server rejected event %s, it is not retried: %s", event.name, error)
        self._drop()

    async def _send(self, event: Event, *, patch: bool) -> None:
        within = self._settings.request_timeout
        collection = _collection(event)
        if patch:
            try:
                await self._session.request(
                    "PATCH",
                    f"{collection}/{event.name}",
                    body=series_patch(event),
                    content_type=STRATEGIC_MERGE_PATCH,
                    within=within,
                )
                return
            except ApiError as exc:
                if not exc.is_not_found:
                    raise
        await self._session.request("POST", collection, body=event_body(event), content_type=JSON, within=within)
