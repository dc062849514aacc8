"""The volumes of a pod that affect scheduling."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from scheduler.api.csi_migration import in_tree_of

if TYPE_CHECKING:
    from scheduler.api.objects import Pod, Volume


class VolumeNeeds(msgspec.Struct, frozen=True):
    """The volume requirements of a shape.

    - `claims`: claim names, with repeats, excluding those of ephemeral volumes.
    - `ephemeral`: whether it has a generic ephemeral volume.
    - `exclusive`: volumes that may conflict with other pods on a node.
    - `migratable`: inline volumes whose driver was migrated to CSI.
    """

    claims: tuple[str, ...]
    ephemeral: bool
    exclusive: tuple[Volume, ...]
    migratable: tuple[Volume, ...]


def volume_needs(pod: Pod) -> VolumeNeeds | None:
    """Return a pod's volume requirements, or None if no volume affects scheduling."""
    claims, exclusive, migratable = [], [], []
    ephemeral = False
    for volume in pod.spec.volumes:
        if volume.persistent_volume_claim is not None:
            claims.append(volume.persistent_volume_claim.claim_name)
        elif volume.ephemeral is not None:
            ephemeral = True
        elif in_tree_of(volume) is not None:
            migratable.append(volume)
        if volume.gce_persistent_disk or volume.aws_elastic_block_store or volume.iscsi or volume.rbd:
            exclusive.append(volume)
    if not (claims or ephemeral or exclusive or migratable):
        return None
    return VolumeNeeds(tuple(claims), ephemeral, tuple(exclusive), tuple(migratable))
