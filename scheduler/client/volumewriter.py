"""Writes volumes and claims without retries, conditional on the version that the scheduler's decision used."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import msgspec

from scheduler.api.decode import decode_as
from scheduler.client.kinds import PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES
from scheduler.client.transport.session import MERGE_PATCH

if TYPE_CHECKING:
    from scheduler.api.objects import PersistentVolume, PersistentVolumeClaim
    from scheduler.client.kinds import Resource, T
    from scheduler.client.transport.session import Session

__all__ = ["VolumeWriter"]


class VolumeWriter:
    """Patches the fields that the scheduler sets, and leaves the others unchanged.

    The resource version is a precondition, so a concurrent change causes a conflict, as it does for kube-scheduler's
    full updates. ``within`` is the request timeout in seconds.
    """

    def __init__(self, session: Session, *, within: float) -> None:
        self._session = session
        self._within = within

    async def update_volume(self, volume: PersistentVolume) -> PersistentVolume:
        """Write a volume's claimRef and annotations; see ``interface.Writer.update_volume``."""
        reference = volume.spec.claim_ref
        fields = {} if reference is None else _without_empty(msgspec.to_builtins(reference))
        return await self._patch(PERSISTENT_VOLUMES, volume, {"spec": {"claimRef": fields}} if fields else {})

    async def update_claim(self, claim: PersistentVolumeClaim) -> PersistentVolumeClaim:
        """Write a claim's annotations; see ``interface.Writer.update_claim``."""
        return await self._patch(PERSISTENT_VOLUME_CLAIMS, claim, {})

    async def _patch(self, resource: Resource[T], obj: T, more: dict[str, Any]) -> T:
        meta = obj.metadata
        known = {"uid": meta.uid, "resourceVersion": meta.resource_version, "annotations": meta.annotations}
        body = msgspec.json.encode({"metadata": known, **more})
        path = resource.path(meta.namespace, meta.name)
        response = await self._session.request("PATCH", path, body=body, content_type=MERGE_PATCH, within=self._within)
        return decode_as(resource.type, response)


def _without_empty(fields: dict[str, str]) -> dict[str, str]:
    return {name: text for name, text in fields.items() if text}
