"""Models whether kubelets start the pods that get their nodes. A pod that can start is ready at once."""

from __future__ import annotations

from collections import defaultdict
from typing import TYPE_CHECKING, NamedTuple

from msgspec.structs import replace

from scheduler.api.conditions import is_terminating
from scheduler.api.objects import PodCondition
from scheduler.client.kinds import NODES, PODS
from scheduler.simulate.loop.attachments import Attachments
from scheduler.simulate.loop.node_admission import node_rejection
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from scheduler.api.objects import Pod
    from scheduler.simulate.rollout.mirror import JournaledCluster
    from scheduler.simulate.world import Key


class Blocked(NamedTuple):
    """A pod that has a node and cannot start, and the reason."""

    pod: Pod
    reason: str


class Kubelets:
    """Starts each newly assigned pod, or marks it as not ready until another pod's deletion unblocks it.

    Create it after the scheduler is connected and before the cluster syncs. `assigned` are the new pods of the initial
    state that name their node. `started` is called with each pod that starts.
    """

    def __init__(self, cluster: JournaledCluster, assigned: Iterable[Pod], started: Callable[[Pod], None]) -> None:
        self._cluster, self._started = cluster, started
        self._attachments = Attachments(cluster)
        self._running: dict[str, dict[Key, Pod]] = defaultdict(dict)
        """The pods that hold resources, by node."""
        self.unscheduled: dict[Key, None] = dict.fromkeys(key_of(pod) for pod in assigned if pod.spec.node_name)
        """The new pods that bypassed the scheduler."""
        self.blocked: dict[Key, Blocked] = {}
        self._synced = self._stopped = self._pod_deleted = False
        cluster.informer(PODS).add_handler(self._pod_changed)

    def start(self) -> None:
        """Start the `assigned` pods. Call it once, after the cluster has synced."""
        self._synced = True
        for key in list(self.unscheduled):
            self._try_start(key)

    def stop(self) -> None:
        """Ignore the pods that get a node from now on, such as the copies of a capacity estimate."""
        self._stopped = True

    def step(self) -> bool:
        """Retry the blocked pods if a pod was deleted. Return whether any has started."""
        pod_deleted, self._pod_deleted = self._pod_deleted, False
        return pod_deleted and sum(map(self._try_start, list(self.blocked))) > 0

    def _pod_changed(self, old: Pod | None, new: Pod | None) -> None:
        if new is None:
            if old is not None and old.spec.node_name:
                self._remove(old)
            return
        if not new.spec.node_name or self._stopped:
            return
        if self._synced and new.status.phase == "Succeeded":
            self._remove(new)
            return
        key = new.metadata.namespace, new.metadata.name
        if not self._synced:
            if key not in self.unscheduled:
                self._running[new.spec.node_name][key] = new
                if not is_terminating(new):  # It releases its volumes without anyone's help.
                    self._attachments.add(new)
        elif key not in self._running[new.spec.node_name]:
            if new.metadata.uid in self._cluster.preassigned:
                self.unscheduled[key] = None
            self._try_start(key)

    def _remove(self, pod: Pod) -> None:
        key = key_of(pod)
        stored = self._cluster.get(PODS, *key)
        if stored is not None and stored.metadata.uid == pod.metadata.uid and key in self.blocked:
            return  # It left the informer because it was rejected.
        self._running[pod.spec.node_name].pop(key, None)
        self._attachments.remove(pod)
        self.blocked.pop(key, None)
        self.unscheduled.pop(key, None)
        self._pod_deleted = True

    def _try_start(self, key: Key) -> bool:
        if (pod := self._cluster.get(PODS, *key)) is None or not pod.spec.node_name:
            self.blocked.pop(key, None)
            return False
        running = self._running[pod.spec.node_name]
        if key in self.unscheduled and key not in running:
            node = self._cluster.get(NODES, "", pod.spec.node_name)
            if reason := node_rejection(pod, node, running.values()):
                # Its controller would create one failing pod after another, so it is retried like any other.
                return self._block(pod, reason, "Failed")
        running[key] = pod
        if reason := self._attachments.conflict(pod):
            return self._block(pod, reason, "Pending")
        self._attachments.add(pod)
        if self.blocked.pop(key, None) is not None:
            pod = self._set_status(pod, "Running", ready="True")
        self._started(pod)
        return True

    def _block(self, pod: Pod, reason: str, phase: str) -> bool:
        is_new = key_of(pod) not in self.blocked
        self.blocked[key_of(pod)] = Blocked(pod, reason)
        if is_new or pod.status.phase != phase:
            self._set_status(pod, phase, ready="False")
        return False

    def _set_status(self, pod: Pod, phase: str, *, ready: str) -> Pod:
        others = (condition for condition in pod.status.conditions if condition.type != "Ready")
        status = replace(pod.status, phase=phase, conditions=(*others, PodCondition(type="Ready", status=ready)))
        return self._cluster.put(replace(pod, status=status))
