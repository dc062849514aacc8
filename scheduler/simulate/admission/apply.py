"""Distinguishes stored objects from new manifests, and applies a manifest to a stored object."""

from __future__ import annotations

from typing import TypeVar

from msgspec.structs import replace

from scheduler.api.admission import ResourceQuota
from scheduler.api.claims import is_fully_bound
from scheduler.api.devices import ResourceClaim
from scheduler.api.meta import Model
from scheduler.api.objects import PersistentVolume, PersistentVolumeClaim, Pod

T = TypeVar("T", bound=Model)


def is_stored(item: Pod | PersistentVolumeClaim | ResourceClaim) -> bool:
    """Return whether the object describes the cluster's current state instead of something to create."""
    if item.metadata.creation_timestamp or item.metadata.deletion_timestamp:
        return True
    if isinstance(item, Pod):
        return bool(item.spec.node_name or item.status.phase)
    if isinstance(item, ResourceClaim):
        return item.status.allocation is not None
    return item.status.phase not in ("", "Pending") or is_fully_bound(item)


def applied_over(old: Model, new: T) -> T:
    """Return `new` with the state of `old` that `kubectl apply` preserves: bindings, allocations and quota usage."""
    if isinstance(old, ResourceClaim) and isinstance(new, ResourceClaim) and is_stored(old) and not is_stored(new):
        return replace(new, metadata=old.metadata, spec=old.spec, status=old.status)
    if isinstance(old, ResourceQuota) and isinstance(new, ResourceQuota) and not new.status.used:
        return replace(new, status=replace(new.status, used=old.status.used))
    if isinstance(old, PersistentVolume) and isinstance(new, PersistentVolume) and new.status.phase in ("", "Pending"):
        return replace(
            new, spec=replace(new.spec, claim_ref=old.spec.claim_ref or new.spec.claim_ref), status=old.status
        )
    if (
        isinstance(old, PersistentVolumeClaim)
        and isinstance(new, PersistentVolumeClaim)
        and old.spec.volume_name
        and is_stored(old)
        and not is_stored(new)
    ):
        return replace(
            new, metadata=old.metadata, spec=replace(old.spec, resources=new.spec.resources), status=old.status
        )
    return new
