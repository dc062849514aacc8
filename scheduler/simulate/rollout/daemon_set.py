"""Rolls out a DaemonSet (pkg/controller/daemon/update.go)."""

from __future__ import annotations

from collections import deque
from typing import TYPE_CHECKING

from scheduler.simulate.rollout.base import Rollout

if TYPE_CHECKING:
    from scheduler.api.objects import Pod
    from scheduler.simulate.workloads import Workload
    from scheduler.simulate.world import World


class DaemonSetRollout(Rollout):
    """Replaces pods in the order of node names. With maxSurge, a node's old pod stays until the new one runs."""

    def __init__(self, world: World, workload: Workload) -> None:
        super().__init__(world, workload)
        self._eligible = set(map(str, self._controller.slots()))
        self.wanted = len(self._eligible)
        self._surge, self._unavailable = self._resolve(0, 1, round_up=True)
        old = {self._node(pod): pod for pod in self.old.pods.values()}
        self._updated = {self._node(pod): pod.metadata.name for pod in self.new.pods.values()}
        self._surging = {node: pod for node, pod in old.items() if node in self._updated}
        self._order = sorted(self.old.pods.values(), key=self._node, reverse=True)
        self._missing = deque(sorted(self._eligible - old.keys() - self._updated.keys()))

    @property
    def limits(self) -> str:
        """The strategy's resolved parameters, for messages."""
        return f"maxSurge {self._surge}" if self._surge else f"maxUnavailable {self._unavailable}"

    def step(self) -> bool:
        """Create missing pods, or else start on further nodes. Unavailable old pods are replaced without limit."""
        if self._create_missing() or self._delete(self.old.unavailable.values()):
            return True
        if self._surge:
            return self._finish_surges() or self._start_surges()
        return self._delete(self._take(self._order, self._unavailable - len(self.new.unavailable) - len(self._missing)))

    def pod_removed(self, pod: Pod) -> None:
        """Queue the pod's node for a new pod, unless it has one or is no longer eligible."""
        node = self._node(pod)
        if self._updated.get(node) == pod.metadata.name:
            del self._updated[node]
        elif self._surging.pop(node, None) is not None:
            return
        if node in self._eligible:
            self._missing.append(node)

    def _create_missing(self) -> bool:
        before = len(self.new)
        while self._missing:
            node = self._missing[0]
            if node not in self._updated:
                if not self._track(self._controller.create(node), self.new):
                    break
                self._updated[node] = next(reversed(self.new.pods))
            self._missing.popleft()
        return len(self.new) > before

    def _finish_surges(self) -> bool:
        started = ((self._updated.get(node), pod) for node, pod in self._surging.items())
        return self._delete(pod for name, pod in started if name and name not in self.new.unavailable)

    def _start_surges(self) -> bool:
        pods = self._take(self._order, self._surge - len(self._surging))
        for pod in pods:
            node = self._node(pod)
            if node in self._eligible and self._surging.setdefault(node, pod).metadata.name == pod.metadata.name:
                self._missing.append(node)
            else:
                self._delete([pod])
        return bool(pods)

    def _node(self, pod: Pod) -> str:
        return str(self._controller.slot_of(pod))
