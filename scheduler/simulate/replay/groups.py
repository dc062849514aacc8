"""Keeps each PodGroup of a replay in the cluster from its first pod's arrival until its last pod has finished."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from scheduler.api.kinds import manifest_of
from scheduler.api.owners import controller_of
from scheduler.api.type_names import VOLCANO_GANGS
from scheduler.api.volcano import DEFAULT_QUEUE
from scheduler.simulate.devices.claims import release_claims
from scheduler.simulate.finding_log import not_simulated
from scheduler.simulate.gang_kinds import GROUP_KINDS, NEEDS, groups_of, in_group
from scheduler.simulate.storage.ephemeral import delete_pod
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from scheduler.api.objects import Pod
    from scheduler.simulate.replay.trace import Trace
    from scheduler.simulate.simulation import Simulation
    from scheduler.simulate.world import Key, World

_Group = tuple[str, str, str]
"""API group, namespace and name."""


class Groups:
    """The gangs of a replay. A group that existed earlier would be older than its pods, and so overtake others.

    `volcano` is the scheduler name of the Volcano profile, or "".
    """

    def __init__(self, simulation: Simulation, world: World, trace: Trace, volcano: str) -> None:
        self._simulation, self._world, self._volcano = simulation, world, volcano
        self._enabled = simulation.scheduler.group_schedulers.keys()
        self._unfinished: Counter[_Group] = Counter()
        self._finished: dict[_Group, list[Key]] = {}
        for arrival, count in trace.mix:
            self._unfinished.update(dict.fromkeys(self._groups(arrival.template), count))
            for api_group in groups_of(arrival.template).keys() - self._enabled:
                not_simulated(world, f"PodGroups of {api_group}", f"they are ignored without {NEEDS[api_group]}")
        self._permanent = {group for pod in world.pods.values() for group in self._groups(pod)}
        self._withheld = {group: self._remove(group) for group in self._unfinished if group not in self._permanent}

    def join(self, pod: Pod, created: str) -> Pod:
        """Create an arriving pod's group if necessary, and return the pod as its member."""
        for group in self._groups(pod):
            if (stored := self._withheld.pop(group, None)) is not None:
                self._create(group, manifest_of(stored), created)
        if pod.spec.scheduler_name != self._volcano or VOLCANO_GANGS in groups_of(pod):
            return pod
        from scheduler.simulate.volcano.objects import note_namespace_queue  # imported only when enabled
        from scheduler.volcano.status.manifests import group_for

        owner = controller_of(pod.metadata)
        if owner is not None:
            message = "each pod without a PodGroup gets its own, whereas Volcano creates one for each owner"
            not_simulated(self._world, f"schedulerName {self._volcano}", message)
        group = VOLCANO_GANGS, pod.metadata.namespace, f"podgroup-{pod.metadata.uid}"
        manifest = group_for(pod)
        if manifest["spec"]["queue"] == DEFAULT_QUEUE:
            note_namespace_queue(self._world, group[1])
        self._create(group, manifest, created)
        self._unfinished[group] += 1
        return in_group(pod, VOLCANO_GANGS, group[2])

    def finish(self, pod: Pod) -> None:
        """End a pod. A member stays as Succeeded until its group ends, because it counts toward the minimum."""
        if not (groups := self._groups(pod)):
            delete_pod(self._world, pod)
            return
        succeeded = replace(pod, status=replace(pod.status, phase="Succeeded"))
        self._world.put(succeeded)
        release_claims(self._world, pod)
        self._simulation.cluster.changes += 1
        self._notify(None, succeeded)
        for group in groups:
            self._finished.setdefault(group, []).append(key_of(pod))
            self._unfinished[group] -= 1
            if not self._unfinished[group]:
                self._end(group)

    def _end(self, group: _Group) -> None:
        del self._unfinished[group]
        for pod in filter(None, map(self._world.pods.get, self._finished.pop(group))):
            delete_pod(self._world, pod)
            self._notify(pod, None)
        if group not in self._permanent:
            self._remove(group)

    def _notify(self, old: Pod | None, new: Pod | None) -> None:
        if (handle := self._simulation.scheduler.handle) is not None:
            handle.pod_index.on_finished(old, new)

    def _groups(self, pod: Pod) -> list[_Group]:
        named = groups_of(pod).items() if self._enabled else ()
        return [(api_group, pod.metadata.namespace, name) for api_group, name in named if api_group in self._enabled]

    def _remove(self, group: _Group) -> Any:
        if (stored := self._world.of(GROUP_KINDS[group[0]].resource.type).get(group[1:])) is not None:
            self._world.drop(stored)
        return stored

    def _create(self, group: _Group, manifest: dict[str, Any], created: str) -> None:
        identity = {"name": group[2], "uid": self._world.uid(), "creationTimestamp": created}
        status = {"phase": "Pending"} if group[0] == VOLCANO_GANGS else {}
        manifest = manifest | {"metadata": manifest["metadata"] | identity, "status": status}
        self._world.put(GROUP_KINDS[group[0]].stored(manifest))
