"""Writes pod annotations at the lowest write priority."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from scheduler.client.errors import ApiError
from scheduler.client.kinds import PODS
from scheduler.client.readback import read_pod
from scheduler.client.slots import Rank
from scheduler.client.transport.session import MERGE_PATCH

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from scheduler.client.slots import Slots
    from scheduler.client.transport.session import Session

__all__ = ["AnnotationWriter"]


class AnnotationWriter:
    """Reads a pod's annotations and patches them. ``within`` is the request timeout in seconds."""

    def __init__(self, session: Session, slots: Slots, *, within: float) -> None:
        self._session = session
        self._slots = slots
        self._within = within

    async def annotate_pod(
        self, namespace: str, name: str, uid: str, change: Callable[[Mapping[str, str]], Mapping[str, str | None]]
    ) -> bool:
        """Update the annotations of a bound or unbound pod, and return whether a patch was written.

        ``change`` maps the current annotations to those to set, where None removes one; it must be fast. The result is
        False if ``change`` returns no annotations, or if the pod was deleted or replaced. Failures are not retried.
        Raises ApiError or TransportError.
        """
        path = PODS.path(namespace, name)
        try:
            async with self._slots.slot(Rank.EVENT, namespace):
                metadata = (await read_pod(self._session, namespace, name, within=self._within)).metadata
            changed = change(metadata.annotations or {}) if metadata.uid == uid else {}
            if not changed:
                return False
            body = msgspec.json.encode({"metadata": {"uid": uid, "annotations": changed}})
            async with self._slots.slot(Rank.EVENT, namespace):
                await self._session.request("PATCH", path, body=body, content_type=MERGE_PATCH, within=self._within)
        except ApiError as exc:
            if exc.is_not_found or exc.is_replaced:
                return False
            raise
        return True
