"""Finishes a drain: evicts the pods that disruption budgets protect, as the budgets allow.

`kubectl drain` retries each eviction while replacements start. Source: pkg/registry/core/pod/storage/eviction.go.
"""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from scheduler.api.owners import controller_of
from scheduler.client.kinds import NODES, PODS
from scheduler.simulate.controllers.removal import Owners, drained_from
from scheduler.simulate.findings import Finding, FindingKind, abbreviated
from scheduler.simulate.rollout.availability import is_available
from scheduler.simulate.rollout.budgets import Budgets, blocking_budget, is_live
from scheduler.simulate.storage.ephemeral import delete_pod
from scheduler.simulate.whatif.pods import belongs_to_node
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from scheduler.api.objects import Pod
    from scheduler.client.memory import MemoryCluster
    from scheduler.simulate.loop.controller_view import ControllerView
    from scheduler.simulate.loop.replacements import Replacements
    from scheduler.simulate.rollout.budgets import Budget
    from scheduler.simulate.world import World


@dataclass
class _Queue:
    """The pods of draining nodes that one budget selects."""

    budget: Budget
    waiting: deque[Pod] = field(default_factory=deque)
    """The pods to evict: first the unready ones, and last those without an owner."""
    shared: list[Pod] = field(default_factory=list)
    """The pods that another budget selects too, which the eviction API always refuses."""
    evicted: int = 0


class Drains:
    """Evicts the pods of `world.draining` and those passed to `add`, and reports what is left on the drained nodes."""

    def __init__(self, view: ControllerView, cluster: MemoryCluster, replacements: Replacements) -> None:
        self._view, self._cluster, self._replacements = view, cluster, replacements
        self._queues: dict[str, _Queue] = {}
        if view.initial.draining:
            world = view.world()
            self.add(filter(None, (_current(world, pod) for pod in world.draining.values())))

    def add(self, pods: Iterable[Pod]) -> None:
        """Evict the pods that no budget guards, and queue the others for `step`."""
        world = self._view.world()
        for pod in sorted(pods, key=lambda each: (is_available(each), controller_of(each.metadata) is None)):
            budgets = world.index(Budgets).guarding(pod)
            for budget in budgets:
                queue = self._queues.setdefault(budget.title, _Queue(budget))
                (queue.waiting if len(budgets) == 1 else queue.shared).append(pod)
            if not budgets:
                self._evict(world, pod)

    def step(self) -> bool:
        """Evict the pods whose budgets allow it now. Return whether there were any."""
        queues = [queue for queue in self._queues.values() if queue.waiting]
        if not queues:
            return False
        world, evicted = self._view.world(), False
        for queue in queues:
            while queue.waiting:
                if (pod := _current(world, queue.waiting[0])) is not None:
                    if not queue.budget.allows(pod):
                        break
                    self._evict(world, pod)
                    queue.evicted += 1
                    evicted = True
                queue.waiting.popleft()
        return evicted

    def findings(self) -> Iterator[Finding]:
        """Yield the budgets that block the drain, and the workloads whose pods are on a drained node again."""
        for queue in self._queues.values():
            yield from queue.budget.doubts()
        for queue in self._queues.values():
            yield from self._blocked(queue)
        if self._view.initial.drained:
            yield from self._returned()

    def _evict(self, world: World, pod: Pod) -> None:
        delete_pod(world, pod)
        self._replacements.evicted(world, pod, drained_from(pod))

    def _blocked(self, queue: _Queue) -> Iterator[Finding]:
        world, budget = self._view.world(), queue.budget
        shared, waiting = ([pod for pod in pods if _current(world, pod)] for pods in (queue.shared, queue.waiting))
        if shared:
            reason = f"{shared[0].metadata.name} has more than one budget"
        else:
            reason = budget.shortage
            reason += f", after {queue.evicted} evicted" if queue.evicted and budget.required is not None else ""
        if count := len(shared) + len(waiting):
            yield blocking_budget(budget.title, count, reason)

    def _returned(self) -> Iterator[Finding]:
        world = self._view.latest
        nodes = filter(None, (self._cluster.get(NODES, "", name) for name in world.drained))
        cordoned = {node.metadata.name for node in nodes if node.spec.unschedulable}
        owners = Owners(world)
        found: dict[tuple[str, str], list[str]] = {}
        for pod in self._cluster.list(PODS):
            is_blocked = key_of(pod) in world.draining and key_of(pod) not in world.removed
            if pod.spec.node_name in cordoned and is_live(pod) and not (belongs_to_node(pod) or is_blocked):
                found.setdefault((owners.title_of(pod), pod.spec.node_name), []).append(pod.metadata.name)
        for (subject, node), names in found.items():
            message = (
                f"{node} is not empty after the drain, because {abbreviated(names)} "
                f"{'lands' if len(names) == 1 else 'land'} on it through a toleration or nodeName"
            )
            yield Finding(FindingKind.OCCUPIED_NODE, subject, message, len(names))


def _current(world: World, pod: Pod) -> Pod | None:
    """Return the present state of a pod to evict, or None if it has left its node."""
    found = None if key_of(pod) in world.removed else world.pods.get(key_of(pod))
    return found if found is not None and found.spec.node_name == pod.spec.node_name else None
