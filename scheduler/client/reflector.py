"""Keeps an informer in sync with one API resource by listing, watching, resuming and relisting.

A list is streamed as watch events if the server supports that, and paginated otherwise. It never resets the informer:
listed objects are merged and missing ones are removed, so handlers see only the differences.

A quiet watch looks like a dead one, and a proxy may acknowledge TCP keepalives and HTTP/2 pings for both. Watches are
therefore short: the API server must end each on time, which tests the whole path.
"""

from __future__ import annotations

import asyncio
import logging
import random
import time
from dataclasses import dataclass
from typing import TYPE_CHECKING, Generic, NoReturn

from scheduler.client.backoff import Backoff
from scheduler.client.errors import ApiError, ConnectError, StreamError, TransportError
from scheduler.client.kinds import Selection, T
from scheduler.client.listing import Lister
from scheduler.client.wire import GarbageError, ObjectReader, Unreadable
from scheduler.config.timeouts import RECONCILE_PERIOD

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from typing import TypeAlias

    import msgspec

    from scheduler.client.informer import Informer
    from scheduler.client.kinds import Key, Resource
    from scheduler.client.transport.lines import LineStream
    from scheduler.client.transport.session import Session
    from scheduler.client.wire import Change

__all__ = ["OnMalformed", "Reflector", "WatchSettings"]

log = logging.getLogger(__name__)

#: Called with the resource's plural and the object's name for each undecodable object or watch line.
OnMalformed: TypeAlias = "Callable[[str, str], None]"

#: A watch that ends without an event within this many seconds has failed (client-go's "very short watch").
_SHORT = 1.0
#: The number of consecutive such watches after which the resource version is considered stale.
_EMPTY_BEFORE_RELIST = 3
#: Duration in seconds of the first watch after an interruption. Its prompt end shows that the path works again.
_PROBE = 1
#: Longest delay in seconds before reconnecting. Unlike a list, resuming a watch costs the server very little.
_RECONNECT_CAP = 3.0


@dataclass(frozen=True, slots=True)
class WatchSettings:
    """Settings for lists and watches. Times are in seconds.

    A watch's server-side timeout is between ``shortest`` and ``longest``, and a streamed list's is ``list_timeout``.
    Either is considered dead ``margin`` after its timeout, or after ``idle`` without data. The reflector yields to
    other tasks after reading for ``slice``. A cache is stale if its watch has not been known to work for
    ``stale_after``. It is compared with the API server about every ``reconcile_period`` (0 disables this).
    """

    shortest: float = 10.0
    longest: float = 20.0
    margin: float = 10.0
    idle: float = 30.0
    page_size: int = 500
    page_timeout: float = 60.0
    slice: float = 0.005
    backoff_base: float = 0.8
    backoff_cap: float = 30.0
    list_timeout: float = 600.0
    stale_after: float = 30.0
    reconcile_period: float = RECONCILE_PERIOD


class Reflector(Generic[T]):
    """Updates ``informer`` from the API server while ``run`` is running.

    ``run`` never returns. Server and network errors are logged and retried; only exceptions from the informer's
    handlers and from bugs in this module propagate.

    ``lists_started`` counts list attempts. ``drained_at`` is the start (``time.monotonic``) of the latest watch that
    ran to its end without a change: the server had no older event left to send.
    """

    def __init__(
        self,
        session: Session,
        resource: Resource[T],
        informer: Informer[T],
        *,
        selection: Selection[T] | None = None,
        optional: bool = False,
        settings: WatchSettings | None = None,
        on_malformed: OnMalformed | None = None,
        rng: random.Random | None = None,
    ) -> None:
        self._session = session
        self._resource = resource
        self._informer = informer
        self.lister = Lister(session, resource, selection or Selection())
        self._optional = optional
        self._settings = settings or WatchSettings()
        self._on_malformed = on_malformed
        self._rng = rng or random.Random()
        self._reader = ObjectReader(resource)
        self._backoff = Backoff(self._settings.backoff_base, self._settings.backoff_cap, rng=self._rng)
        reconnect_cap = min(self._settings.backoff_cap, _RECONNECT_CAP)
        self._reconnect_backoff = Backoff(self._settings.backoff_base, reconnect_cap, rng=self._rng)
        self._version = ""
        self._streamed_list = True
        self._received = 0
        self._empty = 0
        self._expiries = 0
        self._garbage_at: str | None = None
        self._slice_end = 0.0
        self._last_error = "no response yet"
        self._healthy_at = self._changed_at = time.monotonic()
        self._absent = False
        self._probe_next = False
        self._relist_requested = False
        self._listed = asyncio.Event()
        self._interruption: asyncio.Timeout | None = None
        self.lists_started = 0
        self.drained_at = 0.0

    @property
    def problem(self) -> str:
        """The error message of the last attempt, or "" if it succeeded."""
        return self._last_error

    @property
    def resource_version(self) -> str:
        """The resource version up to which the informer is complete, or "" if a list is needed."""
        return self._version

    @property
    def staleness(self) -> float:
        """Seconds since the last complete list, watch event or regular end of a watch; 0 for an absent resource."""
        return 0.0 if self._absent else time.monotonic() - self._healthy_at

    async def relist(self) -> None:
        """Abandon the current request or backoff, and return once a list started after this call is applied."""
        self._request_relist()
        await self._listed.wait()

    def reconnect(self) -> None:
        """Resume the watch on a new connection. Does nothing during a list."""
        if self._version:
            self._interrupt()

    async def run(self) -> NoReturn:
        """List and watch until cancelled."""
        while True:
            if self._relist_requested:
                self._relist_requested, self._version = False, ""
            interruption = self._interruption = asyncio.timeout(None)
            try:
                async with interruption:
                    await asyncio.sleep(await self._attempt())
            except TimeoutError:
                if not interruption.expired():
                    raise
            finally:
                self._interruption = None

    def _request_relist(self) -> None:
        self._relist_requested = True
        self._listed.clear()
        self._interrupt()

    def _interrupt(self, after: float = 0.0) -> None:
        """Cancel the current attempt in ``after`` seconds, unless it is due to be cancelled sooner."""
        interruption = self._interruption
        if interruption is not None and not interruption.expired():
            when = asyncio.get_running_loop().time() + after
            interruption.reschedule(min(when, interruption.when() or when))

    async def _attempt(self) -> float:
        """Read one paginated list or one watch to its end, and return the delay before the next attempt."""
        started = time.monotonic()
        try:
            if not self._version and not self._streamed_list:
                await self._list_pages()
                return 0.0
            received = await self._watch()
        except (ApiError, TransportError, StreamError, GarbageError) as exc:
            return await self._recover(exc, lasted=time.monotonic() - started)
        if time.monotonic() - started >= _SHORT:
            self._mark_healthy()
            self._empty, self._probe_next = 0, False
            if self._changed_at < started:
                self.drained_at = started
            return 0.0
        if received:
            self._empty = 0
            return self._backoff.next()
        self._empty += 1
        if self._empty >= _EMPTY_BEFORE_RELIST:
            self._empty, self._version = 0, ""
        return self._failed(StreamError("the server closed the watch immediately, without an event"), self._backoff)

    def _mark_healthy(self) -> None:
        """Record that the watch works, and reset the error and backoff state."""
        self._last_error = ""
        self._expiries = 0
        self._backoff.reset()
        self._reconnect_backoff.reset()
        self._healthy_at = time.monotonic()

    async def _recover(self, error: Exception, *, lasted: float) -> float:
        """Prepare the next attempt after one that failed, and return the delay before it."""
        if isinstance(error, ConnectError):
            return self._failed(error, self._reconnect_backoff)
        if not self._version and self._streamed_list:
            self._streamed_list = False
            log.debug("streamed list of %s failed, using a plain list: %s", self._resource.plural, error)
            return self._delay_before_plain_list(error)
        if isinstance(error, ApiError):
            return await self._handle_api_error(error)
        if not self._version:
            return self._failed(error, self._backoff)
        if lasted < _SHORT:
            return self._failed(error, self._reconnect_backoff)
        # Proxies routinely cut idle connections; that is no reason to back off.
        self._reconnect_backoff.reset()
        self._last_error = str(error)
        log.debug("watch of %s broke after %.1f s, reconnecting: %s", self._resource.plural, lasted, error)
        return 0.0

    def _delay_before_plain_list(self, error: Exception) -> float:
        return (error.retry_after or 0.0) if isinstance(error, ApiError) else 0.0

    def _failed(self, error: Exception, backoff: Backoff) -> float:
        delay = backoff.next()
        self._last_error = str(error) or type(error).__name__
        log.info("watch of %s broke, next attempt in %.1f s: %s", self._resource.plural, delay, self._last_error)
        return delay

    async def _handle_api_error(self, error: ApiError) -> float:
        self._last_error = str(error)
        if error.is_expired:
            log.info("watch of %s: version %s is too old, relisting", self._resource.plural, self._version)
            self._version = ""
            self._expiries += 1
            return 0.0 if self._expiries == 1 else self._backoff.next()
        if error.is_not_found and self._optional:
            self._begin_list()
            await self._end_list("")
            self._absent = True
            return self._settings.backoff_cap * (1.0 + self._rng.random())
        # A load balancer without a backend responds with 5xx, where a direct connection would be refused.
        backoff = self._reconnect_backoff if self._version and error.outcome_unknown else self._backoff
        delay = max(backoff.next(), error.retry_after or 0.0)
        log.warning("%s can't be watched, next attempt in %.1f s: %s", self._resource.plural, delay, error)
        return delay

    def _begin_list(self) -> None:
        self.lists_started += 1
        self._informer.begin_replace()

    async def _end_list(self, version: str) -> None:
        await self._remove(self._informer.unseen())
        self._informer.end_replace()
        self._version, self._last_error, self._absent = version, "", False
        self._healthy_at = time.monotonic()
        self._streamed_list = True
        if not self._relist_requested:  # otherwise this list may be older than the request
            self._listed.set()

    async def _remove(self, keys: Iterable[Key]) -> None:
        """Remove objects in time slices. Each removal can run the queueing hints of every pending pod."""
        clock = asyncio.get_running_loop().time
        for key in keys:
            self._received += 1
            self._informer.remove(key)
            if clock() >= self._slice_end:
                await self._yield_to_loop()

    async def _list_pages(self) -> None:
        """Apply a paginated list, or an unpaginated one if the continue token expires."""
        try:
            await self._apply_pages(self._settings.page_size)
        except ApiError as exc:
            if not exc.is_expired:
                raise
            await self._apply_pages(0)

    async def _apply_pages(self, limit: int) -> None:
        self._begin_list()
        clock = asyncio.get_running_loop().time
        async for page in self.lister.pages(limit, within=self._settings.page_timeout):
            for raw in page.items:
                self._apply("ADDED", self._reader.item(raw), raw)
                if clock() >= self._slice_end:
                    await self._yield_to_loop()
        if not page.resource_version:
            raise StreamError(f"the list of {self._resource.plural} has no resource version")
        await self._end_list(page.resource_version)
        self._probe_next = False

    async def _watch(self) -> bool:
        """Watch from the last version, or stream the list first. Return whether any event arrived."""
        settings = self._settings
        listing = not self._version
        query: dict[str, str | int] = {"watch": 1, "allowWatchBookmarks": "true"}
        if listing:
            duration = settings.list_timeout
            query |= {"sendInitialEvents": "true", "resourceVersionMatch": "NotOlderThan"}
        else:
            duration = self._rng.uniform(settings.shortest, settings.longest)
            query["resourceVersion"] = self._version
        query["timeoutSeconds"] = _PROBE if self._probe_next and not listing else max(1, int(duration))
        self._probe_next = True  # unless this watch ends regularly
        opened = self._session.stream(self.lister.path(query), total=duration + settings.margin, idle=settings.idle)
        async with opened as lines:
            return await self._read(lines, listing=listing)

    async def _read(self, lines: LineStream, *, listing: bool) -> bool:
        received = False
        clock = asyncio.get_running_loop().time
        if listing:
            self._begin_list()
        while (batch := await lines.read()) is not None:
            for line in batch:
                change = self._change(line)
                if change is None:
                    continue
                if change.error is not None:
                    raise change.error
                received = True
                self._apply(change.kind, change.object, change.raw)
                if listing and change.initial_end:
                    listing = False
                    await self._end_list(change.resource_version)
                    # The server would end this stream too late. Jitter spreads the handshakes of all resources.
                    self._interrupt(after=self._rng.uniform(self._settings.shortest, self._settings.longest))
                elif not listing:
                    self._mark_healthy()
                    self._version = change.resource_version or self._version
                    if change.object is not None:
                        self._changed_at = self._healthy_at
                if clock() >= self._slice_end:
                    await self._yield_to_loop()
        if listing:
            raise StreamError("the streamed list ended before it was complete")
        return received

    def _change(self, line: bytes) -> Change[T] | None:
        """Decode a watch line. A malformed line restarts the watch once, and is skipped if it recurs."""
        try:
            return self._reader.change(line)
        except GarbageError as exc:
            self._malformed("(unreadable line)", f"{exc}; it begins with {line[:80]!r}")
            if self._version and self._garbage_at == self._version:
                return None
            self._garbage_at = self._version
            raise

    def _apply(self, kind: str, obj: T | Unreadable | None, raw: msgspec.Raw | None) -> None:
        if obj is None:
            return
        self._received += 1
        if not isinstance(obj, Unreadable):
            if kind == "DELETED":
                self._informer.remove(self._resource.key(obj), obj)
            else:
                self._informer.upsert(obj, raw)
            return
        self._malformed(str(obj), obj.problem)
        if kind == "DELETED":
            self._informer.remove(obj.key)
        elif obj.partial is not None:
            self._informer.upsert(obj.partial, raw)
        else:
            self._informer.mark_seen(obj.key)

    def _malformed(self, name: str, error: str) -> None:
        log.error("%s %s cannot be decoded: %s", self._resource.plural, name, error)
        if self._on_malformed is not None:
            self._on_malformed(self._resource.plural, name)

    async def _yield_to_loop(self) -> None:
        """Yield to other tasks, and start a new time slice."""
        await asyncio.sleep(0)
        self._slice_end = asyncio.get_running_loop().time() + self._settings.slice
