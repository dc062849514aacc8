"""Writes each pod's status patches in order. Queued patches are merged, and dropped once a bind starts."""

from __future__ import annotations

import asyncio
import logging
from collections import OrderedDict
from dataclasses import replace
from typing import TYPE_CHECKING

from scheduler.client.backoff import Backoff
from scheduler.client.errors import ApiError, NotLeadingError, TransportError
from scheduler.client.kinds import PODS
from scheduler.client.readback import read_pod
from scheduler.client.slots import Rank
from scheduler.client.transport.session import STRATEGIC_MERGE_PATCH

if TYPE_CHECKING:
    import random
    from collections.abc import Awaitable, Callable

    from scheduler.client.slots import Slots
    from scheduler.client.status import StatusPatch
    from scheduler.client.transport.session import Session

__all__ = ["StatusWriter"]

log = logging.getLogger(__name__)

#: The number of recently bound pods whose late patches are dropped.
_MAX_BOUND_UIDS = 65_536
#: The maximum number of resource versions tried in one attempt to patch a pod that keeps changing.
_VERSIONS = 5


class StatusWriter:
    """Patches pod statuses in the background.

    Each request has a timeout of ``within`` seconds and up to ``attempts`` attempts. ``backoff`` is the initial and the
    maximum delay between them, in seconds.

    ``unbound_version`` maps a UID to the newest known resourceVersion at which the pod had no node, or to "". With it,
    each patch is conditional on such a version, so it cannot change a bound pod however late it arrives.
    """

    def __init__(
        self,
        session: Session,
        slots: Slots,
        *,
        within: float,
        attempts: int,
        backoff: tuple[float, float],
        rng: random.Random,
        unbound_version: Callable[[str], str] | None = None,
    ) -> None:
        self._unbound_version = unbound_version
        self._session = session
        self._slots = slots
        self._within = within
        self._attempts = attempts
        self._backoff = backoff
        self._rng = rng
        self._waiting: dict[str, StatusPatch] = {}
        self._writing: dict[str, asyncio.Task[None]] = {}
        self._sending: dict[str, tuple[StatusPatch, asyncio.Future[None]]] = {}
        self._bound: OrderedDict[str, None] = OrderedDict()
        self._closed = False

    def patch(self, patch: StatusPatch) -> None:
        """Write a patch, without waiting; it is dropped if a bind of the pod has begun."""
        uid = patch.uid
        if uid in self._bound or self._closed:
            return
        waiting = self._waiting.get(uid)
        if waiting is not None:
            waiting.merge(patch)
            return
        self._waiting[uid] = patch
        if uid not in self._writing:
            name = f"status of {patch.namespace}/{patch.name}"
            self._writing[uid] = asyncio.create_task(self._write(uid), name=name)

    def pending(self, uid: str) -> StatusPatch | None:
        """Return the pod's queued and in-flight patches merged into one, or None if there are none."""
        waiting, sending = self._waiting.get(uid), self._sending.get(uid)
        if sending is None:
            return waiting
        merged = replace(sending[0], conditions=dict(sending[0].conditions))
        if waiting is not None:
            merged.merge(waiting)
        return merged

    async def written(self, uid: str) -> None:
        """Wait until all of the pod's patches have finished."""
        if writing := self._writing.get(uid):
            await asyncio.wait({writing})

    def bind_begins(self, uid: str) -> None:
        """Drop the pod's queued patch and all later ones."""
        self._waiting.pop(uid, None)
        self._bound[uid] = None
        self._bound.move_to_end(uid)
        if len(self._bound) > _MAX_BOUND_UIDS:
            self._bound.popitem(last=False)

    def bind_failed(self, uid: str) -> None:
        """Accept the pod's patches again, after its bind has definitely failed."""
        self._bound.pop(uid, None)

    def sending(self, uid: str) -> bool:
        """Return whether a patch of the pod is in flight."""
        return uid in self._sending

    async def wait_for_response(self, uid: str) -> None:
        """Wait until the pod's in-flight patch, if any, has finished."""
        if sending := self._sending.get(uid):
            await asyncio.wait({sending[1]})

    async def repeat(self, path: str, body: bytes, *, unless_bound: str = "") -> None:
        """Send an idempotent status patch with retries. Raises ApiError or TransportError.

        Retries follow kube-scheduler (RetriableWithConflict in pkg/scheduler/util/utils.go) and also cover lost
        responses. They stop once a bind starts for the pod whose UID is ``unless_bound``.
        """
        await self._retry(lambda: self._request(path, body), unless_bound)

    def close(self) -> None:
        """Stop accepting patches."""
        self._closed = True

    async def drain(self, grace: float) -> bool:
        """Wait for pending patches. After ``grace`` seconds, cancel the rest and return False."""
        if not self._writing:
            return True
        _, late = await asyncio.wait(self._writing.values(), timeout=grace)
        for task in late:
            task.cancel()
        if late:
            await asyncio.wait(late)
        return not late

    async def _write(self, uid: str) -> None:
        """Send the pod's queued patches, taking a slot for each, until none is left."""
        try:
            while queued := self._waiting.get(uid):
                async with self._slots.slot(Rank.STATUS, queued.namespace):
                    patch = self._waiting.pop(uid, None)
                    if patch is not None:  # None if a bind has started meanwhile
                        await self._send(patch)
        finally:
            del self._writing[uid]

    async def _send(self, patch: StatusPatch) -> None:
        done = asyncio.get_running_loop().create_future()
        self._sending[patch.uid] = patch, done
        try:
            await self._retry(lambda: self._patch_unbound(patch), patch.uid)
        except NotLeadingError:
            log.debug("the status of pod %s/%s is left to the next leader", patch.namespace, patch.name)
        except ApiError as exc:
            level = logging.DEBUG if exc.is_not_found else logging.ERROR
            log.log(level, "error updating pod %s/%s: %s", patch.namespace, patch.name, exc)
        except TransportError as exc:
            log.error("error updating pod %s/%s: %s", patch.namespace, patch.name, exc)
        finally:
            del self._sending[patch.uid]
            done.set_result(None)

    async def _retry(self, write: Callable[[], Awaitable[object]], unless_bound: str) -> None:
        backoff = Backoff(*self._backoff, rng=self._rng)
        for attempt in range(1, self._attempts + 1):
            try:
                await write()
                return
            except (ApiError, TransportError) as exc:
                if attempt == self._attempts or unless_bound in self._bound or not _is_retriable(exc):
                    raise
            await asyncio.sleep(backoff.next())
            if unless_bound in self._bound:
                return

    async def _patch_unbound(self, patch: StatusPatch) -> None:
        """Apply a patch unless the pod is bound or replaced. After a conflict, try again at the pod's new version."""
        path = PODS.path(patch.namespace, patch.name, "status")
        if self._unbound_version is None:
            await self._request(path, patch.body())
            return
        version = self._unbound_version(patch.uid) or await self._read_version(patch)
        tried: set[str] = set()
        while version and patch.uid not in self._bound:
            tried.add(version)
            try:
                await self._request(path, patch.body(resource_version=version))
                return
            except ApiError as exc:
                if not exc.is_conflict or len(tried) == _VERSIONS:
                    raise
                version = await self._read_version(patch)
                if version in tried:
                    raise

    async def _read_version(self, patch: StatusPatch) -> str:
        """Return the pod's stored resourceVersion, or "" if the pod is bound or replaced."""
        pod = await read_pod(self._session, patch.namespace, patch.name, within=self._within)
        return pod.metadata.resource_version if pod.metadata.uid == patch.uid and not pod.spec.node_name else ""

    def _request(self, path: str, body: bytes) -> Awaitable[bytes]:
        return self._session.request("PATCH", path, body=body, content_type=STRATEGIC_MERGE_PATCH, within=self._within)


def _is_retriable(error: Exception) -> bool:
    if isinstance(error, ApiError):
        return error.outcome_unknown or error.is_conflict
    return not isinstance(error, NotLeadingError)
