"""Performs the steps of a plan in a settled simulation, and undoes them."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from scheduler.api.objects import Node, PersistentVolume, PersistentVolumeClaim, Pod, PodCondition, ResourceClaim
from scheduler.api.type_names import KUBERNETES_GANGS
from scheduler.simulate.decisions import Decisions
from scheduler.simulate.loop.attachments import Attachments
from scheduler.simulate.loop.drains import Drains
from scheduler.simulate.loop.replacements import Replacements
from scheduler.simulate.rollout.availability import is_available
from scheduler.simulate.rollout.budgets import is_live
from scheduler.simulate.whatif.nodes import Cordon, Uncordon
from scheduler.simulate.whatif.pods import belongs_to_node
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.cycle.algorithm import Decision
    from scheduler.cycle.outcome import Failure
    from scheduler.queue.entry import QueuedPod
    from scheduler.simulate.simulation import Simulation
    from scheduler.simulate.world import Key

_RESTORED: Final = (Node, PersistentVolume, PersistentVolumeClaim, ResourceClaim, Pod)
"""The kinds that steps change, in the order in which they are restored."""
_UNREADY: Final = (PodCondition(type="Ready", status="False"),)


class Rehearsal:
    """Cordons and evictions in a simulation that has run. Its controllers and schedulers react to each."""

    def __init__(self, simulation: Simulation) -> None:
        self._simulation, self._view = simulation, simulation.controller_view
        self.world = self._view.world()
        self.state = simulation.scheduler.state
        self._journal: list[tuple[type, Key, Any]] = []
        """The kind, key and previous value of each changed object."""
        self._messages: dict[Key, str] = {}
        self._neighbors: list[Pod] = []
        """The pods that were on the node of the latest `move`."""
        self.world.index(lambda _world: self)

    def changed(self, old: Any, new: Any) -> None:
        """Record a change for `undo`. This is a World index."""
        if isinstance(item := old or new, _RESTORED):
            self._journal.append((type(item), key_of(item), old))

    def mark(self) -> int:
        """Return the point to which `undo` can return."""
        return len(self._journal)

    def undo(self, mark: int) -> None:
        """Restore the objects as they were at a mark."""
        self._view.world()
        self.restore(mark, self.mark())
        self._simulation.cluster.removed.clear()
        del self._journal[mark:]

    def withdraw(self, pods: Iterable[Pod]) -> int:
        """Remove pending pods, and return the mark before that."""
        mark = self.mark()
        for pod in list(pods):
            self.world.drop(pod)
        self._view.world()
        return mark

    def restore(self, start: int, end: int) -> None:
        """Revert the objects that changed between two marks."""
        world = self.world
        before = {(kind, key): old for kind, key, old in reversed(self._journal[start:end])}
        for kind, key in before:
            if kind is Pod and key in world.pods:
                world.drop(world.pods[key])
        self._view.world()
        for (kind, key), old in sorted(before.items(), key=lambda entry: _RESTORED.index(entry[0][0])):
            if old is not None:
                world.put(old)
            elif key in world.of(kind):
                world.drop(world.of(kind)[key])
        self._view.world()

    @property
    def preempted(self) -> bool:
        """Whether a scheduler has evicted a pod."""
        return bool(self._simulation.cluster.removed)

    def pods_on(self, node: str) -> list[Pod]:
        """Return the pods that a drain of the node evicts."""
        pods = (self.world.pods[info.namespace, info.name] for info in self.state.pods.on_node(node))
        return [pod for pod in pods if is_live(pod) and not belongs_to_node(pod)]

    def cordon(self, nodes: Iterable[str]) -> None:
        """Cordon nodes."""
        for name in nodes:
            Cordon(name).apply(self.world)

    def uncordon(self, nodes: Iterable[str]) -> None:
        """Uncordon nodes."""
        for name in nodes:
            Uncordon(name).apply(self.world)

    async def settle(self) -> None:
        """Let the schedulers place the pending pods."""
        await self._simulation.attempt_all([], self._attempted)
        self._view.world()

    async def move(self, pods: Sequence[Pod]) -> str:
        """Evict pods of one node as fast as their budgets allow. Return why a replacement does not run, or ""."""
        cluster = self._simulation.cluster
        replacements = Replacements(self._view, cluster, Decisions(details=False))
        drains = Drains(self._view, cluster, replacements)
        self._neighbors = self.pods_on(pods[0].spec.node_name)
        drains.add(pods)
        while drains.step() | replacements.step() or replacements.retry():
            self._restrain(pods)
            await self.settle()
            if cluster.removed:
                victim = next(iter(cluster.removed.values()))
                return f"moving its pods would let a pending pod preempt {'/'.join(key_of(victim))}"
        problem = next((f"{'/'.join(key_of(pod))} {fate}" for pod in pods if (fate := self._fate(pod))), "")
        for pod in pods:
            self.world.removed.pop(key_of(pod), None)
        return problem

    def _restrain(self, evicted: Sequence[Pod]) -> None:
        """Keep the replacements from preempting, and assume that those of unready pods stay unready."""
        has_groups = KUBERNETES_GANGS in self._simulation.scheduler.group_schedulers
        for old in evicted:
            new = self.world.pods.get(key_of(old))
            if new is None or new.spec.node_name:
                continue
            status = new.status if is_available(old) else replace(new.status, conditions=_UNREADY)
            # A member must keep the policy of its group. `move` fails if it preempts.
            is_member = has_groups and new.spec.scheduling_group is not None
            spec = new.spec if is_member else replace(new.spec, preemption_policy="Never")
            self.world.put(replace(new, spec=spec, status=status))

    def _fate(self, old: Pod) -> str:
        key = key_of(old)
        if (new := self.world.pods.get(key)) is None:
            return f"would not be recreated: {self.world.removed[key].obstacle or 'its controller is done'}"
        if new.metadata.uid == old.metadata.uid:
            return "would be kept by its disruption budget"
        if not new.spec.node_name:
            return f"would fit on no other node in use: {self._messages.get(key, 'it would not be attempted')}"
        if self.world.nodes["", new.spec.node_name].spec.unschedulable:
            return f"would land on the cordoned {new.spec.node_name}, through a toleration or nodeName"
        return self._attach_problem(new)

    def _attach_problem(self, new: Pod) -> str:
        """Return why a replacement cannot start: a pod that shared its disk is on another node."""
        if not any(volume.persistent_volume_claim for volume in new.spec.volumes):
            return ""
        attachments = Attachments(self._simulation.cluster)
        for other in filter(None, (self.world.pods.get(key_of(pod)) for pod in self._neighbors)):
            if other is not new:
                attachments.add(other)
        conflict = attachments.conflict(new)
        return f"would not start: {conflict}" if conflict else ""

    def _attempted(self, entry: QueuedPod, _decision: Decision | None, failure: Failure | None, _node: str) -> None:
        if failure is not None:
            self._messages[entry.name] = failure.message.partition(" preemption: ")[0]
