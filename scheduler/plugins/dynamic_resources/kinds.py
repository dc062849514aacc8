"""The kinds that the plugin reads and writes."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.api.kinds import built_in
from scheduler.client.kinds import CRD_FIX

if TYPE_CHECKING:
    from scheduler.cache.objects import ObjectStore

WATCHES: Final = built_in("DeviceClass", "ResourceClaim", "ResourceSlice", "DeviceTaintRule", optional=True)
"""All are optional, so that pods without devices are scheduled on a cluster that lacks or forbids them."""
CLASSES, CLAIMS, SLICES, TAINT_RULES = WATCHES
(PODS,) = built_in("Pod")

WRITES: Final = (
    CLAIMS.allow("create", "update", "patch", "delete"),
    CLAIMS.allow("update", "patch", subresource="status"),
    CLAIMS.allow("update", "patch", subresource="binding"),
    PODS.allow("get"),
    PODS.allow("patch", subresource="status"),
)


def unavailable(objects: ObjectStore) -> str:
    """Return why devices cannot be allocated, or "". With a kind missing, a device in use could look free."""
    for kind in WATCHES if objects.errors else ():
        problem = objects.errors.get(kind.key)
        if problem and not (kind is TAINT_RULES and CRD_FIX in problem):  # Taint rules are in v1 since 1.37.
            return f"devices cannot be allocated: {problem}"
    return ""
