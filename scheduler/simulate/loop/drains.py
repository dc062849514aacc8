"""Finishes a drain: evicts the pods that disruption budgets protect, as the budgets allow.

`kubectl drain` retries each eviction while replacements start. Source: pkg/registry/core/pod/storage/eviction.go.
"""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from scheduler.api.conditions import is_terminal, is_terminating
from scheduler.api.objects import Pod
from scheduler.api.owners import controller_of
from scheduler.client.kinds import NODES, PODS
from scheduler.simulate.controllers.removal import Owners, drained_from
from scheduler.simulate.findings import Finding, FindingKind, abbreviated
from scheduler.simulate.rollout.availability import is_available
from scheduler.simulate.rollout.budgets import (
    NOT_SCALABLE,
    BudgetIndex,
    assumed_scalable,
    blocking_budget,
    required_pods,
)
from scheduler.simulate.storage.ephemeral import delete_pod
from scheduler.simulate.whatif.pods import belongs_to_node
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.api.objects import PodDisruptionBudget
    from scheduler.client.memory import MemoryCluster
    from scheduler.simulate.loop.controller_view import ControllerView
    from scheduler.simulate.loop.replacements import Replacements
    from scheduler.simulate.world import Key, World


@dataclass
class _Budget:
    """A budget that selects pods of a draining node. `required` is None if its controller cannot compute it."""

    source: PodDisruptionBudget
    required: int | None = 0
    healthy: int = 0
    waiting: deque[Pod] = field(default_factory=deque)
    """The pods to evict: first the unready ones, and last those without an owner."""
    shared: list[Pod] = field(default_factory=list)
    """The pods that another budget selects too, which the eviction API always refuses."""
    evicted: int = 0

    def allows(self, pod: Pod) -> bool:
        spec = self.source.spec
        if not is_available(pod) and spec.unhealthy_pod_eviction_policy == "AlwaysAllow":
            return True
        if self.required is None:
            return False
        return self.healthy > self.required or (not is_available(pod) and self.healthy >= self.required > 0)


class Drains:
    """Evicts the pods of `world.draining`, and reports what is left on the drained nodes."""

    def __init__(self, view: ControllerView, cluster: MemoryCluster, replacements: Replacements) -> None:
        self._view, self._cluster, self._replacements = view, cluster, replacements
        self._budgets: dict[Key, _Budget] = {}
        self._doubts: list[Finding] = []
        if view.initial.draining:
            world = view.world()
            self._index = BudgetIndex(world)
            self._prepare(world)
            world.index(lambda _world: self)

    def step(self) -> bool:
        """Evict the pods whose budgets allow it now. Return whether there were any."""
        budgets = [budget for budget in self._budgets.values() if budget.waiting]
        if not budgets:
            return False
        world, evicted = self._view.world(), False
        for budget in budgets:
            while budget.waiting:
                if (pod := _current(world, budget.waiting[0])) is not None:
                    if not budget.allows(pod):
                        break
                    delete_pod(world, pod)
                    self._replacements.evicted(world, pod, drained_from(pod))
                    budget.evicted += 1
                    evicted = True
                budget.waiting.popleft()
        return evicted

    def changed(self, old: Any, new: Any) -> None:
        """Update the numbers of healthy pods. This is a World index."""
        for pod, sign in ((old, -1), (new, 1)):
            if isinstance(pod, Pod) and _is_live(pod) and is_available(pod):
                for budget in self._selecting(pod):
                    budget.healthy += sign

    def findings(self) -> Iterator[Finding]:
        """Yield the budgets that block the drain, and the workloads whose pods are on a drained node again."""
        yield from self._doubts
        for key, budget in self._budgets.items():
            yield from self._blocked(f"PodDisruptionBudget {'/'.join(key)}", budget)
        if self._view.initial.drained:
            yield from self._returned()

    def _selecting(self, pod: Pod) -> list[_Budget]:
        keys = map(key_of, self._index.selecting(pod))
        return [self._budgets[key] for key in keys if key in self._budgets]

    def _prepare(self, world: World) -> None:
        draining = filter(None, (_current(world, pod) for pod in world.draining.values()))
        for pod in sorted(draining, key=lambda each: (is_available(each), controller_of(each.metadata) is None)):
            sources = self._index.selecting(pod)
            for source in sources:
                budget = self._budgets.setdefault(key_of(source), _Budget(source))
                (budget.waiting if len(sources) == 1 else budget.shared).append(pod)
        selected: dict[Key, list[Pod]] = {key: [] for key in self._budgets}
        for pod in filter(_is_live, world.pods.values()):
            for budget in self._selecting(pod):
                selected[key_of(budget.source)].append(pod)
        workloads = {workload.key: workload for workload in world.workloads}
        for key, budget in self._budgets.items():
            budget.healthy = sum(map(is_available, selected[key]))
            subject = f"PodDisruptionBudget {'/'.join(key)}"
            try:
                budget.required = required_pods(budget.source, selected[key], workloads)
            except ValueError as exc:
                budget.required = -1
                self._doubts.append(Finding(FindingKind.NOT_SIMULATED, subject, f"it is invalid: {exc}"))
            for kind in assumed_scalable(budget.source, selected[key]) if budget.required is not None else ():
                message = f"{kind} is assumed to have a scale subresource; without one, the budget blocks the drain"
                self._doubts.append(Finding(FindingKind.NOT_SIMULATED, subject, message))

    def _blocked(self, subject: str, budget: _Budget) -> Iterator[Finding]:
        world = self._view.world()
        shared, waiting = ([pod for pod in pods if _current(world, pod)] for pods in (budget.shared, budget.waiting))
        if shared:
            reason = f"{shared[0].metadata.name} has more than one budget"
        elif budget.required is None:
            reason = NOT_SCALABLE
        else:
            reason = f"it requires {budget.required} available and has {budget.healthy}"
            reason += f", after {budget.evicted} evicted" if budget.evicted else ""
        if count := len(shared) + len(waiting):
            yield blocking_budget(subject, count, reason)

    def _returned(self) -> Iterator[Finding]:
        world = self._view.latest
        nodes = filter(None, (self._cluster.get(NODES, "", name) for name in world.drained))
        cordoned = {node.metadata.name for node in nodes if node.spec.unschedulable}
        owners = Owners(world)
        found: dict[tuple[str, str], list[str]] = {}
        for pod in self._cluster.list(PODS):
            is_blocked = key_of(pod) in world.draining and key_of(pod) not in world.removed
            if pod.spec.node_name in cordoned and _is_live(pod) and not (belongs_to_node(pod) or is_blocked):
                found.setdefault((owners.title_of(pod), pod.spec.node_name), []).append(pod.metadata.name)
        for (subject, node), names in found.items():
            message = (
                f"{node} is not empty after the drain, because {abbreviated(names)} "
                f"{'lands' if len(names) == 1 else 'land'} on it through a toleration or nodeName"
            )
            yield Finding(FindingKind.OCCUPIED_NODE, subject, message, len(names))


def _is_live(pod: Pod) -> bool:
    return not (is_terminal(pod) or is_terminating(pod))


def _current(world: World, pod: Pod) -> Pod | None:
    """Return the present state of a pod to evict, or None if it has left its node."""
    found = None if key_of(pod) in world.removed else world.pods.get(key_of(pod))
    return found if found is not None and found.spec.node_name == pod.spec.node_name else None
