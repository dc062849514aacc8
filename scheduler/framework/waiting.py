"""Pods that a Permit plugin makes wait (pkg/scheduler/framework/runtime/waiting_pods_map.go)."""

from __future__ import annotations

import asyncio
from functools import partial
from typing import TYPE_CHECKING, Final

from scheduler.config.duration import Duration
from scheduler.framework.status import Status, error, unschedulable
from scheduler.framework.timers import Timer, call_later

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterator, Mapping

    from scheduler.cache.pods import PodInfo
    from scheduler.framework.cycle import Cycle

LONGEST_WAIT: Final = 15 * 60.0
"""The maximum Permit timeout, in seconds."""

KEEP_NODE: Final = "berth.dev/keep-node"
"""The key in `Cycle.data` that `keep_node` sets."""
GANG: Final = "berth.dev/gang"
"""The key in `Cycle.data` that `join_gang` sets."""


def join_gang(cycle: Cycle, gang: Hashable) -> None:
    """From Permit, name the pod's gang. If a member loses its node before the first bind, all are rejected."""
    cycle.data[GANG] = gang


def keep_node(cycle: Cycle) -> None:
    """From Unreserve, nominate a pod whose binding failed to its node, so that no pod of equal priority takes it."""
    cycle.data[KEEP_NODE] = True


class WaitingPod:
    """A pod that waits for one or more Permit plugins. Their timeouts start on creation."""

    def __init__(self, pod: PodInfo, waits: Mapping[str, float]) -> None:
        self.pod = pod
        self._result: asyncio.Future[Status | None] = asyncio.get_running_loop().create_future()
        self._timers = {plugin: self._timer(plugin, seconds) for plugin, seconds in waits.items()}

    @property
    def pending_plugins(self) -> list[str]:
        """The plugins that have not allowed the pod yet."""
        return list(self._timers)

    @property
    def rejected(self) -> bool:
        """Whether the pod was rejected or timed out. It still holds its node until Unreserve has run."""
        return self._result.done() and self._result.result() is not None

    def allow(self, plugin: str) -> None:
        """Record a plugin's approval. The last approval releases the pod."""
        timer = self._timers.pop(plugin, None)
        if timer is not None:
            timer.cancel()
        if not self._timers and not self._result.done():
            self._result.set_result(None)

    def reject(self, plugin: str, message: str) -> bool:
        """Reject the pod. Return False if it was already allowed or rejected."""
        self.stop()
        if self._result.done():
            return False
        self._result.set_result(unschedulable(message).by(plugin))
        return True

    def preempt(self, plugin: str, message: str) -> bool:
        """Fail the pod to make room for another. Return False if it was already allowed or rejected.

        It is retried after its backoff, as after an error.
        """
        self.stop()
        if self._result.done():
            return False
        self._result.set_result(error(f"waiting on permit for pod: {message}").by(plugin))
        return True

    async def wait(self) -> Status | None:
        """Return None once all plugins allow the pod, or the status of a rejection or timeout."""
        try:
            return await asyncio.shield(self._result)
        finally:
            self.stop()

    def stop(self) -> None:
        """Cancel the timeouts."""
        for timer in self._timers.values():
            timer.cancel()

    def _timer(self, plugin: str, seconds: float) -> Timer:
        seconds = min(seconds, LONGEST_WAIT)
        waited = Duration(round(seconds * 1e9))
        message = f"rejected due to timeout after waiting {waited} at plugin {plugin}"
        return call_later(seconds, partial(self.reject, plugin, message))


class WaitingPods:
    """All waiting pods, by uid."""

    def __init__(self) -> None:
        self._pods: dict[str, WaitingPod] = {}

    def __iter__(self) -> Iterator[WaitingPod]:
        return iter(list(self._pods.values()))

    def __len__(self) -> int:
        return len(self._pods)

    def get(self, uid: str) -> WaitingPod | None:
        """The waiting pod of that uid, or None."""
        return self._pods.get(uid)

    def add(self, pod: WaitingPod) -> None:
        """Register a waiting pod."""
        self._pods[pod.pod.uid] = pod

    def remove(self, uid: str) -> None:
        """Unregister a pod, if present."""
        self._pods.pop(uid, None)

    def reject(self, uid: str) -> bool:
        """Reject a pod that is being deleted. Return False if it is not waiting."""
        pod = self._pods.get(uid)
        return pod is not None and pod.reject("", "removed")
