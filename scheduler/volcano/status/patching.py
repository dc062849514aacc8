"""Conditional status patches and idempotent creation of PodGroups and Queues."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import TYPE_CHECKING, Any

from scheduler.client.errors import ApiError

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.api.kinds import Kind
    from scheduler.client.objectwriter import Manifest, ObjectWriter


async def patch_status(
    writer: ObjectWriter,
    kind: Kind[Any],
    known: Manifest,
    changes: Callable[[Manifest], Manifest],
    *,
    subresource: bool,
) -> None:
    """Merge `changes(status)` into an object's status, unless the object was deleted or replaced.

    Each patch is conditional on the version that it was computed from, so a late one changes nothing. The object is
    read again if `known` is outdated, or seems to need no change, which an earlier patch may have made untrue.
    """
    meta = known["metadata"]
    key = meta.get("namespace", ""), meta["name"]

    async def send(manifest: Manifest) -> bool:
        if status := changes(manifest.get("status") or {}):
            patch = {"metadata": {"resourceVersion": manifest["metadata"].get("resourceVersion")}, "status": status}
            await writer.patch(kind, *key, patch, status=subresource)
        return bool(status)

    try:
        if await send(known):
            return
    except ApiError as exc:
        if not (exc.is_conflict or exc.is_not_found):
            raise
    current = await writer.get(kind, *key)
    if current is not None and current["metadata"].get("uid") == meta.get("uid"):
        await send(current)


def changed_fields(status: Manifest, wanted: Manifest) -> Manifest:
    """Return the merge patch that sets the wanted fields. Zero values are omitted from a status, as Go omits them."""
    return {name: value or None for name, value in wanted.items() if (status.get(name) or None) != (value or None)}


async def create_if_missing(writer: ObjectWriter, kind: Kind[Any], manifest: Manifest) -> None:
    """Create an object, and leave an existing one as it is."""
    try:
        await writer.create(kind, manifest)
    except ApiError as exc:
        if not exc.already_exists:
            raise


def timestamp(seconds: float | None = None) -> str:
    """Return a Unix time, by default the current one, as a condition's lastTransitionTime."""
    moment = datetime.now(tz=UTC) if seconds is None else datetime.fromtimestamp(seconds, tz=UTC)
    return moment.strftime("%Y-%m-%dT%H:%M:%SZ")
