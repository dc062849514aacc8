"""The SchedulerProfile controller: lists and watches the resources, and writes their status.

It runs only on the leader. If the CRD is missing or access is forbidden, the scheduler continues with its configuration
file, logs that once, and retries every minute.
"""

from __future__ import annotations

import asyncio
import logging
from datetime import UTC, datetime
from functools import partial
from typing import TYPE_CHECKING, Any, Final, NoReturn

import msgspec

from scheduler.api.objects import ObjectReference
from scheduler.client.errors import ApiError, TransportError
from scheduler.operator.handover import Handover
from scheduler.operator.reconcile import ProfileResources
from scheduler.operator.status import Outcome, ProfileState, status_of
from scheduler.operator.watch import GROUP, KIND, PATH, VERSION, watch_profiles

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from scheduler.client.auth import Connection
    from scheduler.client.transport.session import Session
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.operator.active_config import ActiveConfiguration

log = logging.getLogger(__name__)

AGAIN: Final = 60.0
"""Seconds between retries of a failed list, and between relists during a watch."""
BEFORE_NEXT_WATCH: Final = 1.0
"""Seconds between the end of a watch and the next read; doubled after each short-lived watch."""
STATUS_PERIOD: Final = 2.0
"""Seconds between two rounds of writing statuses."""
FIRST_READ: Final = 5.0
"""Seconds that the first read may take before scheduling begins without it."""

_JSON_PATCH: Final = "application/json-patch+json"
_LONGEST_NOTE: Final = 1024
_NOT_FOUND: Final = 404
_FORBIDDEN: Final = 403
_REASONS: Final = {
    ProfileState.VALID: ("Normal", "ProfileAccepted"),
    ProfileState.INVALID: ("Warning", "ProfileRejected"),
    ProfileState.CONFLICT: ("Warning", "ProfileConflict"),
}


class _ListMeta(msgspec.Struct, rename="camel"):
    resource_version: str = ""


class _List(msgspec.Struct):
    metadata: _ListMeta = msgspec.field(default_factory=_ListMeta)
    items: list[dict[str, Any]] | None = None


class ProfileOperator:
    """Reconciles a scheduler's profiles with the SchedulerProfiles.

    `leads` returns whether this process is the leader, which alone may write. For `on_signals_taken`, see
    `watch_profiles`.
    """

    def __init__(
        self,
        scheduler: Scheduler,
        running: ActiveConfiguration,
        session: Session,
        connection: Connection,
        *,
        leads: Callable[[], bool],
        on_signals_taken: Callable[[], None],
    ) -> None:
        self._leads = leads
        self.resources = ProfileResources(scheduler, running, self._changed)
        self._scheduler = scheduler
        self._session = session
        self._connection = connection
        self._on_signals_taken = on_signals_taken
        self._problem = ""
        self._listed = _List()
        self._outcomes: Mapping[str, Outcome] = {}
        self._reported: dict[str, tuple[int, ProfileState]] = {}
        self._written: dict[str, Any] = {}

    async def load(self) -> bool:
        """List and apply all resources. Return False on failure, which changes nothing unless the CRD is missing."""
        try:
            async with asyncio.timeout(FIRST_READ):
                response = msgspec.json.decode(await self._session.request("GET", PATH), type=_List)
        except (ApiError, TransportError, TimeoutError, msgspec.DecodeError) as exc:
            self._log_read_error(exc)
            if isinstance(exc, ApiError) and exc.status == _NOT_FOUND:
                self.resources.replace([])
            return False
        if self._problem:
            log.info("SchedulerProfiles can be read now")
            self._problem = ""
        self._listed = response
        self.resources.replace(response.items or [])
        return True

    async def run(self) -> NoReturn:
        """Watch SchedulerProfiles until cancelled, backing off while the watch keeps failing."""
        clock = asyncio.get_running_loop().time
        delay = BEFORE_NEXT_WATCH
        while True:
            if not await self.load():
                await asyncio.sleep(AGAIN)
                continue
            start = clock()
            await self._watch()
            if clock() - start > AGAIN:
                delay = BEFORE_NEXT_WATCH
            await asyncio.sleep(delay)
            delay = min(2 * delay, AGAIN)

    async def write_statuses(self) -> NoReturn:
        """Write changed statuses periodically, until cancelled."""
        while True:
            await self.write()
            await asyncio.sleep(STATUS_PERIOD)

    async def write(self) -> None:
        """Write the changed statuses, if this process is the leader."""
        if not self._leads():
            return
        for name, outcome in list(self._outcomes.items()):
            resource = self.resources.get(name)
            if resource is None or resource.generation != outcome.generation:
                continue
            before = self._written.get(resource.uid, resource.status)
            shadow = self.resources.shadow_of(name)
            status = status_of(outcome, resource.profile_name, before, shadow, now=datetime.now(tz=UTC))
            if status == before:
                continue
            if await self._patch(name, resource.uid, status):
                self._written[resource.uid] = status

    # internals

    async def _watch(self) -> None:
        """Watch from the last list until the watch ends. Periodic relists recover any missed events."""
        reading = asyncio.create_task(self._relist(), name="SchedulerProfiles: read again")
        with_kopf = partial(watch_profiles, self._connection, on_signals_taken=self._on_signals_taken)
        try:
            watch = Handover(self._session, self._on_event, with_kopf)
            await watch.run(self._listed.metadata.resource_version, profile_exists=bool(self._listed.items))
        except Exception as exc:
            log.warning("the watch of SchedulerProfiles ended (%s: %s)", type(exc).__name__, exc)
        finally:
            reading.cancel()
            await asyncio.wait({reading})

    async def _relist(self) -> NoReturn:
        while True:
            await asyncio.sleep(AGAIN)
            await self.load()

    def _on_event(self, kind: str | None, body: Mapping[str, Any]) -> None:
        """Apply an event, unless a list or the other watch of a handover has delivered a newer state."""
        metadata = body["metadata"]
        known = self.resources.get(metadata["name"])
        if known is not None and known.uid != metadata.get("uid"):
            known = None
        if kind == "DELETED":
            if known is not None:
                self.resources.remove(known.name)
        elif known is None or known.generation <= metadata.get("generation", 0):
            self.resources.set(body)

    def _log_read_error(self, problem: Exception) -> None:
        """Log why the resources cannot be read, unless the reason is unchanged."""
        if isinstance(problem, ApiError) and problem.status == _NOT_FOUND:
            text = "the SchedulerProfile CRD is not installed (the chart includes it); using the configuration file"
        elif isinstance(problem, ApiError) and problem.status == _FORBIDDEN:
            text = f"no permission to read SchedulerProfiles; profiles are unchanged: {problem}"
        else:
            why = f"{type(problem).__name__}: {problem}"
            text = f"SchedulerProfiles can't be read for now; profiles are unchanged: {why}"
        if text != self._problem:
            self._problem = text
            log.warning("%s", text)

    def _changed(self, outcomes: Mapping[str, Outcome]) -> None:
        self._outcomes = outcomes
        uids = set()
        for name, outcome in outcomes.items():
            resource = self.resources.get(name)
            assert resource is not None
            uids.add(resource.uid)
            current = (outcome.generation, outcome.standing)
            if self._reported.get(resource.uid) != current:
                self._reported[resource.uid] = current
                self._record(name, resource.uid, resource.profile_name, outcome)
        for gone in set(self._reported) - uids:
            del self._reported[gone]
            self._written.pop(gone, None)

    def _record(self, name: str, uid: str, profile: str, outcome: Outcome) -> None:
        """Record an event for the resource."""
        type_, reason = _REASONS[outcome.standing]
        texts = {
            ProfileState.VALID: f"generation {outcome.generation} is valid",
            ProfileState.INVALID: "\n".join(outcome.problems),
            ProfileState.CONFLICT: f'SchedulerProfile "{outcome.other}", which is older, targets profile "{profile}"',
        }
        self._scheduler.recorders[profile].record(
            ObjectReference(api_version=f"{GROUP}/{VERSION}", kind=KIND, name=name, uid=uid),
            type=type_,
            reason=reason,
            action="Configuring",
            note=texts[outcome.standing].encode()[:_LONGEST_NOTE].decode(errors="ignore"),
            version=str(outcome.generation),
        )

    async def _patch(self, name: str, uid: str, status: Mapping[str, Any]) -> bool:
        """Write a status unless the resource was replaced. Return False if the write should be retried."""
        patch = [
            {"op": "test", "path": "/metadata/uid", "value": uid},
            {"op": "add", "path": "/status", "value": status},
        ]
        body = msgspec.json.encode(patch)
        try:
            await self._session.request("PATCH", f"{PATH}/{name}/status", body=body, content_type=_JSON_PATCH)
        except ApiError as exc:
            log.log(
                logging.DEBUG if exc.status == _NOT_FOUND else logging.WARNING,
                "the status of SchedulerProfile %s was not written: %s",
                name,
                exc,
            )
            # A retry would be rejected too, so wait for the next change to the resource.
            return exc.status in (_NOT_FOUND, _FORBIDDEN)
        except TransportError as exc:
            log.warning("the status of SchedulerProfile %s can't be written: %s", name, exc)
            return False
        return True
