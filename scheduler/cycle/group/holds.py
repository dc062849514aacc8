"""Keeps ordinary pods out of the room that a pipelined gang waits for."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.cycle.cluster_events import ASSIGNED_POD_DELETE

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.scheduler import Scheduler


class Holds:
    """Nominations for members of groups. Like all nominations, they keep out pods of equal or lower priority."""

    def __init__(self, scheduler: Scheduler) -> None:
        self._state = scheduler.state
        self._queue = scheduler.queue
        self.pods: dict[str, PodInfo] = {}
        """By UID, each member as assigned to the node that is held for it."""

    def update(self, placed: Iterable[PodInfo]) -> None:
        """Replace all holds, and offer the room of those that end to the queue."""
        nominations = self._state.nominations
        previous = self.pods
        self.pods = {pod.uid: pod for pod in placed if self._state.pods.get(pod.uid) is None}
        for uid, old in previous.items():
            new = self.pods.get(uid)
            if new is None or (new.node_name, new.priority, new.usage) != (old.node_name, old.priority, old.usage):
                nominations.remove(uid)
                self._queue.move_all(ASSIGNED_POD_DELETE, old, None)
        for uid, pod in self.pods.items():
            if not nominations.node_of(uid):
                nominations.add(replace(pod, node_name=""), pod.node_name)
