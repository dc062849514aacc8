"""Removes the queue gate of pods. Source: volcano pkg/scheduler/gate/schedulinggate.go."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Final

from scheduler.api.volcano import QUEUE_GATE
from scheduler.client.errors import ApiError
from scheduler.volcano.kinds import PODS
from scheduler.volcano.status.lanes import Lanes

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.cache.pods import PodInfo
    from scheduler.framework.handle import Handle
    from scheduler.volcano.status.events import Events

_FIX: Final = "Berth needs permission to patch pods, which the chart grants with rbac.queueGates=true"


class QueueGates:
    """Patches each pod once, and retries a failed patch for as long as the pod is admitted."""

    def __init__(self, handle: Handle, events: Events) -> None:
        self._writer = handle.writer
        self._events = events
        self._work = Lanes(handle.spawn)
        self._admitted: dict[str, PodInfo] = {}

    def remove(self, pods: Iterable[PodInfo]) -> None:
        """Queue the removals for all admitted pods that still have the gate, and drop those of any others."""
        before, self._admitted = self._admitted, {_work_key(pod): pod for pod in pods}
        for key in before.keys() - self._admitted.keys():
            self._work.discard(key)
        for key, pod in self._admitted.items():
            if key not in before:
                self._work.put(pod.namespace, key, partial(self._patch, pod))

    async def _patch(self, pod: PodInfo) -> None:
        # No gate can be added to a pod, so this removes no other. The UID protects a successor of the same name.
        patch = {"metadata": {"uid": pod.uid}, "spec": {"schedulingGates": None}}
        try:
            await self._writer.patch(PODS, pod.namespace, pod.name, patch)
        except ApiError as exc:
            if exc.is_not_found or exc.is_replaced:
                return
            cause = exc.__cause__  # A denial by RBAC comes with advice for the authors of plugins.
            problem = f"{cause}: {_FIX}" if exc.status == 403 and isinstance(cause, ApiError) else str(exc)
            self._events.record(pod.reference, "Warning", "FailedGateRemoval", f"{QUEUE_GATE} stays: {problem}")
            raise ApiError(exc.status, exc.reason, problem) from exc


def _work_key(pod: PodInfo) -> str:
    return f"remove the queue gate of pod {pod.key} ({pod.uid})"
