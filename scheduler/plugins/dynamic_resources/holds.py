"""Keeps claims and their devices for pods from Reserve until the watch shows what was written."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING
from weakref import WeakKeyDictionary

from msgspec.structs import replace

from scheduler.devices.usage import HOLDS
from scheduler.plugins.dynamic_resources.extended import UNWRITTEN

if TYPE_CHECKING:
    from scheduler.api.devices import AllocationResult, ResourceClaim
    from scheduler.cache.objects import ObjectStore
    from scheduler.framework.handle import Handle

_WAITING: WeakKeyDictionary[object, set[str]] = WeakKeyDictionary()
"""By cluster state, the pods that were rejected while there were holds."""


class Hold:
    """A claim that binding cycles are writing. It is in the object store, so every profile sees it.

    - `claim`: the newest version that was read or written.
    - `allocation`: the new allocation that counts as in use, or None if the claim had one before.
    - `users`: how many binding cycles and cleanups still need the hold. `pods`: all pods that ever joined it.
    - `releasing`: a cleanup has begun, so no further pod may join.
    - `unconfirmed`: the allocation was sent, and may yet be stored.
    - `conflicted`: another claim has one of the devices, so the allocation must be undone.
    - `written`: the watch has shown the allocation.
    """

    def __init__(self, claim: ResourceClaim, allocation: AllocationResult | None) -> None:
        self.metadata = replace(claim.metadata, name=_hold_name(claim))
        self.claim = claim
        self.allocation = allocation
        self.users = 0
        self.pods: set[str] = set()
        self.releasing = self.unconfirmed = self.conflicted = self.written = False
        self.lock = asyncio.Lock()


def hold_on(claim: ResourceClaim, objects: ObjectStore) -> Hold | None:
    """Return the hold on a claim's name, if there is one."""
    return objects.get(HOLDS, claim.metadata.namespace, _hold_name(claim))


def _hold_name(claim: ResourceClaim) -> str:
    meta = claim.metadata
    return UNWRITTEN + meta.owner_references[0].uid if meta.name == UNWRITTEN else meta.name


class Holds:
    """Takes and drops holds. No cluster event follows a dropped hold, so this also wakes the pods that it blocked."""

    def __init__(self, handle: Handle) -> None:
        self._objects = handle.state.objects
        self._activate = handle.activate
        self._waiting = _WAITING.setdefault(handle.state, set())
        """Shared by all profiles."""

    def join(self, claim: ResourceClaim, allocation: AllocationResult | None = None) -> Hold:
        """Use the hold on a claim, taking it for `allocation` if there is none."""
        hold = hold_on(claim, self._objects)
        if hold is None:
            hold = Hold(claim, allocation)
            self._objects.set(HOLDS, hold)
        hold.users += 1
        return hold

    def leave(self, hold: Hold) -> None:
        """Undo `join`. The last user drops the hold."""
        hold.users -= 1
        if hold.users:
            return
        self._objects.remove(HOLDS, hold.metadata.namespace, hold.metadata.name)
        if self._waiting and (hold.releasing or (hold.allocation is not None and not hold.written)):
            pods = list(self._waiting)
            self._waiting.clear()
            self._activate(pods)
        elif not self._any():
            self._waiting.clear()

    def note_rejection(self, pod_key: str) -> None:
        """Retry a pod if one of the current holds ends without an allocation."""
        if self._any():
            self._waiting.add(pod_key)

    def note_placement(self, pod_key: str) -> None:
        """Undo `note_rejection`."""
        self._waiting.discard(pod_key)

    def _any(self) -> bool:
        return next(iter(self._objects.all(HOLDS)), None) is not None
