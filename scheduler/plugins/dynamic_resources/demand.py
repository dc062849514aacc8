"""A pod's device demand in one attempt: its claims, and the extended resources that classes back."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

import msgspec

from scheduler.devices.cel_library import selector_problem
from scheduler.devices.pools import PoolId
from scheduler.devices.requests import claim_key
from scheduler.devices.unsupported import NODE_ALLOCATABLE
from scheduler.plugins.dynamic_resources import extended
from scheduler.plugins.dynamic_resources.claims import ClaimError, claims_of
from scheduler.plugins.dynamic_resources.holds import hold_on
from scheduler.plugins.dynamic_resources.kinds import CLASSES, unavailable

if TYPE_CHECKING:
    from scheduler.api.devices import AllocationResult, ResourceClaim
    from scheduler.cache.objects import ObjectStore
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.shapes import PodShape
    from scheduler.devices.state import Devices


class Demand(msgspec.Struct, frozen=True):
    """A pod's claims, split by whether they have devices yet.

    `backed` maps extended resources to their classes. `leftover` is the claim for them from an earlier attempt, which
    must be deleted first.
    """

    allocated: list[tuple[ResourceClaim, AllocationResult]]
    unallocated: list[ResourceClaim]
    backed: dict[str, str]
    leftover: ResourceClaim | None


def needs_devices(shape: PodShape, objects: ObjectStore) -> bool:
    """Return whether a pod has claims, or requests a resource that a DeviceClass backs."""
    return bool(shape.pod.spec.resource_claims or extended.backed_resources(shape, objects))


def demand_of(pod: PodInfo, objects: ObjectStore, *, share_holds: bool = False) -> Demand | None:
    """Return a pod's demand, or None if it needs no device. Raises ClaimError.

    With `share_holds`, a claim that is being allocated for another pod counts as allocated, as in a gang.
    """
    backed = extended.backed_resources(pod.shape, objects)
    if not backed and not pod.shape.pod.spec.resource_claims:
        return None
    if problem := unavailable(objects):
        raise ClaimError(problem)
    demand = Demand([], [], backed, extended.leftover_claim(pod, objects) if backed else None)
    for claim in claims_of(pod, objects):
        allocation = _allocation(claim, objects, share_holds=share_holds)
        if allocation is None:
            _check_classes(claim, objects)
            demand.unallocated.append(claim)
        else:
            demand.allocated.append((claim, allocation))
    if problem := selector_problem(demand.unallocated, partial(objects.get, CLASSES.key, "")):
        raise ClaimError(problem)
    if backed and hold_on(extended.claim_for(pod, {})[0], objects) is not None:
        raise ClaimError("the claim for extended resources from the last attempt is being deleted")
    return demand if demand.allocated or demand.unallocated or backed else None


def check_allocated(demand: Demand, devices: Devices) -> None:
    """Raise ClaimError if an allocated device would give the pod resources of its node, which Berth does not count."""
    for claim, allocation in demand.allocated:
        for result in allocation.devices.results:
            pool = devices.inventory.pool(PoolId(result.driver, result.pool))
            if pool is not None and result.device in pool.node_allocatable:
                device = f"{pool.id}/{result.device}"
                raise ClaimError(f"resource claim {claim_key(claim)}: device {device} uses {NODE_ALLOCATABLE.clause}")


def _allocation(claim: ResourceClaim, objects: ObjectStore, *, share_holds: bool) -> AllocationResult | None:
    hold, stored = hold_on(claim, objects), claim.status.allocation
    if hold is None:
        return stored
    allocation = stored or (hold.allocation if share_holds else None)
    if hold.releasing or hold.claim.metadata.uid != claim.metadata.uid or allocation is None:
        raise ClaimError(f"resource claim {claim_key(claim)} is in the process of being allocated")
    return allocation


def _check_classes(claim: ResourceClaim, objects: ObjectStore) -> None:
    for request in claim.spec.devices.requests:
        named = [(f"{request.name}/{each.name}", each) for each in request.first_available]
        if request.exactly is not None:
            named = [(request.name, request.exactly)]
        if not named:
            raise ClaimError(f"resource claim {claim_key(claim)}, request {request.name}: unknown request type")
        for name, spec in named:
            if objects.get(CLASSES.key, "", spec.device_class_name) is None:
                raise ClaimError(f"request {name}: device class {spec.device_class_name} does not exist")
