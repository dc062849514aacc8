"""Reads and writes ResourceClaims. Every write has the claim's resource version as a precondition."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Any, Final

import msgspec

from scheduler.api.decode import decode_as
from scheduler.api.devices import ResourceClaim
from scheduler.framework.object_changes import ObjectChanges
from scheduler.plugins.dynamic_resources.kinds import CLAIMS

if TYPE_CHECKING:
    from collections.abc import Callable, Collection

    from scheduler.client.objectwriter import Manifest
    from scheduler.framework.handle import Handle

FINALIZER: Final = "resource.kubernetes.io/delete-protection"


class ClaimClient:
    """Methods raise ApiError or TransportError, as `ObjectWriter` does."""

    def __init__(self, handle: Handle) -> None:
        self._writer = handle.writer
        self._objects = handle.state.objects
        self._changes = ObjectChanges(self._objects, [CLAIMS.key])

    async def read(self, claim: ResourceClaim) -> ResourceClaim | None:
        """Return the claim as the API server has it now, or None if it was deleted or replaced."""
        manifest = await self._writer.get(CLAIMS, claim.metadata.namespace, claim.metadata.name)
        return _if_same(claim, None if manifest is None else decode_as(ResourceClaim, manifest))

    def cached(self, claim: ResourceClaim) -> ResourceClaim | None:
        """Like `read`, from the cache."""
        return _if_same(claim, self._objects.get(CLAIMS.key, claim.metadata.namespace, claim.metadata.name))

    async def create(self, claim: ResourceClaim) -> ResourceClaim:
        """Create a claim under its `generateName`."""
        meta = msgspec.to_builtins(claim.metadata)
        metadata = {name: meta[name] for name in ("namespace", "generateName", "annotations", "ownerReferences")}
        manifest = _plain({"metadata": metadata, "spec": claim.spec})
        return decode_as(ResourceClaim, await self._writer.create(CLAIMS, manifest))

    async def delete(self, claim: ResourceClaim) -> None:
        """Delete a claim that has no finalizer of the scheduler."""
        await self._writer.delete(CLAIMS, claim.metadata.namespace, claim.metadata.name, uid=claim.metadata.uid)

    async def set_finalizer(self, claim: ResourceClaim, *, present: bool) -> Manifest:
        """Add or remove the finalizer that protects an allocation, and return the whole object."""
        finalizers = [name for name in claim.metadata.finalizers if present or name != FINALIZER]
        if present and FINALIZER not in finalizers:
            finalizers.append(FINALIZER)
        patch = {"metadata": {**_precondition(claim), "finalizers": finalizers}}
        return await self._writer.patch(CLAIMS, claim.metadata.namespace, claim.metadata.name, patch)

    async def replace_status(self, manifest: Manifest, status: dict[str, Any]) -> ResourceClaim:
        """Set status fields of a whole object. Unlike a merge patch, this keeps nulls in a driver's parameters."""
        manifest["metadata"].pop("managedFields", None)
        manifest["status"] = {**(manifest.get("status") or {}), **_plain(status)}
        return decode_as(ResourceClaim, await self._writer.update(CLAIMS, manifest, status=True))

    async def patch_status(self, claim: ResourceClaim, status: dict[str, Any]) -> ResourceClaim:
        """Set status fields. None removes one."""
        patch = {"metadata": _precondition(claim), "status": _plain(status)}
        meta = claim.metadata
        return decode_as(ResourceClaim, await self._writer.patch(CLAIMS, meta.namespace, meta.name, patch, status=True))

    def is_cached(self, claim: ResourceClaim) -> bool:
        """Return whether the cache has this version of a claim, or a later one."""
        cached = self.cached(claim)
        if cached is None:
            return False
        have, want = cached.metadata.resource_version, claim.metadata.resource_version
        return (len(have), have) >= (len(want), want)  # Versions of one resource are increasing integers.

    async def wait_until_cached(self, claim: ResourceClaim, seconds: float) -> bool:
        """Wait for `is_cached`. A watch is ordered, so the cache then has all earlier writes to any claim."""
        return await self._wait_until(self.is_cached, claim, seconds)

    async def wait_until_gone(self, claim: ResourceClaim, seconds: float) -> bool:
        """Wait until the cache does not have a claim. Return False if it still does after `seconds`."""
        return await self._wait_until(lambda each: self.cached(each) is None, claim, seconds)

    async def _wait_until(self, done: Callable[[ResourceClaim], bool], claim: ResourceClaim, seconds: float) -> bool:
        end = time.monotonic() + seconds
        while not done(claim):
            if (left := end - time.monotonic()) <= 0:
                return False
            await self.wait_for_change([claim], left)
        return True

    async def wait_for_change(self, claims: Collection[ResourceClaim], seconds: float) -> None:
        """Wait at most `seconds` for the cache to change one of the claims."""
        await self._changes.wait(seconds, {(claim.metadata.namespace, claim.metadata.name) for claim in claims})


def _if_same(claim: ResourceClaim, other: ResourceClaim | None) -> ResourceClaim | None:
    return other if other is not None and other.metadata.uid == claim.metadata.uid else None


def _precondition(claim: ResourceClaim) -> dict[str, str]:
    return {"uid": claim.metadata.uid, "resourceVersion": claim.metadata.resource_version}


def _plain(fields: dict[str, Any]) -> Manifest:
    return msgspec.json.decode(msgspec.json.encode(fields), type=dict)
