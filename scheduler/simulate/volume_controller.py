"""Simulates the volume controllers for in-memory clusters.

It covers only how kube-controller-manager's PersistentVolume binder and a CSI provisioner react to scheduling: free
volumes become Available, a reserved volume is bound to its claim, and a claim with a selected node gets a volume
accessible from that node.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.claims import SELECTED_NODE, STORAGE, class_of_claim
from scheduler.api.quantity import parse
from scheduler.client.kinds import (
    CSI_NODES,
    CSI_STORAGE_CAPACITIES,
    NODES,
    PERSISTENT_VOLUME_CLAIMS,
    PERSISTENT_VOLUMES,
    STORAGE_CLASSES,
    Key,
)
from scheduler.simulate.storage.volumes import bound_pair, new_volume, node_segment, selects

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.api.objects import (
        PersistentVolume,
        PersistentVolumeClaim,
    )
    from scheduler.client.memory import MemoryCluster

_NEW: Final = ("", "Pending")


class VolumeControllerStandIn:
    """Watches a cluster's volumes and claims, and binds them. Create it before the cluster delivers any event."""

    def __init__(self, cluster: MemoryCluster) -> None:
        self._cluster = cluster
        self._capacities: dict[tuple[str, tuple[str, str] | None], list[Key]] = {}
        """The CSIStorageCapacities, by class and by one label that they require, if any."""
        for item in cluster.list(CSI_STORAGE_CAPACITIES):
            label = min(item.node_topology.match_labels.items(), default=None) if item.node_topology else None
            self._capacities.setdefault((item.storage_class_name, label), []).append(CSI_STORAGE_CAPACITIES.key(item))
        # No watcher sees these changes yet: they become part of the initial state.
        for volume in cluster.list(PERSISTENT_VOLUMES):
            self._volume_changed(None, volume)
        for claim in cluster.list(PERSISTENT_VOLUME_CLAIMS):
            self._claim_changed(None, claim)
        cluster.informer(PERSISTENT_VOLUMES).add_handler(self._volume_changed)
        cluster.informer(PERSISTENT_VOLUME_CLAIMS).add_handler(self._claim_changed)

    def _volume_changed(self, _old: PersistentVolume | None, new: PersistentVolume | None) -> None:
        if new is None:
            return
        reference = new.spec.claim_ref
        if reference is None:
            if new.status.phase in _NEW:
                self._cluster.put(replace(new, status=replace(new.status, phase="Available")))
            return
        claim = self._cluster.get(PERSISTENT_VOLUME_CLAIMS, reference.namespace, reference.name)
        if claim is not None and claim.metadata.uid == reference.uid and not claim.spec.volume_name:
            self._bind(claim, new)

    def _claim_changed(self, _old: PersistentVolumeClaim | None, new: PersistentVolumeClaim | None) -> None:
        if new is None or new.spec.volume_name:
            return
        node = new.metadata.annotations.get(SELECTED_NODE)
        if node is not None:
            self._provision(new, node)

    def _bind(self, claim: PersistentVolumeClaim, volume: PersistentVolume) -> None:
        volume, claim = bound_pair(volume, claim)
        self._cluster.put(volume)
        self._cluster.put(claim)

    def _provision(self, claim: PersistentVolumeClaim, name: str) -> None:
        """Create a volume that the named node can access, and bind it."""
        storage_class = self._cluster.get(STORAGE_CLASSES, "", class_of_claim(claim))
        driver = "" if storage_class is None else storage_class.provisioner
        node = self._cluster.get(NODES, "", name)
        self._bind(claim, new_volume(claim, driver, node_segment(driver, node, self._cluster.get(CSI_NODES, "", name))))
        if node is not None:
            self._use_capacity(claim, node.metadata.labels)

    def _use_capacity(self, claim: PersistentVolumeClaim, labels: Mapping[str, str]) -> None:
        """Subtract the new volume from the capacity that its driver publishes."""
        size = parse(claim.spec.resources.requests.get(STORAGE, "0"))
        for label in (*labels.items(), None):
            for key in self._capacities.get((class_of_claim(claim), label), ()):
                item = self._cluster.get(CSI_STORAGE_CAPACITIES, *key)
                if item and item.capacity and size <= parse(item.capacity) and selects(item.node_topology, labels):
                    left = str(parse(item.capacity) - size)
                    largest = item.maximum_volume_size and min(item.maximum_volume_size, left, key=parse)
                    self._cluster.put(replace(item, capacity=left, maximum_volume_size=largest))
                    return
