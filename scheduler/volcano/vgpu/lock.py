"""The node lock, which lets the device plugin tell which pod the kubelet is starting.

The scheduler sets it before a bind, and the device plugin removes it once it has served the pod.
Source: volcano pkg/scheduler/plugins/util/nodelock/nodelock.go.
"""

from __future__ import annotations

import asyncio
import logging
import weakref
from contextlib import asynccontextmanager
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING, Final

from scheduler.api import vgpu
from scheduler.api.kinds import built_in
from scheduler.api.times import parse_time
from scheduler.cache.changes import Change
from scheduler.client.errors import ApiError, NotLeadingError, TransportError
from scheduler.framework.interface import BindPlugin
from scheduler.framework.status import SKIP, error
from scheduler.volcano.vgpu.allocator import Allocator, is_served
from scheduler.volcano.vgpu.withdrawal import Withdrawals

if TYPE_CHECKING:
    from collections.abc import AsyncIterator

    from scheduler.api.objects import Node
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.handle import Handle
    from scheduler.framework.status import Status
    from scheduler.volcano.vgpu.config import DeviceConfig
    from scheduler.volcano.vgpu.ledger import Ledger

log = logging.getLogger(__name__)

(NODES,) = built_in("Node")
EXPIRY: Final = 300.0
"""Seconds after which anyone may take a lock over. Berth does so only if no pod still waits for the device plugin."""
PATIENCE: Final = 30.0
"""Seconds for which binds wait for one lock. After that, and until it expires, the node gets no vGPU pods."""
STUCK: Final = f"had a vGPU lock (annotation {vgpu.NODE_LOCK}) that the device plugin has not released"

_GRACE: Final = 5.0
"""Seconds for which the device plugin may still be serving a pod that is gone, or the kubelet be reporting one."""
_FAILURES: Final = (ApiError, NotLeadingError, TransportError)
_POLL: Final = 0.05
_RELEASE_ATTEMPTS: Final = 5
_LOCKS: Final = int(Change.NODE | Change.ANNOTATIONS)


class LockError(Exception):
    """A node could not be locked."""


class NodeLocks:
    """Takes and releases locks. Each write has the node's resource version as a precondition.

    `withdrawals` clears each node under its lock.
    """

    def __init__(self, handle: Handle) -> None:
        self.withdrawals = Withdrawals(handle)
        self._handle = handle
        self._state = handle.state
        self._own: dict[str, str] = {}
        """The texts of our unexpired locks, oldest first, each with its pod's UID, or "" once its bind has failed."""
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
        return [row for row in self._locked if (age := self._age(table.node(row))) is not None and age >= PATIENCE]

    @asynccontextmanager
    async def held(self, node: str, uid: str) -> AsyncIterator[None]:
        """Lock a node for a pod's bind. The lock is left to the device plugin, unless the block raises an error.

        Raises LockError or WithdrawalError.
        """
        async with self._turns.setdefault(node, asyncio.Lock()):
            text = await self._acquire(node, uid)
        try:
            await self._await_kubelet(node)
            await self.withdrawals.clear(node)
            yield
        except Exception:
            await self._release(node, text)
            raise

    async def _acquire(self, name: str, uid: str) -> str:
        table, clock = self._state.nodes, self._handle.clock
        deadline, rejected, problem = clock() + 2 * PATIENCE, None, "it was deleted"
        while (row := table.rows.get(name)) is not None:
            node = table.node(row)
            age, version = self._age(node), node.metadata.resource_version
            if (age is not None and age >= PATIENCE) or clock() >= deadline:
                problem = f"it {STUCK}" if age is not None else "it kept changing"
                break
            if age is None and version != rejected:
                text, rejected = self._new_lock(uid), version
                try:
                    if await self._write(name, version, text):
                        return text
                except _FAILURES as exc:
                    await self._release(name, text)  # The write may have succeeded.
                    problem = str(exc)
                    break
            await asyncio.sleep(_POLL)
        raise LockError(f'cannot lock node "{name}": {problem}')

    async def _await_kubelet(self, node: str) -> None:
        """Wait briefly for the status of an earlier pod. A plugin that fails a pod unlocks before that is reported."""
        for _ in range(round(_GRACE / _POLL)):
            if not self.withdrawals.is_awaited(node):
                return
            await asyncio.sleep(_POLL)

    def _new_lock(self, uid: str) -> str:
        """Return the text of a lock. Its microseconds make it unique, and Go's RFC 3339 parser accepts them."""
        now = self._handle.clock()
        while self._own and now - parse_time(oldest := next(iter(self._own))) > EXPIRY:
            del self._own[oldest]
        moment = datetime.fromtimestamp(now, UTC)
        while (text := moment.strftime("%Y-%m-%dT%H:%M:%S.%fZ")) in self._own:
            moment += timedelta(microseconds=1)
        self._own[text] = uid
        return text

    async def _release(self, name: str, text: str) -> None:
        """Remove a lock of ours, if the node has it. If that fails, our next bind takes the lock over."""
        self._own[text] = ""
        try:
            for _ in range(_RELEASE_ATTEMPTS):
                meta = (await self._handle.writer.get(NODES, "", name) or {}).get("metadata", {})
                ours = (meta.get("annotations") or {}).get(vgpu.NODE_LOCK) == text
                if not ours or await self._write(name, meta["resourceVersion"], None):
                    return
        except _FAILURES as exc:
            log.warning("Cannot release the vGPU lock of node %s: %s", name, exc)

    def _age(self, node: Node) -> float | None:
        """Return the age in seconds of the lock that keeps us from a node, or None if there is none."""
        text = node.metadata.annotations.get(vgpu.NODE_LOCK)
        if text is None or (uid := self._own.get(text)) == "":
            return None
        try:
            age = self._handle.clock() - parse_time(text)
        except ValueError:
            return PATIENCE
        name = node.metadata.name
        abandoned = age > EXPIRY or (age >= _GRACE and self._is_orphaned(name, uid))
        return None if abandoned and not self.withdrawals.is_awaited(name) else abs(age)

    def _is_orphaned(self, node: str, uid: str | None) -> bool:
        """Return whether a lock's pod will not reach the device plugin. Another leader's lock has no `uid`.

        Each bind is preceded by a withdrawal, so a dead assignment of a bound pod belongs to the latest lock.
        """
        dead = {each.uid for each in self.withdrawals.dead(node) if each.settled}
        return bool(dead) if uid is None else uid in dead or self._state.pods.get(uid) is None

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

    def __init__(
        self,
        handle: Handle,
        ledger: Ledger,
        config: DeviceConfig,
        policy: str,
        locks: NodeLocks,
        *,
        one_container: bool = False,
    ) -> None:
        super().__init__(handle, ledger, config, policy, one_container=one_container)
        self.withdrawals = locks.withdrawals
        self.locks: NodeLocks | None = locks

    def begin_simulation(self) -> None:
        """Stop locking."""
        super().begin_simulation()
        self.locks = None

    def pre_bind_pre_flight(self, cycle: Cycle, node: str) -> Status | None:
        """Skip PreBind: the withdrawal happens under the lock."""
        del cycle, node
        return SKIP

    async def bind(self, cycle: Cycle, node: str) -> Status | None:
        """Bind a pod that the device plugin will serve, and skip any other."""
        locks, pod = self.locks, cycle.pod
        if locks is None or not is_served(cycle):
            return SKIP
        try:
            async with locks.held(node, pod.uid):
                await self._handle.binder.bind(pod.namespace, pod.name, pod.uid, node)
        except Exception as exc:
            return error(str(exc))
        return None
