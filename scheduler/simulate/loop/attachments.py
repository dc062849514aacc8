"""Tracks the disks that can be attached to only one node at a time.

Source: pkg/controller/volume/attachdetach/reconciler and IsMultiAttachAllowed in pkg/volume/util.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.client.kinds import CSI_DRIVERS, PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES
from scheduler.simulate.rollout.availability import is_available

if TYPE_CHECKING:
    from scheduler.api.objects import PersistentVolume, Pod
    from scheduler.client.memory import MemoryCluster
    from scheduler.simulate.world import Key

_SHARED_MODES: Final = frozenset({"ReadWriteMany", "ReadOnlyMany"})
_IN_TREE_DISKS: Final = (
    *("aws_elastic_block_store", "azure_disk", "cinder", "gce_persistent_disk"),
    *("iscsi", "rbd", "vsphere_volume"),
)


class Attachments:
    """The started pods that use each claim."""

    def __init__(self, cluster: MemoryCluster) -> None:
        self._cluster = cluster
        self._users: dict[Key, dict[str, Pod]] = {}

    def add(self, pod: Pod) -> None:
        """Attach a pod's volumes to its node."""
        for claim in _claims(pod):
            self._users.setdefault(claim, {})[pod.metadata.name] = pod

    def remove(self, pod: Pod) -> None:
        """Release a pod's volumes."""
        for claim in _claims(pod):
            self._users.get(claim, {}).pop(pod.metadata.name, None)

    def conflict(self, pod: Pod) -> str:
        """Return why a volume cannot be attached to the pod's node, or ""."""
        for key in _claims(pod):
            users = self._users.get(key)
            if not users or (volume := self._exclusive_volume(key)) is None:
                continue
            # An unready pod of the input may itself be waiting for the disk.
            holder = next(filter(is_available, users.values()), None) or next(iter(users.values()))
            if holder.spec.node_name != pod.spec.node_name and (needs := self._attach_required(volume)) is not False:
                where = f"{holder.spec.node_name} for {holder.metadata.name}"
                doubt = "" if needs else ", unless its driver sets attachRequired: false, which the input does not show"
                return f"Multi-Attach error: the ReadWriteOnce claim {key[1]} is attached to {where}{doubt}"
        return ""

    def _exclusive_volume(self, key: Key) -> PersistentVolume | None:
        claim = self._cluster.get(PERSISTENT_VOLUME_CLAIMS, *key)
        volume = self._cluster.get(PERSISTENT_VOLUMES, "", claim.spec.volume_name) if claim is not None else None
        modes = volume.spec.access_modes if volume is not None else ()
        return volume if modes and _SHARED_MODES.isdisjoint(modes) else None

    def _attach_required(self, volume: PersistentVolume) -> bool | None:
        """Return whether the volume is attached before it is mounted, or None if the input does not say."""
        if volume.spec.csi is None:
            return any(getattr(volume.spec, source) is not None for source in _IN_TREE_DISKS)
        driver = self._cluster.get(CSI_DRIVERS, "", volume.spec.csi.driver)
        return None if driver is None else driver.spec.attach_required


def _claims(pod: Pod) -> list[Key]:
    sources = (volume.persistent_volume_claim for volume in pod.spec.volumes)
    return [(pod.metadata.namespace, source.claim_name) for source in sources if source is not None]
