"""Builds the objects that result from provisioning and binding a volume."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.claims import BIND_COMPLETED, BOUND_BY_CONTROLLER, class_of_claim
from scheduler.api.meta import (
    LabelSelector,
    NodeSelector,
    NodeSelectorRequirement,
    NodeSelectorTerm,
    ObjectMeta,
    ObjectReference,
)
from scheduler.api.objects import CSINode, Node, PersistentVolume, PersistentVolumeClaim
from scheduler.api.selectors import SelectorError, compile_label_selector
from scheduler.api.storage import (
    CSIPersistentVolumeSource,
    PersistentVolumeSpec,
    PersistentVolumeStatus,
    VolumeNodeAffinity,
)

if TYPE_CHECKING:
    from collections.abc import Mapping

Segment = tuple[tuple[str, str], ...]
"""The node labels that identify a topology segment. An empty segment covers all nodes."""


def node_segment(driver: str, node: Node | None, csi_node: CSINode | None) -> Segment:
    """Return the node's segment of the driver's topology."""
    if node is None or csi_node is None:
        return ()
    labels = node.metadata.labels
    keys = (key for each in csi_node.spec.drivers if each.name == driver for key in each.topology_keys)
    return tuple((key, labels[key]) for key in keys if key in labels)


def selects(selector: LabelSelector | None, labels: Mapping[str, str]) -> bool:
    """Return whether the selector is valid and matches the labels."""
    try:
        return compile_label_selector(selector).matches(labels)
    except SelectorError:
        return False


def new_volume(claim: PersistentVolumeClaim, driver: str, segment: Segment) -> PersistentVolume:
    """Return the volume that a CSI driver provisions for the claim."""
    name = f"pvc-{claim.metadata.uid}"
    required = tuple(NodeSelectorRequirement(key=key, operator="In", values=(value,)) for key, value in segment)
    selector = NodeSelector(node_selector_terms=(NodeSelectorTerm(match_expressions=required),))
    spec = PersistentVolumeSpec(
        capacity=claim.spec.resources.requests,
        access_modes=claim.spec.access_modes,
        volume_mode=claim.spec.volume_mode,
        storage_class_name=class_of_claim(claim),
        volume_attributes_class_name=claim.spec.volume_attributes_class_name,
        csi=CSIPersistentVolumeSource(driver=driver, volume_handle=name),
        node_affinity=VolumeNodeAffinity(required=selector) if segment else None,
    )
    return PersistentVolume(metadata=ObjectMeta(name=name), spec=spec)


def bound_pair(
    volume: PersistentVolume, claim: PersistentVolumeClaim
) -> tuple[PersistentVolume, PersistentVolumeClaim]:
    """Return the volume and the claim, bound to each other."""
    meta, spec = claim.metadata, volume.spec
    reference = ObjectReference(
        api_version="v1", kind="PersistentVolumeClaim", namespace=meta.namespace, name=meta.name, uid=meta.uid
    )
    bound = replace(
        claim,
        metadata=replace(meta, annotations={**meta.annotations, BIND_COMPLETED: "yes", BOUND_BY_CONTROLLER: "yes"}),
        spec=replace(claim.spec, volume_name=volume.metadata.name),
        status=replace(claim.status, phase="Bound", access_modes=spec.access_modes, capacity=spec.capacity),
    )
    return replace(volume, spec=replace(spec, claim_ref=reference), status=PersistentVolumeStatus(phase="Bound")), bound
