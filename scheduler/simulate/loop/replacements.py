"""Recreates the pods that schedulers and drains evict, as their owners would."""

from __future__ import annotations

from collections import Counter, defaultdict
from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from scheduler.api.conditions import is_terminal, is_terminating
from scheduler.api.objects import Pod
from scheduler.simulate.admission.create import try_create
from scheduler.simulate.admission.errors import Rejection
from scheduler.simulate.controllers.ownership import Ownership
from scheduler.simulate.controllers.removal import Owners, restarted_by
from scheduler.simulate.findings import Finding, FindingKind, abbreviated, counted
from scheduler.simulate.rollout.availability import is_available
from scheduler.simulate.storage.ephemeral import delete_pod
from scheduler.simulate.world import PREEMPTED, key_of

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.simulate.controllers.base import Controller
    from scheduler.simulate.decisions import Decisions
    from scheduler.simulate.loop.controller_view import ControllerView
    from scheduler.simulate.rollout.mirror import JournaledCluster
    from scheduler.simulate.rollout.runner import RolloutRunner
    from scheduler.simulate.workloads import WorkloadKey
    from scheduler.simulate.world import Key, World

_MAX_EVICTIONS_FROM_NODE: Final = 10
"""A pod that is evicted from the same node this often is in a cycle with its preemptor."""


class Replacements:
    """Replaces each evicted pod under its own name, and retries those that admission rejects.

    `world.removed` records what became of each. `rollouts` is set if the simulation has any.
    """

    def __init__(self, view: ControllerView, cluster: JournaledCluster, decisions: Decisions) -> None:
        self._view, self._cluster, self._decisions = view, cluster, decisions
        self.rollouts: RolloutRunner | None = None
        self._missing: dict[str, dict[Key, Pod]] = {}
        """The replacements that do not exist yet, by owner."""
        self._untried: dict[str, None] = {}
        """The owners that have lost a pod since their last turn."""
        self._tried_at = -1
        self._evictions: Counter[tuple[Key, str]] = Counter()
        self._cycles: dict[str, list[str]] = {}
        """The pods that are no longer replaced, by owner."""

    def step(self) -> bool:
        """Replace the scheduler's victims, and the pods that were evicted before. Return whether there were any."""
        victims, self._cluster.removed = self._cluster.removed, {}
        if not victims and not self._untried:
            return False
        world = self._view.world()
        for victim in victims.values():
            self.evicted(world, victim, f"{PREEMPTED} on {victim.spec.node_name}")
        owners, self._untried = self._untried, {}
        created = [self._create(world, owner) for owner in owners]
        return bool(victims) or any(created)

    def retry(self) -> bool:
        """Submit the rejected and waiting replacements again. Return whether any was created.

        It runs when the scheduler is idle, because a retry after each preemption would take quadratic time.
        """
        if not self._missing or self._tried_at == self._cluster.changes:
            return False
        world = self._view.world()
        created = [self._create(world, owner) for owner in list(self._missing)]
        self._tried_at = self._cluster.changes
        return any(created)

    def evicted(self, world: World, pod: Pod, cause: str) -> None:
        """Record the removal of a pod that is no longer in the world, and queue its replacement.

        The pods that its operator restarts with it are deleted and queued too.
        """
        self._queue(world, pod, cause)
        for other in Owners(world).restarted_with(pod):
            delete_pod(world, other)
            self._queue(world, other, restarted_by(pod))

    def _queue(self, world: World, pod: Pod, cause: str) -> None:
        key, owners = key_of(pod), Owners(world)
        self._decisions.outdated.add(key)
        if (successor := owners.successor(pod, cause)) is None:
            return
        owner, workload = world.removed[key].owner, owners.workload_of(pod)
        self._evictions[key, pod.spec.node_name] += 1
        if self._evictions[key, pod.spec.node_name] >= _MAX_EVICTIONS_FROM_NODE:
            self._cycles.setdefault(owner, []).append(f"{key[1]} on {pod.spec.node_name}")
            world.removed[key] = replace(world.removed[key], obstacle="the simulation stopped replacing it")
            if self.rollouts is not None and workload is not None:
                self.rollouts.abandon(workload.key)
        elif not (self.rollouts is not None and workload is not None and self.rollouts.replace(workload.key, pod)):
            self._missing.setdefault(owner, {})[key] = successor
            self._untried[owner] = None

    def cancel(self, owner: str) -> list[Key]:
        """Stop submitting an owner's missing replacements, and return them."""
        self._untried.pop(owner, None)
        return list(self._missing.pop(owner, ()))

    def findings(self) -> Iterator[Finding]:
        """Yield the replacements that were never created, and the cycles."""
        removed = self._view.latest.removed
        for owner, pods in self._missing.items():
            for reason, count in Counter(removed[key].obstacle for key in pods).items():
                message = f"{counted(count, 'evicted pod')} would not be recreated: {reason}"
                yield Finding(FindingKind.NOT_CREATED, owner, message, count)
        for owner, names in self._cycles.items():
            message = f"its pods are preempted and recreated in a cycle: {abbreviated(names)}"
            yield Finding(FindingKind.UNSETTLED, owner, message, len(names))

    def _create(self, world: World, owner: str) -> bool:
        """Submit an owner's missing pods, and return whether any was created."""
        missing = self._missing.pop(owner)
        pods, controller = list(missing.values()), Owners(world).controller_of(next(iter(missing.values())))
        is_ordered = controller is not None and controller.workload.ordered
        if controller is not None and is_ordered:
            pods.sort(key=lambda pod: _ordinal(controller, pod))
        before, obstacle = len(missing), ""
        for pod in pods:
            if controller is not None and is_ordered:
                obstacle = obstacle or _unready_predecessor(world, controller, pod)
            result = Rejection(obstacle, "") if obstacle else try_create(world, pod, strict=False)
            key = key_of(pod)
            world.removed[key] = replace(world.removed[key], obstacle="" if isinstance(result, Pod) else result.message)
            if isinstance(result, Pod):
                del missing[key]
            if is_ordered and not obstacle:
                obstacle = _waits_for(pod)
        if missing:
            self._missing[owner] = missing
        return len(missing) < before


def _ordinal(controller: Controller, pod: Pod) -> int:
    return int(controller.slot_of(pod) or 0)


class _Unready:
    """A world index of each workload's pods that are not available."""

    def __init__(self, world: World) -> None:
        self._ownership = world.index(Ownership)
        self.pods: dict[WorkloadKey, dict[Key, Pod]] = defaultdict(dict)
        for pod in world.pods.values():
            self.changed(None, pod)

    def changed(self, old: Any, new: Any) -> None:
        for owner in self._ownership.owners(old) if isinstance(old, Pod) else ():
            self.pods[owner].pop(key_of(old), None)
        if isinstance(new, Pod) and not (is_available(new) or is_terminal(new) or is_terminating(new)):
            for owner in self._ownership.owners(new):
                self.pods[owner][key_of(new)] = new


def _unready_predecessor(world: World, controller: Controller, pod: Pod) -> str:
    """Return why an OrderedReady StatefulSet does not create the pod yet, or ""."""
    ordinal = _ordinal(controller, pod)
    pods = world.index(_Unready).pods[controller.workload.key].values()
    unready = (each for each in pods if _ordinal(controller, each) < ordinal)
    first = min(unready, key=lambda each: _ordinal(controller, each), default=None)
    return "" if first is None else _waits_for(first)


def _waits_for(pod: Pod) -> str:
    return f"OrderedReady waits for {pod.metadata.name}, which is not ready"
