"""The binding conditions of allocated devices, which a driver sets once a device is ready."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.times import parse_time

if TYPE_CHECKING:
    from scheduler.api.devices import DeviceRequestAllocationResult, ResourceClaim


def conditional_devices(claim: ResourceClaim) -> list[DeviceRequestAllocationResult]:
    """Return the allocated devices that have binding conditions."""
    allocation = claim.status.allocation
    return [] if allocation is None else [each for each in allocation.devices.results if each.binding_conditions]


def readiness(claim: ResourceClaim) -> tuple[bool, str]:
    """Return whether all conditions are met, and the failure of the first device that is not ready, if it failed."""
    for result in conditional_devices(claim):
        key = result.driver, result.pool, result.device
        status = next((each for each in claim.status.devices if (each.driver, each.pool, each.device) == key), None)
        true = {} if status is None else {each.type: each for each in status.conditions if each.status == "True"}
        for name in result.binding_failure_conditions:
            if name in true:
                detail = f'reason={true[name].reason}, message="{true[name].message}"'
                return False, f"device binding failed: claim={claim.metadata.name}, {detail}"
        if not true.keys() >= set(result.binding_conditions):
            return False, ""
    return True, ""


def deadline(claim: ResourceClaim, timeout: float) -> float:
    """Return when the wait for a claim's devices ends, in seconds since the epoch; infinity if it has no timestamp."""
    stamp = None if claim.status.allocation is None else claim.status.allocation.allocation_timestamp
    return float("inf") if stamp is None else parse_time(stamp) + timeout


def has_failed(claim: ResourceClaim, timeout: float, now: float) -> bool:
    """Return whether a claim's devices failed or timed out, so that its allocation is useless."""
    ready, failure = readiness(claim)
    return not ready and (bool(failure) or deadline(claim, timeout) < now)
