"""Unassigns and copies pods, and identifies DaemonSet and static pods."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.conditions import is_terminal
from scheduler.api.objects import (
    ObjectMeta,
    PersistentVolumeClaim,
    PersistentVolumeClaimStatus,
    Pod,
)
from scheduler.api.owners import controller_of
from scheduler.api.volumes import PersistentVolumeClaimTemplate, Volume
from scheduler.simulate.admission.create import create, try_create
from scheduler.simulate.admission.errors import Rejection
from scheduler.simulate.admission.resource_claims import with_generated_claims
from scheduler.simulate.controllers.ranking import DELETION_COST
from scheduler.simulate.controllers.removal import MIRROR, Owners, restarted_by
from scheduler.simulate.controllers.templates import pending_again, renamed
from scheduler.simulate.finding_log import never_created
from scheduler.simulate.storage.ephemeral import delete_pod, missing_claims
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from scheduler.simulate.world import Key, World

__all__ = [
    "DELETION_COST",
    "MIRROR",
    "belongs_to_node",
    "copy_claim",
    "copy_of",
    "pending_again",
    "pods_by_node",
    "take_off",
]


def belongs_to_node(pod: Pod) -> bool:
    """Return whether the pod is tied to its node: a DaemonSet pod or a static pod's mirror."""
    owner = controller_of(pod.metadata)
    return MIRROR in pod.metadata.annotations or (owner is not None and owner.kind in ("DaemonSet", "Node"))


def pods_by_node(world: World) -> dict[str, list[Pod]]:
    """Return the bound, unfinished pods by node name."""
    found: dict[str, list[Pod]] = {}
    for pod in world.pods.values():
        if pod.spec.node_name and not is_terminal(pod):
            found.setdefault(pod.spec.node_name, []).append(pod)
    return found


def take_off(world: World, pods: Iterable[Pod], cause: Callable[[Pod], str] = lambda _pod: "") -> int:
    """Replace pods with new ones of the same names, and return how many. Terminating pods are only deleted.

    `cause` says why a pod is removed; see `Owners.successor`. With a cause, operators restart the pod's group.
    """
    owners, replacements = Owners(world), []
    removals = {key_of(pod): (pod, cause(pod)) for pod in pods}
    restarted: set[Key] = set()
    for key, (pod, reason) in list(removals.items()):
        for other in owners.restarted_with(pod) if reason and key not in restarted else ():
            restarted.add(key_of(other))
            removals.setdefault(key_of(other), (other, restarted_by(pod)))
    for pod, reason in removals.values():
        delete_pod(world, pod)
        if world.draining.pop(key_of(pod), None) is not None:  # An earlier drain had to evict it first.
            world.evicted.append(pod)
        if (successor := owners.successor(pod, reason)) is not None:
            replacements.append(successor)
    for pod in replacements:
        if isinstance(result := try_create(world, pod, strict=False), Rejection):
            if key_of(pod) in world.removed:
                world.removed[key_of(pod)] = replace(world.removed[key_of(pod)], obstacle=result.message)
            if owners.workload_of(pod) is None:  # Otherwise its controller retries, and reports it.
                never_created(world, pod, owners.title_of(pod) if controller_of(pod.metadata) else "", result.message)
    return len(replacements)


def copy_of(world: World, pod: Pod, name: str) -> Pod:
    """Return a pending copy of a pod, and create the claims of its ephemeral volumes and claim templates."""
    copy = renamed(pod, name, world.uid())
    volumes = tuple(_with_claim_template(world, pod, volume) for volume in pod.spec.volumes)
    for claim in missing_claims(world, replace(copy, spec=replace(copy.spec, volumes=volumes))):
        create(world, claim, strict=False)
    return with_generated_claims(world, copy)


def _with_claim_template(world: World, pod: Pod, volume: Volume) -> Volume:
    """Return the volume, with the pod's claim as the template if it is ephemeral and has none."""
    claim = world.of(PersistentVolumeClaim).get(
        (pod.metadata.namespace or "default", f"{pod.metadata.name}-{volume.name}")
    )
    if claim is None or volume.ephemeral is None or volume.ephemeral.volume_claim_template is not None:
        return volume
    template = PersistentVolumeClaimTemplate(spec=replace(claim.spec, volume_name=""))
    return replace(volume, ephemeral=replace(volume.ephemeral, volume_claim_template=template))


def copy_claim(world: World, namespace: str, like: str, name: str) -> None:
    """Add an unbound copy of the claim `like`. Do nothing if `name` exists or `like` does not."""
    claims = world.of(PersistentVolumeClaim)
    source = claims.get((namespace, like))
    if source is None or (namespace, name) in claims:
        return
    metadata = ObjectMeta(name=name, namespace=namespace, uid=world.uid(), labels=source.metadata.labels)
    status = PersistentVolumeClaimStatus(phase="Pending")
    world.put(replace(source, metadata=metadata, spec=replace(source.spec, volume_name=""), status=status))
