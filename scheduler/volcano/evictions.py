"""Evicts victims with Volcano's conditions and event. Source: volcano pkg/scheduler/cache/cache.go."""

from __future__ import annotations

import logging
import time
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.conditions import DISRUPTION_TARGET
from scheduler.api.objects import PodCondition
from scheduler.api.times import format_time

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

    def in_flight(self) -> frozenset[str]:
        """Return the UIDs of the victims whose deletion the cluster state does not show yet."""
        return frozenset(filter(self._is_running, self._started))

    def forget(self, uid: str) -> None:
        """Stop tracking a pod that is gone."""
        self._started.discard(uid)

    def start(self, group: str, eviction: Operation) -> None:
        """Start an eviction, unless the victim is already leaving."""
        uid = eviction.pod.uid
        if uid not in self._started and self._is_running(uid):
            self._started.add(uid)
            self._handle.spawn(self._run(group, eviction.pod, eviction.reason))

    def _is_running(self, uid: str) -> bool:
        pod = self._handle.state.pods.get(uid)
        return pod is not None and not pod.terminating

    async def _run(self, group: str, victim: PodInfo, reason: str) -> None:
        try:
            await self._evict(victim, f"Pod is evicted, because of {reason}")
        except Exception as exc:
            message = f"evicting pod {victim.key} failed: {exc}"
            log.error("Group %s: %s", group, message)
            self._started.discard(victim.uid)
            self._on_failure(group, message)
        else:
            log.info("Group %s evicted pod %s on node %s (%s)", group, victim.key, victim.node_name, reason)

    async def _evict(self, victim: PodInfo, note: str) -> None:
        evictor = self._handle.evictor
        assert evictor is not None
        recorder = self._handle.recorders[self._name]
        recorder.record(victim.reference, type="Warning", reason=_EVICT, action=_EVICT, note=note)
        not_ready = PodCondition(type="Ready", status="False", reason=_EVICT, message=note)
        disrupted = PodCondition(
            type=DISRUPTION_TARGET,
            status="True",
            reason="PreemptionByScheduler",
            message=f"{victim.scheduler_name}: preempting to accommodate a higher priority pod",
        )
        identity, present = (victim.namespace, victim.name, victim.uid), victim.condition_types
        for condition in (not_ready, disrupted):
            stamped = replace(condition, last_transition_time=format_time(int(time.time())))
            if not await evictor.set_pod_condition(*identity, stamped, present=present):
                return
            present = tuple(dict.fromkeys((*present, condition.type)))
        await evictor.delete_pod(*identity)
