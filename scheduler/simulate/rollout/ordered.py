"""Holds back a new pod until its predecessor has started, as in an OrderedReady StatefulSet."""

from __future__ import annotations

from collections import deque
from typing import TYPE_CHECKING

from scheduler.client.kinds import PODS
from scheduler.simulate.controllers.ownership import Ownership
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.rollout.availability import is_available
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.api.objects import Pod
    from scheduler.client.memory import MemoryCluster
    from scheduler.simulate.world import Key, World


class HeldPods:
    """The pods of `world.waits_for` that are not in the cluster yet."""

    def __init__(self, world: World, cluster: MemoryCluster) -> None:
        self._world, self._cluster = world, cluster
        self._successors: dict[Key, list[Pod]] = {}

    def __len__(self) -> int:
        return len(self._successors)

    def hold(self, pod: Pod) -> bool:
        """Keep the pod if it waits for an unavailable one, and return whether it does."""
        key = self._world.waits_for.get(key_of(pod))
        if key is None or key not in self._world.pods or is_available(self._world.pods[key]):
            return False
        self._successors.setdefault(key, []).append(pod)
        return True

    def pod_changed(self, _old: Pod | None, new: Pod | None) -> None:
        """Create the successors of a pod that has started."""
        if new is not None and new.spec.node_name:
            for pod in self._successors.pop(key_of(new), ()):
                self._cluster.put(pod)

    def findings(self) -> Iterator[Finding]:
        """Yield one finding for each pending pod that others still wait for."""
        for (namespace, name), successors in self._successors.items():
            if (first := self._cluster.get(PODS, namespace, name)) is None:
                continue
            count, waiting = 0, deque(successors)
            while waiting:
                count += 1
                waiting += self._successors.get(key_of(waiting.popleft()), ())
            kind = FindingKind.NOT_SIMULATED if first.spec.scheduling_gates else FindingKind.NOT_CREATED
            pods = "1 pod is" if count == 1 else f"{count} pods are"
            subject, reason = f"StatefulSet {namespace}/{name.rpartition('-')[0]}", " (OrderedReady)"
            if (workload := self._world.index(Ownership).workload_of(successors[0])) is not None and workload.after:
                subject, reason = workload.title, ""
            yield Finding(kind, subject, f"{pods} not created until {name} runs{reason}", count)
