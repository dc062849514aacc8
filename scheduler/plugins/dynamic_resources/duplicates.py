"""Reports devices that are allocated twice, by any scheduler, with an event and a metric."""

from __future__ import annotations

import asyncio
import logging
from typing import TYPE_CHECKING

from scheduler.client.errors import ApiError, TransportError
from scheduler.devices.conflicts import find_conflict
from scheduler.devices.requests import claim_key
from scheduler.devices.state import devices_of
from scheduler.plugins.dynamic_resources.kinds import CLAIMS

if TYPE_CHECKING:
    from scheduler.api.devices import ResourceClaim
    from scheduler.cache.objects import Name
    from scheduler.devices.conflicts import Conflict
    from scheduler.framework.handle import Handle
    from scheduler.plugins.dynamic_resources.claim_client import ClaimClient

log = logging.getLogger(__name__)


class DuplicateReporter:
    """Checks each new allocation that the watch delivers."""

    def __init__(self, handle: Handle, client: ClaimClient) -> None:
        self._handle = handle
        self._client = client
        self._devices = devices_of(handle.state)

    def check(self, claim: ResourceClaim) -> None:
        """Start a report if a claim's allocation conflicts with another."""
        if (conflict := self._conflict(claim, set())) is None:
            return
        try:
            asyncio.get_running_loop()
        except RuntimeError:
            return  # A simulation is loading its input.
        self._handle.spawn(self._report(claim, conflict))

    def _conflict(self, claim: ResourceClaim, ignored: set[Name]) -> Conflict | None:
        meta, allocation = claim.metadata, claim.status.allocation
        if allocation is None:
            return None
        return find_conflict(self._devices, (meta.namespace, meta.name), allocation, ignored)

    async def _report(self, claim: ResourceClaim, suspected: Conflict) -> None:
        # A list delivers claims in any order, so a device's new claim can arrive before the old one is removed.
        objects = self._handle.state.objects
        outdated = {name for name in suspected.others if not await self._is_current(objects.get(CLAIMS.key, *name))}
        conflict = self._conflict(claim, outdated)
        if conflict is None:
            return
        log.error(
            "ResourceClaim %s: %s: %s", claim_key(claim), conflict.message, sorted(map("/".join, conflict.others))
        )
        self._handle.metrics.device_conflicts.labels(conflict.driver).inc()
        for each in filter(None, (claim, *(objects.get(CLAIMS.key, *name) for name in sorted(conflict.others)))):
            reference = CLAIMS.reference(each.metadata.namespace, each.metadata.name, each.metadata.uid)
            self._handle.record_event(reference, "DeviceAllocatedTwice", conflict.message, warning=True)

    async def _is_current(self, cached: ResourceClaim | None) -> bool:
        if cached is None:
            return False
        try:
            current = await self._client.read(cached)
        except (ApiError, TransportError):
            return True
        return current is not None and current.status.allocation == cached.status.allocation
