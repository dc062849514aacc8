"""Copies a node's storage objects to the nodes that are added as its copies."""

from __future__ import annotations

from typing import TYPE_CHECKING, TypeVar

from msgspec.structs import replace

from scheduler.api.amount import sum_of
from scheduler.api.claims import NO_PROVISIONER, STORAGE, class_of_volume
from scheduler.api.meta import (
    LabelSelector,
    LabelSelectorRequirement,
    NodeSelector,
    NodeSelectorRequirement,
    ObjectMeta,
)
from scheduler.api.nodeaffinity import compile_node_selector
from scheduler.api.objects import CSINode, CSIStorageCapacity, Node, PersistentVolume, StorageClass
from scheduler.api.quantity import parse
from scheduler.api.storage import PersistentVolumeStatus, VolumeNodeAffinity
from scheduler.simulate.finding_log import not_simulated
from scheduler.simulate.storage.volumes import selects
from scheduler.simulate.world import World, key_of

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

R = TypeVar("R", LabelSelectorRequirement, NodeSelectorRequirement)


def add_node_storage(world: World, like: Node, added: Sequence[Node]) -> None:
    """Copy a node's CSINode, local capacity and static local volumes, all unused, for each added node."""
    if not added:
        return
    local = [
        each for each in world.of(PersistentVolume).values() if _reaches(each, like) and not _reaches(each, added[0])
    ]
    static_classes = {name for (_, name), each in world.of(StorageClass).items() if each.provisioner == NO_PROVISIONER}
    disks = [each for each in local if class_of_volume(each) in static_classes]
    if disks:
        not_simulated(
            world, f"Node {like.metadata.name}", "its copies are assumed to get the same static local volumes"
        )
    capacities = [
        _unused(each, local)
        for each in world.of(CSIStorageCapacity).values()
        if selects(each.node_topology, like.metadata.labels)
        and not selects(each.node_topology, added[0].metadata.labels)
    ]
    csi_node = world.of(CSINode).get(key_of(like))
    for node in added:
        if csi_node is not None:
            world.put(replace(csi_node, metadata=replace(csi_node.metadata, name=node.metadata.name, uid=world.uid())))
        for capacity in capacities:
            world.put(_copy_capacity(world, capacity, like, node))
        for disk in disks:
            world.put(_copy_volume(world, disk, like, node))


def _required(volume: PersistentVolume) -> NodeSelector:
    return (volume.spec.node_affinity or VolumeNodeAffinity()).required or NodeSelector()


def _reaches(volume: PersistentVolume, node: Node) -> bool:
    return compile_node_selector(_required(volume)).matches(node.metadata.labels, node.metadata.name)


def _unused(capacity: CSIStorageCapacity, local: Iterable[PersistentVolume]) -> CSIStorageCapacity:
    """Add back the space of the volumes that were provisioned from the capacity."""
    if capacity.capacity is None:
        return capacity
    sizes = [
        each.spec.capacity.get(STORAGE, "0") for each in local if class_of_volume(each) == capacity.storage_class_name
    ]
    return replace(capacity, capacity=str(sum_of(map(parse, [capacity.capacity, *sizes]))))


def _copy_capacity(world: World, capacity: CSIStorageCapacity, like: Node, node: Node) -> CSIStorageCapacity:
    old = capacity.node_topology or LabelSelector()
    topology = LabelSelector(
        match_labels={key: node.metadata.labels.get(key, value) for key, value in old.match_labels.items()},
        match_expressions=_retarget(old.match_expressions, like, node),
    )
    return replace(capacity, metadata=_metadata(world, capacity.metadata, node), node_topology=topology)


def _copy_volume(world: World, volume: PersistentVolume, like: Node, node: Node) -> PersistentVolume:
    terms = tuple(
        replace(term, match_expressions=_retarget(term.match_expressions, like, node))
        for term in _required(volume).node_selector_terms
    )
    metadata, affinity = (
        _metadata(world, volume.metadata, node),
        VolumeNodeAffinity(required=NodeSelector(node_selector_terms=terms)),
    )
    csi = replace(volume.spec.csi, volume_handle=metadata.name) if volume.spec.csi else None
    spec = replace(volume.spec, claim_ref=None, node_affinity=affinity, csi=csi)
    return PersistentVolume(metadata=metadata, spec=spec, status=PersistentVolumeStatus(phase="Available"))


def _retarget(requirements: Iterable[R], like: Node, node: Node) -> tuple[R, ...]:
    """Point the requirements on labels that differ between the nodes at the new node."""
    own = dict(node.metadata.labels.items() - like.metadata.labels.items())
    return tuple(
        replace(each, operator="In", values=(own[each.key],)) if each.key in own else each for each in requirements
    )


def _metadata(world: World, old: ObjectMeta, node: Node) -> ObjectMeta:
    return replace(old, name=f"{old.name}-{node.metadata.name}", uid=world.uid(), creation_timestamp=None)
