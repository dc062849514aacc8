"""Watches SchedulerProfiles with Berth's own client until one exists, and then hands over to kopf.

kopf is large, and most clusters have no SchedulerProfile. No change is delayed or lost while kopf loads.
"""

from __future__ import annotations

import asyncio
import logging
from typing import TYPE_CHECKING, Any, Final
from urllib.parse import urlencode

import msgspec

from scheduler.client.errors import StreamError
from scheduler.operator.watch import PATH, import_kopf

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Mapping

    from scheduler.client.transport.session import Session

    OnEvent = Callable[[str | None, Mapping[str, Any]], None]

log = logging.getLogger(__name__)

_DURATION: Final = 300
"""Seconds after which the API server ends the first watch."""
_IDLE: Final = 180.0
"""Seconds of silence after which a watch counts as dead. The API server sends a bookmark about every minute."""


class _Event(msgspec.Struct):
    type: str
    object: dict[str, Any]


class Handover:
    """One watch of SchedulerProfiles that passes each event to `on_event`. `watch_with_kopf` runs kopf's part."""

    def __init__(
        self, session: Session, on_event: OnEvent, watch_with_kopf: Callable[[OnEvent], Awaitable[None]]
    ) -> None:
        self._session = session
        self._on_event = on_event
        self._watch_with_kopf = watch_with_kopf
        self._profile_exists = asyncio.Event()
        self._reported_by_kopf: set[str] = set()

    async def run(self, resource_version: str, *, profile_exists: bool) -> None:
        """Watch from the version of a list until the watch in charge ends, and raise its error, if any."""
        if profile_exists:
            self._profile_exists.set()
        first = asyncio.create_task(self._run_first(resource_version), name="SchedulerProfiles: first watch")
        kopf = asyncio.create_task(self._run_kopf(), name="SchedulerProfiles: kopf")
        try:
            await asyncio.wait({first, kopf}, return_when=asyncio.FIRST_COMPLETED)
            await (kopf if kopf.done() or self._reported_by_kopf else first)
        finally:
            first.cancel()
            kopf.cancel()
            await asyncio.gather(first, kopf, return_exceptions=True)

    async def _run_first(self, resource_version: str) -> None:
        query = {"resourceVersion": resource_version, "allowWatchBookmarks": "true", "timeoutSeconds": _DURATION}
        path = f"{PATH}?watch=true&{urlencode(query)}"
        async with self._session.stream(path, total=_DURATION + _IDLE, idle=_IDLE) as stream:
            while (lines := await stream.read()) is not None:
                for line in lines:
                    self._on_first_event(msgspec.json.decode(line, type=_Event))

    def _on_first_event(self, event: _Event) -> None:
        if event.type == "ERROR":
            raise StreamError(str(event.object.get("message", "the API server sent an error")))
        if event.type == "BOOKMARK":
            return
        self._profile_exists.set()
        # kopf never learns of a resource that was deleted just before its list.
        unseen_deletion = event.type == "DELETED" and _uid(event.object) not in self._reported_by_kopf
        if unseen_deletion or not self._reported_by_kopf:
            self._on_event(event.type, event.object)

    async def _run_kopf(self) -> None:
        await self._profile_exists.wait()
        try:
            await import_kopf()
        except ImportError as exc:
            log.error("SchedulerProfiles are watched without kopf. Check Berth's installation: %s", exc)
            await asyncio.Event().wait()
        await self._watch_with_kopf(self._on_kopf_event)

    def _on_kopf_event(self, kind: str | None, body: Mapping[str, Any]) -> None:
        self._reported_by_kopf.add(_uid(body))
        self._on_event(kind, body)


def _uid(body: Mapping[str, Any]) -> str:
    return str(body["metadata"].get("uid", ""))
