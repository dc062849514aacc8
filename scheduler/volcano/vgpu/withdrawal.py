"""Withdraws dead assignments, which the device plugin would give to the next pod that starts on their node."""

from __future__ import annotations

import asyncio
import logging
import weakref
from typing import TYPE_CHECKING, Final

from scheduler.api import vgpu
from scheduler.api.decode import DecodeError, decode_as
from scheduler.api.kinds import built_in
from scheduler.api.objects import ObjectReference, Pod
from scheduler.cache.vgpu_assignments import Assignments, assignment_of
from scheduler.client.errors import ApiError, NotLeadingError, TransportError

if TYPE_CHECKING:
    from scheduler.cache.vgpu_assignments import Assignment
    from scheduler.framework.handle import Handle

log = logging.getLogger(__name__)

(PODS,) = built_in("Pod")
RETRY_AFTER: Final = 30.0
"""Seconds for which a node gets no vGPU pods after a withdrawal has failed."""
BLOCKED: Final = "had a pod with a dead vGPU assignment that Berth could not withdraw (its log names the pod to delete)"

_ATTEMPTS: Final = 5
_OTHER_NODE: Final = 2.0
"""Seconds that a bind waits for a withdrawal on another node, which a tenant's admission webhook could delay."""
_WITHDRAWN: Final = {vgpu.TO_ALLOCATE: "", vgpu.ASSIGNED_TIME: vgpu.NEVER}
_UNSERVED: Final = (
    "The pod has started, but the vGPU device plugin has not handed over its assignment. "
    "It may be using another pod's share; recreate it."
)


class WithdrawalError(Exception):
    """A node still has a dead assignment."""


class Withdrawals:
    """Writes through pods/status, which also accepts annotations, so Berth needs no right to change a pod's spec."""

    def __init__(self, handle: Handle) -> None:
        self.assignments = Assignments.shared(handle.shared)
        self._handle = handle
        self._failed: dict[str, tuple[Assignment, float]] = {}
        """By UID, the assignments that could not be withdrawn, and when."""
        self._turns: weakref.WeakValueDictionary[str, asyncio.Lock] = weakref.WeakValueDictionary()

    def dead(self, node: str) -> list[Assignment]:
        """Return the dead assignments that name a node."""
        now = self._handle.clock()
        return [each for each in self.assignments.on(node) if each.is_dead(now)]

    def is_awaited(self, node: str) -> bool:
        """Return whether the node's device plugin has yet to serve a bound pod."""
        return any(not each.settled and each.time is None for each in self.assignments.on(node))

    def blocked_nodes(self) -> set[str]:
        """Return the nodes that still have an assignment whose withdrawal has just failed."""
        now = self._handle.clock()
        self._failed = {
            uid: (each, when)
            for uid, (each, when) in self._failed.items()
            if now - when < RETRY_AFTER and any(other.uid == uid for other in self.dead(each.node))
        }
        return {each.node for each, _ in self._failed.values()}

    def due(self, node: str) -> list[Assignment]:
        """Return what must be withdrawn before a bind to a node.

        Plugins before v1.12 also take the first pod of the cluster's list, whatever its node. That can only be the
        first of the settled ones.
        """
        others = (each for each in self.assignments.settled.values() if each.uid not in self._failed)
        first = min(others, key=lambda each: f"{each.namespace}/{each.name}", default=None)
        return self.dead(node) + ([first] if first is not None and first.node != node else [])

    async def clear(self, node: str) -> None:
        """Withdraw what is `due`. Raises WithdrawalError if an assignment of this node remains."""
        for each in self.due(node):
            if not await self._try(each, within=None if each.node == node else _OTHER_NODE) and each.node == node:
                raise WithdrawalError(f'node "{node}" {BLOCKED}')

    async def _try(self, dead: Assignment, within: float | None) -> bool:
        """Return whether an assignment is gone. Binds that need the same withdrawal share one request."""
        start = self._handle.clock()
        try:
            async with asyncio.timeout(within), self._turns.setdefault(dead.uid, asyncio.Lock()):
                if dead.uid in self._failed and self._failed[dead.uid][1] >= start:
                    return False
                if any(each.uid == dead.uid for each in self.dead(dead.node)):
                    await self._withdraw(dead)
                    if dead in self.assignments.on(dead.node):  # The watch may take a while.
                        self.assignments.remove_pod(dead.uid)
        except (ApiError, DecodeError, NotLeadingError, TimeoutError, TransportError) as exc:
            reason = str(exc) or "no response"
            log.error("Cannot withdraw the vGPU assignment of pod %s/%s: %s", dead.namespace, dead.name, reason)
            self._failed[dead.uid] = dead, self._handle.clock()
            return False
        return True

    async def _withdraw(self, dead: Assignment) -> None:
        """Patch the pod under its resource version, since it may have been bound or replaced meanwhile."""
        writer, namespace, name = self._handle.writer, dead.namespace, dead.name
        for attempt in range(1, _ATTEMPTS + 1):
            patch = {"metadata": {"resourceVersion": dead.version, "annotations": _WITHDRAWN}}
            try:
                await writer.patch(PODS, namespace, name, patch, status=True)
                break
            except ApiError as exc:
                if exc.is_not_found:
                    return
                if not exc.is_conflict or attempt == _ATTEMPTS:
                    raise
            manifest = await writer.get(PODS, namespace, name)
            latest = None if manifest is None else assignment_of(decode_as(Pod, manifest))
            if latest is None or not latest.is_dead(self._handle.clock()):
                return
            dead = latest
        log.info("Withdrew the dead vGPU assignment of pod %s/%s on node %s", namespace, name, dead.node)
        if dead.unserved:
            pod = ObjectReference(api_version="v1", kind="Pod", namespace=namespace, name=name, uid=dead.uid)
            self._handle.record_event(pod, "VGPUShareNotServed", _UNSERVED, warning=True)
