"""Unassigns and copies pods, and identifies DaemonSet and static pods."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.conditions import is_terminal, is_terminating
from scheduler.api.objects import (
    ObjectMeta,
    PersistentVolumeClaim,
    PersistentVolumeClaimStatus,
    Pod,
)
from scheduler.api.owners import controller_of
from scheduler.api.volumes import PersistentVolumeClaimTemplate, Volume
from scheduler.simulate.admission.create import create, try_create
from scheduler.simulate.admission.resource_claims import with_generated_claims
from scheduler.simulate.controllers.ownership import Ownership
from scheduler.simulate.controllers.ranking import DELETION_COST
from scheduler.simulate.controllers.reconcile import controller_for
from scheduler.simulate.controllers.templates import pending_again, renamed
from scheduler.simulate.storage.ephemeral import delete_pod, missing_claims

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.simulate.controllers.base import Controller
    from scheduler.simulate.workloads import WorkloadKey
    from scheduler.simulate.world import World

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

MIRROR: Final = "kubernetes.io/config.mirror"
"""The annotation of a mirror pod, which represents a kubelet's static pod."""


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


def take_off(world: World, pods: Iterable[Pod]) -> int:
    """Replace pods with pending ones of the same names, and return how many. Terminating pods are only deleted."""
    ownership = world.index(Ownership)
    controllers: dict[WorkloadKey, Controller] = {}
    replacements = []
    for pod in list(pods):
        workload = ownership.workload_of(pod)
        if workload is not None and workload.key not in controllers:
            controllers[workload.key] = controller_for(world, workload)
        delete_pod(world, pod)
        if is_terminating(pod):
            continue
        if workload is None:
            replacements.append(renamed(pod, pod.metadata.name, world.uid()))
        elif controllers[workload.key].replaces_pods:
            replacements.append(controllers[workload.key].replacement(pod))
    for pod in replacements:
        # A workload's controller retries a rejected pod and reports it.
        (try_create if ownership.workload_of(pod) else create)(world, pod, strict=False)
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
