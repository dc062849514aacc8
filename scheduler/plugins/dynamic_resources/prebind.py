"""Writes a pod's allocations and reservations, and waits until its devices are ready."""

from __future__ import annotations

import asyncio
import time
from typing import TYPE_CHECKING, Final

import msgspec
from msgspec.structs import replace

from scheduler.api.devices import ResourceClaimConsumerReference
from scheduler.api.pod import PodExtendedResourceClaimStatus
from scheduler.api.times import format_time
from scheduler.client.errors import ApiError, NotLeadingError, TransportError
from scheduler.devices.conflicts import find_conflict
from scheduler.devices.requests import claim_key
from scheduler.devices.state import devices_of
from scheduler.plugins.dynamic_resources import conditions
from scheduler.plugins.dynamic_resources.claims import ClaimError, consumers
from scheduler.plugins.dynamic_resources.extended import UNWRITTEN
from scheduler.plugins.dynamic_resources.kinds import PODS

if TYPE_CHECKING:
    from scheduler.api.devices import AllocationResult, ResourceClaim
    from scheduler.cache.pods import PodInfo
    from scheduler.devices.conflicts import Conflict
    from scheduler.framework.handle import Handle
    from scheduler.plugins.dynamic_resources.claim_client import ClaimClient
    from scheduler.plugins.dynamic_resources.extended import Mappings
    from scheduler.plugins.dynamic_resources.holds import Hold

_RETRY_DELAYS: Final = (0.0, 0.01, 0.05, 0.25)
_WATCH_SECONDS: Final = 30.0


class Reservation(msgspec.Struct):
    """A pod's reservation: each claim's hold, with the allocation that the node was chosen for.

    `started` says that PreBind began to write, and `finished` that it succeeded and left the holds.
    """

    holds: list[tuple[Hold, AllocationResult]]
    mappings: Mappings = ()
    started: bool = False
    finished: bool = False


class PreBinder:
    """The writes of PreBind. Methods raise ClaimError with the message for the pod."""

    def __init__(self, handle: Handle, client: ClaimClient, binding_timeout: float) -> None:
        self._handle = handle
        self._client = client
        self._timeout = binding_timeout

    async def write(self, pod: PodInfo, reservation: Reservation) -> None:
        """Allocate and reserve all claims, and make sure that no other claim has their devices."""
        for hold, allocation in reservation.holds:
            async with hold.lock:
                if hold.claim.metadata.name == UNWRITTEN:
                    await self._create(hold)
                await self._reserve_with_retries(pod, hold, allocation)
        for hold, allocation in reservation.holds:
            # The API server does not check devices across claims. Once the watch has caught up with this write, it
            # has also delivered any allocation that another scheduler wrote first.
            if hold.allocation is not None:
                if not await self._client.wait_until_cached(hold.claim, _WATCH_SECONDS):
                    raise ClaimError(f"the allocation of claim {claim_key(hold.claim)} did not reach the cache")
                hold.written = True
            self._check_conflicts(hold, allocation)
        if reservation.mappings:
            await self._publish_mappings(pod, reservation.holds[-1][0].claim, reservation.mappings)

    async def wait_for_devices(self, pod: PodInfo, profile: str, node: str, claims: list[ResourceClaim]) -> None:
        """Wait for the binding conditions of the claims, if they have any."""
        if not any(map(conditions.conditional_devices, claims)):
            return
        if (recorder := self._handle.recorders.get(profile)) is not None:
            note = f"waiting for binding conditions for device on node {node}"
            reason = "BindingConditionsPending"
            recorder.record(pod.reference, type="Normal", reason=reason, action="Scheduling", note=note)
        start = time.monotonic()
        result, message = await self._wait_for_conditions(claims)
        metrics = self._handle.metrics
        for claim in claims:
            for device in claim.status.allocation.devices.results if claim.status.allocation else ():
                labels = profile, device.driver, result
                metrics.dra_bindingconditions_wait_duration.labels(*labels).observe(time.monotonic() - start)
                if device.binding_conditions:
                    metrics.dra_bindingconditions_allocations.labels(*labels).inc()
        if message:
            raise ClaimError(message)

    async def _wait_for_conditions(self, claims: list[ResourceClaim]) -> tuple[str, str]:
        """Return the result's metric label, and a message unless it is a success."""
        end = time.time() + self._timeout
        while True:
            waiting = []
            for written in claims:
                claim = self._client.cached(written)
                if claim is None or not _is_same(claim.status.allocation, written.status.allocation):
                    return "error", f"claim {claim_key(written)} got deallocated elsewhere in the meantime"
                ready, failure = conditions.readiness(claim)
                if failure:
                    return "failure", failure
                if not ready:
                    waiting.append((min(end, conditions.deadline(claim, self._timeout)), claim.metadata.name))
            if not waiting:
                return "success", ""
            deadline, name = min(waiting)
            if deadline <= time.time():
                return "timeout", f"device binding timeout: claim={name}"
            await self._client.wait_for_change(claims, deadline - time.time())

    async def _create(self, hold: Hold) -> None:
        result = "failure"
        try:
            hold.claim = await self._client.create(hold.claim)
            result = "success"
        except (ApiError, TransportError) as exc:
            raise ClaimError(f"create claim for extended resources: {exc}") from exc
        finally:
            self._handle.metrics.resourceclaim_creates.labels(result, "false", "", "Pod").inc()

    async def _reserve_with_retries(self, pod: PodInfo, hold: Hold, allocation: AllocationResult) -> None:
        """Retry after a conflict or a lost response. The preconditions let at most one of the writes succeed."""
        for retry, delay in enumerate((*_RETRY_DELAYS, None)):
            try:
                if retry:
                    await self._refresh(hold)
                await self._reserve(pod, hold, allocation)
                return
            except (ApiError, TransportError) as exc:
                if delay is None or not _is_worth_retrying(exc):
                    what = "reservation" if hold.allocation is None else "allocation and reservation"
                    raise ClaimError(f"add {what} to claim {claim_key(hold.claim)}: {exc}") from exc
            await asyncio.sleep(delay)

    async def _refresh(self, hold: Hold) -> None:
        claim = await self._client.read(hold.claim)
        if claim is None:
            raise ClaimError(f"claim {claim_key(hold.claim)} got deleted in the meantime")
        hold.claim = claim

    async def _reserve(self, pod: PodInfo, hold: Hold, allocation: AllocationResult) -> None:
        if self._client.is_cached(hold.claim):
            hold.claim = self._client.cached(hold.claim) or hold.claim
        claim, stored = hold.claim, hold.claim.status.allocation
        if claim.metadata.deletion_timestamp is not None:
            raise ClaimError(f"claim {claim_key(claim)} got deleted in the meantime")
        consumer = ResourceClaimConsumerReference(resource="pods", name=pod.name, uid=pod.uid)
        status = {"reservedFor": (*claim.status.reserved_for, consumer)}
        if stored is None and hold.allocation is not None and not hold.written and not hold.releasing:
            self._check_conflicts(hold, allocation)
            manifest = await self._client.set_finalizer(claim, present=True)
            stamped = replace(allocation, allocation_timestamp=format_time(int(time.time())))
            await self._allocate(hold, manifest, {**status, "allocation": stamped})
        elif not _is_same(stored, allocation):
            change = "deallocated" if stored is None else "allocated"
            raise ClaimError(f"claim {claim_key(claim)} got {change} elsewhere in the meantime")
        elif pod.uid not in consumers(claim):
            hold.claim = await self._client.patch_status(claim, status)

    async def _allocate(self, hold: Hold, manifest: dict[str, object], status: dict[str, object]) -> None:
        before, hold.unconfirmed = hold.unconfirmed, True  # Set first, because a cancellation leaves it unknown too.
        try:
            hold.claim = await self._client.replace_status(manifest, status)
        except ApiError as exc:
            hold.unconfirmed = before or exc.outcome_unknown or exc.is_conflict
            raise

    def conflict(self, hold: Hold, allocation: AllocationResult) -> Conflict | None:
        """Return a conflict with another claim's devices, unless pods of earlier attempts use this claim."""
        meta = hold.claim.metadata
        if not consumers(hold.claim) <= hold.pods:
            return None
        return find_conflict(devices_of(self._handle.state), (meta.namespace, meta.name), allocation)

    def _check_conflicts(self, hold: Hold, allocation: AllocationResult) -> None:
        """Give way to any other claim with the same devices."""
        if (conflict := self.conflict(hold, allocation)) is not None:
            hold.conflicted = True
            raise ClaimError(f"claim {claim_key(hold.claim)} lost a race with another claim: {conflict.message}")

    async def _publish_mappings(self, pod: PodInfo, claim: ResourceClaim, mappings: Mappings) -> None:
        """Tell the kubelet which of the claim's requests belong to which container."""
        status = PodExtendedResourceClaimStatus(resource_claim_name=claim.metadata.name, request_mappings=mappings)
        fields = msgspec.json.decode(msgspec.json.encode(status))
        patch = {"metadata": {"uid": pod.uid}, "status": {"extendedResourceClaimStatus": fields}}
        try:
            await self._handle.writer.patch(PODS, pod.namespace, pod.name, patch, status=True)
        except (ApiError, TransportError) as exc:
            raise ClaimError(f"update pod {pod.key} ExtendedResourceClaimStatus: {exc}") from exc


def _is_worth_retrying(exc: ApiError | TransportError) -> bool:
    if isinstance(exc, ApiError):
        return exc.is_conflict or exc.outcome_unknown
    return not isinstance(exc, NotLeadingError)


def _is_same(first: AllocationResult | None, second: AllocationResult | None) -> bool:
    """Return whether two allocations have the same devices for the same nodes."""

    def key(allocation: AllocationResult | None) -> object:
        if allocation is None:
            return None
        results = allocation.devices.results
        return allocation.node_selector, [(r.request, r.driver, r.pool, r.device, r.share_id) for r in results]

    return key(first) == key(second)
