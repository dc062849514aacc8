"""Indexes pods and workloads by their controllers."""

from __future__ import annotations

from collections import defaultdict
from typing import TYPE_CHECKING

from scheduler.api.conditions import is_terminal, is_terminating
from scheduler.api.objects import (
    LabelSelector,
    Pod,
    ReplicaSet,
)
from scheduler.api.owners import controller_of
from scheduler.api.selectors import compile_label_selector
from scheduler.simulate.controllers.role_index import RoleIndex
from scheduler.simulate.revision import (
    TEMPLATE_HASH,
)
from scheduler.simulate.workloads import (
    DEPLOYMENT,
    REPLICA_SET,
    Workload,
    WorkloadKey,
)
from scheduler.simulate.world import Key, World, key_of

if TYPE_CHECKING:
    from scheduler.simulate.findings import Finding


class Ownership:
    """A world's workloads and their unfinished pods. Get it with `world.index(Ownership)`."""

    def __init__(self, world: World) -> None:
        self._world = world
        self._positions: dict[WorkloadKey, int] = {}
        self._children: dict[WorkloadKey, list[WorkloadKey]] = defaultdict(list)
        self._pods: dict[WorkloadKey, dict[Key, Pod]] = defaultdict(dict)
        self._orphans: dict[tuple[str, ...], dict[Key, Pod]] = defaultdict(dict)
        self._groups: dict[Key, list[dict[Key, Pod]]] = {}
        self._roles = RoleIndex()
        self.created = 0
        """The number of pods that controllers and added nodes have created."""
        self.findings: set[Finding] = set()
        """The findings of the last reconciliation."""
        for position, workload in enumerate(world.workloads):
            self._register(workload, position)
        for pod in world.pods.values():
            self.changed(None, pod)

    def changed(self, old: object, new: object) -> None:
        """Update the index for an added, replaced or removed pod."""
        if isinstance(old, Pod):
            key = key_of(old)
            for group in self._groups.pop(key, ()):
                del group[key]
        if isinstance(new, Pod) and not is_terminal(new):
            key = key_of(new)
            groups = self._groups[key] = [self._pods[owner] for owner in self.owners(new)] or [
                self._orphans[key[0], *label] for label in ((), *new.metadata.labels.items())
            ]
            for group in groups:
                group[key] = new

    def owners(self, pod: Pod) -> list[WorkloadKey]:
        """Return the pod's controller, followed by its Deployment or its role if it has one."""
        owner = controller_of(pod.metadata)
        if owner is None:
            return []
        namespace = pod.metadata.namespace or "default"
        # Other API groups, such as Volcano's, reuse the names of built-in kinds.
        kind = f"{owner.kind}.{owner.api_version}" if "." in owner.api_version else owner.kind
        keys = [(kind, namespace, owner.name)]
        if kind == REPLICA_SET and (name := self._deployment((namespace, owner.name), pod)):
            keys.append((DEPLOYMENT, namespace, name))
        elif (role := self._roles.find(pod, owner)) is not None and role not in keys:
            keys.append(role)
        return keys

    def workload(self, key: WorkloadKey) -> Workload | None:
        """Return the workload with this key, or None."""
        return self._world.workloads[self._positions[key]] if key in self._positions else None

    def workload_of(self, pod: Pod) -> Workload | None:
        """Return the workload that would replace the pod, or None if the input lacks it."""
        owners = self.owners(pod)
        return self.workload(owners[-1]) if owners else None

    def children(self, key: WorkloadKey) -> list[Workload]:
        """Return a Deployment's ReplicaSets or a CronJob's Jobs."""
        return [self._world.workloads[self._positions[child]] for child in self._children.get(key, ())]

    def pods(self, key: WorkloadKey) -> list[Pod]:
        """Return a workload's unfinished pods, including terminating ones."""
        return list(self._pods.get(key, {}).values())

    def restarted_with(self, pod: Pod) -> list[Pod]:
        """Return the other bound pods that an operator deletes and recreates when this one is evicted."""
        workload = self.workload_of(pod)
        role = workload.role if workload is not None and not workload.deleting else None
        if role is None or not (role.restarts_group and role.recreates) or is_terminating(pod):
            return []
        pods = (each for key in self._roles.restart_group(role.restart_group) for each in self.pods(key))
        return [
            each for each in pods if each.spec.node_name and key_of(each) != key_of(pod) and not is_terminating(each)
        ]

    def has_had_pods(self, key: WorkloadKey) -> bool:
        """Return whether a workload has or had an unfinished pod."""
        return key in self._pods

    def names(self, kind: str) -> list[Key]:
        """Return the workloads of a kind that have a template or pods."""
        keys = [*self._positions, *(key for key, pods in self._pods.items() if pods)]
        return [key[1:] for key in keys if key[0] == kind]

    def orphans(self, namespace: str, selector: LabelSelector) -> list[Pod]:
        """Return the pods without a controller that match a selector."""
        labels = ((), *selector.match_labels.items())
        pods = min((self._orphans.get((namespace, *label), {}) for label in labels), key=len)
        if not pods:
            return []
        compiled = compile_label_selector(selector)
        return [pod for pod in pods.values() if compiled.matches(pod.metadata.labels) and not is_terminating(pod)]

    def put(self, workload: Workload) -> None:
        """Add a workload to the world, or replace the one with its key."""
        workloads = self._world.workloads
        if workload.key in self._positions:
            workloads[self._positions[workload.key]] = workload
        else:
            self._register(workload, len(workloads))
            workloads.append(workload)

    def _register(self, workload: Workload, position: int) -> None:
        self._positions[workload.key] = position
        self._roles.add(workload)
        if workload.owner:
            self._children[workload.owner, workload.namespace, workload.owner_name].append(workload.key)

    def _deployment(self, key: Key, pod: Pod) -> str:
        """Return a ReplicaSet's Deployment, inferred from its name unless the input says otherwise."""
        replica_set = self._world.of(ReplicaSet).get(key)
        if replica_set is not None and (owner := controller_of(replica_set.metadata)) is not None:
            return owner.name if owner.kind == DEPLOYMENT else ""
        suffix = f"-{pod.metadata.labels.get(TEMPLATE_HASH, '')}"
        return key[1].removesuffix(suffix) if len(suffix) > 1 and key[1].endswith(suffix) else ""
