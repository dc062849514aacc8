"""Rolls out a StatefulSet (pkg/controller/statefulset/stateful_set_control.go)."""

from __future__ import annotations

import heapq
from typing import TYPE_CHECKING

from scheduler.simulate.rollout.base import Rollout

if TYPE_CHECKING:
    from scheduler.api.objects import Pod
    from scheduler.simulate.workloads import Workload
    from scheduler.simulate.world import World


class StatefulSetRollout(Rollout):
    """Deletes pods from the highest ordinal down to the partition, and recreates each with its claims.

    The strategy Recreate deletes all old pods first.
    """

    def __init__(self, world: World, workload: Workload) -> None:
        super().__init__(world, workload)
        _, self._unavailable = self._resolve(0, 1, round_up=False)
        self._recreates = workload.strategy.type == "Recreate"
        self._order = sorted(self.old.pods.values(), key=self._ordinal)
        present = set(map(self._ordinal, self._controller.pods()))
        self._missing = sorted(set(range(workload.first_ordinal, workload.first_ordinal + self.wanted)) - present)

    @property
    def limits(self) -> str:
        """The strategy's resolved parameters, for messages."""
        if self._recreates:
            return "Recreate"
        partition = self.workload.strategy.rolling_update.partition
        return f"maxUnavailable {self._unavailable}" + (f", partition {partition}" if partition else "")

    def step(self) -> bool:
        """Recreate missing pods, or else delete old ones. OrderedReady waits for every unavailable pod."""
        if self._recreates and self._delete(self.old.pods.values()):
            return True
        if self._missing:
            return self._recreate()
        unavailable = len(self.old.unavailable) + len(self.new.unavailable)
        if unavailable and self.workload.ordered:
            return False
        deleted = self._delete(self.old.unavailable.values())
        return self._delete(self._take(self._order, self._unavailable - unavailable)) or deleted

    def pod_removed(self, pod: Pod) -> None:
        """Mark the pod's ordinal as missing."""
        heapq.heappush(self._missing, self._ordinal(pod))

    def _recreate(self) -> bool:
        before = len(self._missing)
        while self._missing and not self._waits(self._missing[0]):
            if not self._track(self._controller.create(self._missing[0]), self.new):
                break
            heapq.heappop(self._missing)
        return len(self._missing) < before

    def _waits(self, ordinal: int) -> bool:
        unavailable = (pod for pods in (self.old, self.new) for pod in pods.unavailable.values())
        return self.workload.ordered and any(self._ordinal(pod) < ordinal for pod in unavailable)

    def _ordinal(self, pod: Pod) -> int:
        return int(self._controller.slot_of(pod) or 0)

    def _is_outdated(self, pod: Pod) -> bool:
        first = self.workload.first_ordinal + self.workload.strategy.rolling_update.partition
        return self._ordinal(pod) >= first and super()._is_outdated(pod)
