"""The node lock, which lets the device plugin tell which pod the kubelet is starting.

The scheduler sets it before a bind, and the device plugin removes it once it has served the pod.
Source: volcano pkg/scheduler/plugins/util/nodelock/nodelock.go.
"""

from __future__ import annotations

import asyncio
import logging
import weakref
from datetime import UTC, datetime
from typing import TYPE_CHECKING, Final

from scheduler.api import vgpu
from scheduler.api.kinds import built_in
from scheduler.api.times import parse_time
from scheduler.cache.changes import Change
from scheduler.client.errors import ApiError, NotLeadingError, TransportError
from scheduler.cycle.bind_check import BIND_ANNOTATIONS
from scheduler.framework.interface import BindPlugin
from scheduler.framework.status import SKIP, error
from scheduler.volcano.vgpu.allocator import Allocator
from scheduler.volcano.vgpu.protocol import VENDOR

if TYPE_CHECKING:
    from scheduler.api.objects import Node
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.handle import Handle
    from scheduler.framework.status import Status
    from scheduler.volcano.vgpu.config import DeviceConfig
    from scheduler.volcano.vgpu.ledger import Ledger

log = logging.getLogger(__name__)

(NODES,) = built_in("Node")
EXPIRY: Final = 300.0
"""Seconds after which anyone may take a lock over."""
PATIENCE: Final = 30.0
"""Seconds for which binds wait for one lock. After that, and until it expires, the node gets no vGPU pods."""
STUCK: Final = f"had a vGPU lock (annotation {vgpu.NODE_LOCK}) that the device plugin has not released"

_POLL: Final = 0.05
_RELEASE_ATTEMPTS: Final = 5
_LOCKS: Final = int(Change.NODE | Change.ANNOTATIONS)


class LockError(Exception):
    """A node could not be locked."""


class NodeLocks:
    """Takes and releases locks. Each write has the node's resource version as a precondition."""

    def __init__(self, handle: Handle) -> None:
        self._handle = handle
        self._state = handle.state
        self._own: dict[str, tuple[str, str]] = {}
        """By node, the text of our latest lock, and the UID of the pod that was bound under it or ""."""
        self._turns: weakref.WeakValueDictionary[str, asyncio.Lock] = weakref.WeakValueDictionary()
        self._locked: set[int] = set()
        self._position = -1

    def stuck_rows(self) -> list[int]:
        """Return the rows of the nodes whose locks are no longer worth waiting for."""
        table = self._state.nodes
        if table.log.end_of(_LOCKS) > self._position:
            logged, self._position = table.log.rows(self._position, _LOCKS), table.log.end
            for row in range(table.size) if logged is None else logged.tolist():
                node = table.objects[row]
                locked = node is not None and vgpu.NODE_LOCK in node.metadata.annotations
                (self._locked.add if locked else self._locked.discard)(row)
            self._own = {name: own for name, own in self._own.items() if name in table}
        return [row for row in self._locked if (age := self._age(table.node(row))) is not None and age >= PATIENCE]

    def turn(self, node: str) -> asyncio.Lock:
        """Return the mutex that this process holds from `acquire` until the bind has ended."""
        return self._turns.setdefault(node, asyncio.Lock())

    async def acquire(self, name: str) -> None:
        """Wait for a node's lock and take it. Raises LockError and the errors of `ObjectWriter`."""
        table, clock = self._state.nodes, self._handle.clock
        deadline, rejected = clock() + 2 * PATIENCE, None
        while (row := table.rows.get(name)) is not None:
            node = table.node(row)
            age, version = self._age(node), node.metadata.resource_version
            if (age is not None and age >= PATIENCE) or clock() >= deadline:
                raise LockError(f"it {STUCK}" if age is not None else "it kept changing")
            if age is None and version != rejected:
                # Microseconds tell our lock from another of the same second. Go's RFC 3339 parser accepts them.
                text = datetime.fromtimestamp(clock(), UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
                self._own[name] = text, ""
                if await self._write(name, version, text):
                    return
                rejected = version
            await asyncio.sleep(_POLL)
        raise LockError("it was deleted")

    def hand_over(self, node: str, uid: str) -> None:
        """Leave our lock to the device plugin, for as long as the bound pod exists."""
        if node in self._own:
            self._own[node] = self._own[node][0], uid

    async def release(self, name: str) -> None:
        """Remove our lock, if the node has it and no pod was bound under it. A failure is logged."""
        text, uid = self._own.get(name, ("", ""))
        try:
            for _ in range(_RELEASE_ATTEMPTS if text and not uid else 0):
                meta = (await self._handle.writer.get(NODES, "", name) or {}).get("metadata", {})
                ours = (meta.get("annotations") or {}).get(vgpu.NODE_LOCK) == text
                if not ours or await self._write(name, meta["resourceVersion"], None):
                    return
        except (ApiError, NotLeadingError, TransportError) as exc:
            log.warning("Cannot release the vGPU lock of node %s: %s", name, exc)

    def _age(self, node: Node) -> float | None:
        """Return the age in seconds of the lock that keeps us from a node, or None if there is none."""
        text = node.metadata.annotations.get(vgpu.NODE_LOCK)
        own, uid = self._own.get(node.metadata.name, (None, ""))
        if text is None or (text == own and self._state.pods.get(uid) is None):
            return None  # No device plugin releases the lock of a pod that was never bound, or is gone.
        try:
            age = self._handle.clock() - parse_time(text)
        except ValueError:
            return PATIENCE
        return None if age > EXPIRY else abs(age)

    async def _write(self, name: str, version: str, text: str | None) -> bool:
        """Set or remove a lock. Return False if the node has changed."""
        patch = {"metadata": {"resourceVersion": version, "annotations": {vgpu.NODE_LOCK: text}}}
        try:
            await self._handle.writer.patch(NODES, "", name, patch)
        except ApiError as exc:
            if not exc.is_conflict:
                raise
            return False
        return True


class LockingAllocator(Allocator, BindPlugin):
    """An allocator that binds each vGPU pod under its node's lock. In a simulation, `locks` is None."""

    writes = (NODES.allow("get", "patch"),)

    def __init__(self, handle: Handle, ledger: Ledger, config: DeviceConfig, policy: str, locks: NodeLocks) -> None:
        super().__init__(handle, ledger, config, policy)
        self.locks: NodeLocks | None = locks

    def begin_simulation(self) -> None:
        """Stop locking."""
        self.locks = None

    async def bind(self, cycle: Cycle, node: str) -> Status | None:
        """Bind a pod that the device plugin will serve, and skip any other."""
        locks, pod = self.locks, cycle.pod
        if locks is None or VENDOR not in cycle.data.get(BIND_ANNOTATIONS, {}).get(vgpu.TO_ALLOCATE, ""):
            return SKIP
        async with locks.turn(node):
            step = f'cannot lock node "{node}": '
            try:
                await locks.acquire(node)
                step = ""
                await self._handle.binder.bind(pod.namespace, pod.name, pod.uid, node)
            except Exception as exc:
                await locks.release(node)
                return error(f"{step}{exc}")
            locks.hand_over(node, pod.uid)
        return None
