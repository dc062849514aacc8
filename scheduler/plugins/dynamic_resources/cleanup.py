"""Undoes writes to claims in the background: after a failed binding cycle, or because a pod cannot use them."""

from __future__ import annotations

import asyncio
import itertools
import logging
from typing import TYPE_CHECKING, Any, Final

from scheduler.api.decode import decode_as
from scheduler.api.devices import ResourceClaim
from scheduler.client.errors import ApiError, NotLeadingError, TransportError
from scheduler.devices.requests import claim_key
from scheduler.plugins.dynamic_resources.claim_client import FINALIZER
from scheduler.plugins.dynamic_resources.claims import consumers
from scheduler.plugins.dynamic_resources.extended import UNWRITTEN, is_generated
from scheduler.plugins.dynamic_resources.holds import hold_on
from scheduler.plugins.dynamic_resources.kinds import PODS

if TYPE_CHECKING:
    from collections.abc import Collection

    from scheduler.cache.pods import PodInfo
    from scheduler.framework.handle import Handle
    from scheduler.plugins.dynamic_resources.claim_client import ClaimClient
    from scheduler.plugins.dynamic_resources.holds import Hold, Holds

log = logging.getLogger(__name__)

_DELAYS: Final = (0.0, 0.1, 0.5, 1.0, 2.0, 5.0)
"""Seconds between tries. The last one repeats while an allocation may still be stored."""
_WATCH_SECONDS: Final = 5.0


class Cleanup:
    """Each cleanup keeps the claim's hold until the cache shows the result, so no pod relies on the old state."""

    def __init__(self, handle: Handle, client: ClaimClient, holds: Holds) -> None:
        self._handle = handle
        self._client = client
        self._holds = holds

    def after_failure(self, hold: Hold, pod: PodInfo, *, keep_reservation: bool) -> None:
        """Remove the pod's reservation, and then leave the hold. The allocation stays unless it is in conflict."""
        hold.releasing = True
        pods = () if keep_reservation and not hold.conflicted else (pod,)
        self._handle.spawn(self._run(hold, pods, deallocate=hold.conflicted))

    def give_up(self, claim: ResourceClaim, pods: Collection[PodInfo]) -> None:
        """Deallocate a claim that is reserved for no other pods, or delete it if it was made for extended resources."""
        self._handle.spawn(self._give_up(claim, pods))

    async def _give_up(self, claim: ResourceClaim, pods: Collection[PodInfo]) -> None:
        state = self._handle.state
        if hold_on(claim, state.objects) is None and not any(state.pods.get(pod.uid) for pod in pods):
            hold = self._holds.join(claim)
            hold.releasing = True
            for pod in pods:
                self._holds.note_rejection(pod.key)
            await self._run(hold, pods, deallocate=True)

    async def _run(self, hold: Hold, pods: Collection[PodInfo], *, deallocate: bool) -> None:
        try:
            for tried, delay in enumerate(itertools.chain(_DELAYS, itertools.repeat(_DELAYS[-1])), 1):
                await asyncio.sleep(delay)
                try:
                    async with hold.lock:
                        if await self._try(hold, pods, deallocate=deallocate):
                            return
                except NotLeadingError:
                    return
                except (ApiError, TransportError) as exc:
                    log.warning("Releasing ResourceClaim %s failed: %s", claim_key(hold.claim), exc)
                if tried >= len(_DELAYS) and not (hold.unconfirmed or hold.conflicted):
                    return
        finally:
            self._holds.leave(hold)

    async def _try(self, hold: Hold, pods: Collection[PodInfo], *, deallocate: bool) -> bool:
        """Return whether the claim has its final state, and the cache shows it."""
        claim = None if hold.claim.metadata.name == UNWRITTEN else await self._client.read(hold.claim)
        if claim is None:
            return await self._client.wait_until_gone(hold.claim, _WATCH_SECONDS)
        leaving = {pod.uid for pod in pods if pod.uid in consumers(claim) and not await self._is_bound(pod)}
        remaining = [consumer for consumer in claim.status.reserved_for if consumer.uid not in leaving]
        generated = is_generated(claim) and not remaining
        status: dict[str, Any] = {"reservedFor": remaining or None} if leaving else {}
        if (deallocate or generated) and not remaining and claim.status.allocation is not None:
            status |= {"allocation": None, "devices": None}
        if status:
            claim = await self._client.patch_status(claim, status)
        if claim.status.allocation is None and FINALIZER in claim.metadata.finalizers:
            # The new resource version also makes a delayed write of the allocation fail.
            claim = decode_as(ResourceClaim, await self._client.set_finalizer(claim, present=False))
        if generated:
            await self._client.delete(claim)
            return await self._client.wait_until_gone(claim, _WATCH_SECONDS)
        hold.claim = claim
        return await self._client.wait_until_cached(claim, _WATCH_SECONDS)

    async def _is_bound(self, pod: PodInfo) -> bool:
        """Ask the API server, because a bind that seemed to fail may have succeeded."""
        found = await self._handle.writer.get(PODS, pod.namespace, pod.name)
        return found is not None and found["metadata"].get("uid") == pod.uid and bool(found["spec"].get("nodeName"))
