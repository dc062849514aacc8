"""Creates and deletes the claims of generic ephemeral volumes, which live as long as their pod."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.meta import OwnerReference
from scheduler.api.objects import PersistentVolume, PersistentVolumeClaim, Pod
from scheduler.api.owners import controller_of
from scheduler.api.storage import PersistentVolumeClaimStatus
from scheduler.simulate.devices.claims import release_claims

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.api.volumes import PersistentVolumeClaimTemplate
    from scheduler.simulate.world import Key, World


def missing_claims(world: World, pod: Pod) -> Iterator[PersistentVolumeClaim]:
    """Yield the claims to create for a pod, after deleting those of an earlier pod with its name."""
    for key, template in _templates(pod):
        if (old := world.of(PersistentVolumeClaim).get(key)) is not None:
            owner = controller_of(old.metadata)
            if owner is None or (owner.kind, owner.name) != ("Pod", pod.metadata.name) or owner.uid == pod.metadata.uid:
                continue
            _delete_claim(world, old)
        owner = OwnerReference(
            api_version="v1", kind="Pod", name=pod.metadata.name, uid=pod.metadata.uid, controller=True
        )
        metadata = replace(template.metadata, namespace=key[0], name=key[1], uid="", owner_references=(owner,))
        yield PersistentVolumeClaim(
            metadata=metadata, spec=template.spec, status=PersistentVolumeClaimStatus(phase="Pending")
        )


def delete_pod(world: World, pod: Pod) -> None:
    """Delete a pod with the ephemeral claims that it owns and their volumes, and free its devices."""
    world.drop(pod)
    release_claims(world, pod)
    for key, _ in _templates(pod):
        claim = world.of(PersistentVolumeClaim).get(key)
        if claim is not None and (owner := controller_of(claim.metadata)) and owner.uid == pod.metadata.uid:
            _delete_claim(world, claim)


def _templates(pod: Pod) -> Iterator[tuple[Key, PersistentVolumeClaimTemplate]]:
    for volume in pod.spec.volumes:
        if volume.ephemeral is not None and (template := volume.ephemeral.volume_claim_template) is not None:
            yield (pod.metadata.namespace or "default", f"{pod.metadata.name}-{volume.name}"), template


def _delete_claim(world: World, claim: PersistentVolumeClaim) -> None:
    world.drop(claim)
    # Under either reclaim policy, no other claim can use the volume.
    if (volume := world.of(PersistentVolume).get(("", claim.spec.volume_name))) is not None:
        world.drop(volume)
