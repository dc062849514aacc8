"""Detects lost watch events by periodically comparing an informer with the API server.

The watch keeps running during a comparison, so a difference may be just an event in flight. It counts as lost only if
the watch catches up with the list without mentioning the object. The repair is a relist by the reflector, which stays
the informer's only writer: an older state can never overwrite a newer one.
"""

from __future__ import annotations

import asyncio
import logging
import random
import time
from collections import Counter
from typing import TYPE_CHECKING, Any, Final, NoReturn

import msgspec

from scheduler.client.errors import ApiError, StreamError, TransportError

if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import TypeAlias

    from scheduler.client.informer import Informer
    from scheduler.client.kinds import Key
    from scheduler.client.reflector import Reflector, WatchSettings

__all__ = ["OnRepair", "Reconciler"]

log = logging.getLogger(__name__)

#: Called with the resource's plural, the kind of difference and the number of objects; once with 0 at the start.
OnRepair: TypeAlias = "Callable[[str, str, int], None]"

_MISSING: Final = "missing"
_OUTDATED: Final = "outdated"
_DELETED: Final = "deleted"
_POLL: Final = 0.1
_METADATA_ONLY: Final = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json"


class _Metadata(msgspec.Struct, rename="camel"):
    name: str
    resource_version: str
    namespace: str = ""


class _Item(msgspec.Struct):
    metadata: _Metadata


_decode_item = msgspec.json.Decoder(_Item).decode


class Reconciler:
    """Finds, counts and repairs the differences between one informer and the API server."""

    def __init__(
        self,
        reflector: Reflector[Any],
        informer: Informer[Any],
        settings: WatchSettings,
        on_repair: OnRepair | None = None,
    ) -> None:
        self._reflector = reflector
        self._informer = informer
        self._settings = settings
        self._on_repair = on_repair
        self._plural = informer.resource.plural

    async def run(self) -> NoReturn:
        """Reconcile periodically, with jitter so that resources and replicas do not list at the same time."""
        self._count({})
        while True:
            await asyncio.sleep(self._settings.reconcile_period * random.uniform(0.8, 1.0))
            await self.reconcile()

    async def reconcile(self) -> dict[Key, str]:
        """Compare once and repair the cache. Returns the kind of difference for each repaired object."""
        if not self._reflector.resource_version:  # a list is due anyway
            return {}
        try:
            lost = await self._find_lost()
        except (ApiError, TransportError, StreamError, msgspec.DecodeError, UnicodeDecodeError) as exc:
            log.warning("cannot compare the cache of %s with the API server: %s", self._plural, exc)
            return {}
        if lost:
            example = "/".join(filter(None, min(lost)))
            log.warning("watch of %s lost events for %d objects (%s), relisting", self._plural, len(lost), example)
            self._count(lost)
            await self._reflector.relist()
        return lost

    async def _find_lost(self) -> dict[Key, str]:
        reflector = self._reflector
        lists_started = reflector.lists_started
        with self._informer.tracking() as reported:
            differences, version = await self._compare()
            compared_at = time.monotonic()
            reconnected = False
            while differences := {key: kind for key, kind in differences.items() if key not in reported}:
                if reflector.lists_started != lists_started:  # that list supersedes this one
                    break
                if _has_reached(reflector.resource_version, version) or reflector.drained_at > compared_at:
                    return differences
                await asyncio.sleep(_POLL)
                if not reconnected and not reported.issuperset(differences):
                    reconnected = True
                    reflector.reconnect()  # the short watch that follows shows soonest that nothing is in flight
        return {}

    async def _compare(self) -> tuple[dict[Key, str], str]:
        """Return the objects that differ from a metadata-only list, and that list's resource version."""
        informer, settings = self._informer, self._settings
        differences = dict.fromkeys(informer.keys(), _DELETED)
        pages = self._reflector.lister.pages(settings.page_size, within=settings.page_timeout, accept=_METADATA_ONLY)
        async for page in pages:
            for raw in page.items:
                metadata = _decode_item(raw).metadata
                key = (metadata.namespace, metadata.name)
                cached = informer.resource_version(key)
                if cached == metadata.resource_version:
                    differences.pop(key, None)
                else:
                    differences[key] = _MISSING if cached is None else _OUTDATED
        return differences, page.resource_version

    def _count(self, lost: dict[Key, str]) -> None:
        if self._on_repair is not None:
            counts = Counter(lost.values())
            for difference in (_MISSING, _OUTDATED, _DELETED):
                self._on_repair(self._plural, difference, counts[difference])


def _has_reached(version: str, target: str) -> bool:
    """Return whether ``version`` is at least ``target``; False for resource versions that are not numbers."""
    return version.isdecimal() and target.isdecimal() and int(version) >= int(target)
