"""Evicts victims with Volcano's conditions and event. Source: volcano pkg/scheduler/cache/cache.go.

Volcano records the event and sets Ready to false before the deletion. Here both follow it, so that a pod whose deletion
is denied keeps receiving traffic.
"""

from __future__ import annotations

import asyncio
import logging
import time
import weakref
from typing import TYPE_CHECKING, Final

from scheduler.api.conditions import DISRUPTION_TARGET
from scheduler.api.objects import PodCondition
from scheduler.api.times import format_time
from scheduler.framework.eviction import PREEMPTION_FAILED, WINDOW, EvictionError, evict, reserve_room
from scheduler.volcano.kinds import POD_GROUPS

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.cache.pods import PodInfo
    from scheduler.framework.group import Operation
    from scheduler.framework.handle import Handle

log = logging.getLogger(__name__)

_EVICT: Final = "Evict"


class Evictions:
    """Deletes victims in the background. `on_failure` receives the preempting group and a message."""

    def __init__(self, handle: Handle, name: str, on_failure: Callable[[str, str], None]) -> None:
        self._handle = handle
        self._name = name
        self._on_failure = on_failure
        self._started: set[str] = set()
        self._windows: weakref.WeakValueDictionary[str, asyncio.Semaphore] = weakref.WeakValueDictionary()

    def in_flight(self) -> frozenset[str]:
        """Return the UIDs of the victims whose deletion the cluster state does not show yet."""
        return frozenset(filter(self._is_running, self._started))

    def forget(self, uid: str) -> None:
        """Stop tracking a pod that is gone."""
        self._started.discard(uid)

    def start(self, group: str, eviction: Operation, member: PodInfo | None = None) -> None:
        """Start an eviction, unless the victim is already leaving. `member` is a pending pod of the group."""
        uid = eviction.pod.uid
        if uid not in self._started and self._is_running(uid):
            self._started.add(uid)
            self._handle.spawn(self._run(group, eviction.pod, eviction.reason, member))

    def _is_running(self, uid: str) -> bool:
        pod = self._handle.state.pods.get(uid)
        return pod is not None and not pod.terminating

    async def _run(self, group: str, victim: PodInfo, reason: str, member: PodInfo | None) -> None:
        message = f"{victim.scheduler_name}: preempting to accommodate a higher priority pod"
        try:
            if member is not None:
                await reserve_room(self._handle, member, [victim])
            async with self._windows.setdefault(group, asyncio.Semaphore(WINDOW)):
                mark = _condition(DISRUPTION_TARGET, "True", "PreemptionByScheduler", message)
                deleted = await evict(self._handle, victim, mark)
        except EvictionError as error:
            self._started.discard(victim.uid)
            self._report(group, error)
            return
        if deleted:
            log.info("Group %s evicted pod %s on node %s (%s)", group, victim.key, victim.node_name, reason)
            await self._announce(victim, f"Pod is evicted, because of {reason}")

    def _report(self, group: str, error: EvictionError) -> None:
        log.warning("Group %s: %s", group, error)
        namespace, _, name = group.partition("/")
        note = error.shown_in(namespace)
        self._on_failure(group, note)
        if (stored := self._handle.state.objects.get(POD_GROUPS.key, namespace, name)) is not None:
            regarding = POD_GROUPS.reference(namespace, name, stored.metadata.uid)
            recorder = self._handle.recorders[self._name]
            recorder.record(regarding, type="Warning", reason=PREEMPTION_FAILED, action=_EVICT, note=note)

    async def _announce(self, victim: PodInfo, note: str) -> None:
        evictor = self._handle.evictor
        assert evictor is not None
        self._handle.recorders[self._name].record(
            victim.reference, type="Warning", reason=_EVICT, action=_EVICT, note=note
        )
        not_ready = _condition("Ready", "False", _EVICT, note)
        present = tuple(dict.fromkeys((*victim.condition_types, not_ready.type, DISRUPTION_TARGET)))
        try:
            await evictor.set_pod_condition(victim.namespace, victim.name, victim.uid, not_ready, present=present)
        except Exception as exc:
            log.info("Marking the evicted pod %s as not ready failed: %s", victim.key, exc)


def _condition(kind: str, status: str, reason: str, message: str) -> PodCondition:
    now = format_time(int(time.time()))
    return PodCondition(type=kind, status=status, reason=reason, message=message, last_transition_time=now)
