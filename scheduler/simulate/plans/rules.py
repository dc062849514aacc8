"""Decides which pods a plan may move, and which nodes it may empty."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.api import eviction
from scheduler.api.objects import PersistentVolume, PersistentVolumeClaim
from scheduler.api.owners import controller_of
from scheduler.simulate.controllers.removal import Owners
from scheduler.simulate.gang_kinds import GROUP_KINDS, NEEDS, groups_of
from scheduler.simulate.rollout.budgets import Budgets
from scheduler.simulate.workloads import JOB, REPLICA_SET, REPLICATION_CONTROLLER, STATEFUL_SET
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Collection

    from scheduler.api.objects import Node, Pod
    from scheduler.api.volumes import Volume
    from scheduler.simulate.world import World

JOBS: Final = "jobs"
LOCAL_STORAGE: Final = "local-storage"
_CONTROL_PLANE: Final = "node-role.kubernetes.io/control-plane"
_KNOWN_OWNERS: Final = frozenset(
    {("apps/v1", REPLICA_SET), ("apps/v1", STATEFUL_SET), ("v1", REPLICATION_CONTROLLER), ("batch/v1", JOB)}
)


def node_obstacle(node: Node) -> str:
    """Return why a node must not be emptied, or ""."""
    for key in (eviction.DO_NOT_DISRUPT, eviction.DO_NOT_CONSOLIDATE, eviction.SCALE_DOWN_DISABLED):
        if node.metadata.annotations.get(key, "false") != "false":
            return f"it has the annotation {key}"
    if _CONTROL_PLANE in node.metadata.labels:
        return "it belongs to the control plane"
    if any(each.type == "Ready" and each.status != "True" for each in node.status.conditions):
        return "it is not ready, so its pods may never terminate"
    return ""


class PodRules:
    """The rules for pods. `schedulers` have a known profile, and `may_move` has `JOBS` or `LOCAL_STORAGE`."""

    def __init__(self, world: World, schedulers: Collection[str], may_move: Collection[str]) -> None:
        self._world, self._schedulers, self._may_move = world, schedulers, may_move
        self._owners = Owners(world)

    def obstacle(self, pod: Pod) -> str:
        """Return why a pod must not be moved, as a phrase that follows its name, or ""."""
        for rule in (_annotation, self._owner, self._gang, self._profile, self._storage, self._job, self._budget):
            if reason := rule(pod):
                return reason
        return ""

    def _owner(self, pod: Pod) -> str:
        if (owner := controller_of(pod.metadata)) is None:
            return "has no controller, so nothing would recreate it"
        if (owner.api_version, owner.kind) not in _KNOWN_OWNERS:
            return f"belongs to {owner.kind} {owner.name}, whose operator may not recreate it"
        return "would make its operator restart other pods" if self._owners.restarted_with(pod) else ""

    def _gang(self, pod: Pod) -> str:
        for api_group, name in groups_of(pod).items():
            kind = GROUP_KINDS[api_group]
            stored = self._world.of(kind.resource.type).get((key_of(pod)[0], name))
            if stored is None:
                return f"may be in a gang: its PodGroup {name} is missing, or needs {NEEDS[api_group]}"
            if kind.read(stored).min_count > 1:
                return f"is in the gang {name}"
        return ""

    def _profile(self, pod: Pod) -> str:
        name = pod.spec.scheduler_name
        return "" if name in self._schedulers else f"names the scheduler {name}, whose configuration was not passed"

    def _storage(self, pod: Pod) -> str:
        if LOCAL_STORAGE in self._may_move or _is_marked_safe(pod):
            return ""
        safe = pod.metadata.annotations.get(eviction.SAFE_LOCAL_VOLUMES, "").split(",")
        for volume in pod.spec.volumes:
            if volume.name not in safe and (kind := self._local_kind(pod, volume)):
                return f"would lose the data of its {kind} volume {volume.name} (see --may-move {LOCAL_STORAGE})"
        return ""

    def _local_kind(self, pod: Pod, volume: Volume) -> str:
        """Return the kind of a volume whose data does not follow the pod. The scheduler enforces node affinity."""
        if volume.empty_dir is not None:
            return "" if volume.empty_dir.medium == "Memory" else "emptyDir"
        if volume.persistent_volume_claim is None:
            return "hostPath" if volume.host_path is not None else "ephemeral" if volume.ephemeral is not None else ""
        claim = self._world.of(PersistentVolumeClaim).get((key_of(pod)[0], volume.persistent_volume_claim.claim_name))
        bound = None if claim is None else self._world.of(PersistentVolume).get(("", claim.spec.volume_name))
        return "hostPath" if bound is not None and bound.spec.host_path is not None else ""

    def _job(self, pod: Pod) -> str:
        if (owner := controller_of(pod.metadata)) is None or owner.kind != JOB:
            return ""
        if JOBS not in self._may_move and not _is_marked_safe(pod):
            return f"belongs to a Job and would lose its work (see --may-move {JOBS})"
        if (job := self._owners.workload_of(pod)) is None:
            return "belongs to a Job that is not in the input, so its backoff limit is unknown"
        if job.backoff_limit is not None and job.progress.failed + job.replicas > job.backoff_limit:
            return "belongs to a Job that could exceed its backoff limit"
        return ""

    def _budget(self, pod: Pod) -> str:
        budgets = self._world.index(Budgets).guarding(pod)
        if len(budgets) > 1:
            return "has more than one disruption budget, so the eviction API refuses it"
        if budgets and not budgets[0].allows(pod):
            return f"is protected by {budgets[0].title}: {budgets[0].shortage}"
        return ""


def _annotation(pod: Pod) -> str:
    annotations = pod.metadata.annotations
    keys = [key for key in (eviction.DO_NOT_DISRUPT, eviction.DO_NOT_EVICT) if annotations.get(key, "false") != "false"]
    if annotations.get(eviction.SAFE_TO_EVICT) == "false":
        keys.append(f"{eviction.SAFE_TO_EVICT}=false")
    if eviction.PREFER_NO_EVICTION in annotations:
        keys.append(eviction.PREFER_NO_EVICTION)
    return f"has the annotation {keys[0]}" if keys else ""


def _is_marked_safe(pod: Pod) -> bool:
    annotations = pod.metadata.annotations
    return annotations.get(eviction.SAFE_TO_EVICT) == "true" or eviction.EVICT in annotations
