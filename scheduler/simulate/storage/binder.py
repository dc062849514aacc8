"""Binds and provisions the claims that do not wait for the scheduler.

Source: syncUnboundClaim in pkg/controller/volume/persistentvolume/pv_controller.go.
"""

from __future__ import annotations

from bisect import bisect_left, insort
from collections import defaultdict
from itertools import islice, product
from typing import TYPE_CHECKING, Final

from scheduler.api.claims import (
    NO_PROVISIONER,
    STORAGE,
    WAIT_FOR_FIRST_CONSUMER,
    class_of_claim,
    class_of_volume,
    is_bound_to,
)
from scheduler.api.objects import CSINode, Node, PersistentVolume, PersistentVolumeClaim, StorageClass
from scheduler.api.quantity import Quantity, parse
from scheduler.plugins.volumebinding.matching import suits
from scheduler.simulate.finding_log import not_simulated
from scheduler.simulate.storage.volumes import Segment, bound_pair, new_volume, node_segment, selects
from scheduler.simulate.world import Key, World, key_of

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.api.meta import Model

_MAX_SEGMENTS: Final = 1024
_Label = tuple[str, str] | None
_Pool = list[tuple[Quantity, str]]


class ClaimBinder:
    """A World index of unbound volumes."""

    def __init__(self, world: World) -> None:
        self._world = world
        self._reserved: dict[Key, str] = {}
        self._free: defaultdict[tuple[str, _Label], dict[frozenset[str], _Pool]] = defaultdict(dict)
        """Sorted (size, name) pairs, by class and label (None for any), then by access modes."""
        self._segments: dict[str, list[Segment]] = {}
        for volume in world.of(PersistentVolume).values():
            self.changed(None, volume)

    def changed(self, old: Model | None, new: Model | None) -> None:
        """Track volumes and the topology of nodes."""
        if isinstance(old, PersistentVolume):
            for pool in self._pools(old):
                del pool[bisect_left(pool, _entry(old))]
        if isinstance(new, PersistentVolume):
            for pool in self._pools(new):
                insort(pool, _entry(new))
            if (reference := new.spec.claim_ref) is not None:
                self._reserved[reference.namespace, reference.name] = new.metadata.name
        elif isinstance(new or old, Node | CSINode | StorageClass):
            self._segments.clear()

    def bind(self, claim: PersistentVolumeClaim) -> None:
        """Bind a claim of the world to an existing or new volume, if that needs no pod."""
        volume = self._prebound(claim)
        storage_class = self._world.of(StorageClass).get(("", class_of_claim(claim)))
        waits = storage_class is not None and storage_class.volume_binding_mode == WAIT_FOR_FIRST_CONSUMER
        if volume is None and not (waits or claim.spec.volume_name):
            volume = self._smallest(claim) or self._provision(claim, storage_class)
        if volume is not None:
            for item in bound_pair(volume, claim):
                self._world.put(item)

    def _pools(self, volume: PersistentVolume) -> Iterator[_Pool]:
        if volume.spec.claim_ref is None:
            for label in (None, *volume.metadata.labels.items()):
                yield self._free[class_of_volume(volume), label].setdefault(frozenset(volume.spec.access_modes), [])

    def _prebound(self, claim: PersistentVolumeClaim) -> PersistentVolume | None:
        """Return the volume that the claim names or that names the claim, if they can be bound."""
        named = claim.spec.volume_name
        volume = self._world.of(PersistentVolume).get(("", named or self._reserved.get(key_of(claim), "")))
        if volume is None:
            return None
        fits = suits(claim, volume) and set(claim.spec.access_modes) <= set(volume.spec.access_modes)
        if volume.spec.claim_ref is None:
            return volume if named and fits and class_of_volume(volume) == class_of_claim(claim) else None
        return volume if is_bound_to(volume, claim) and (named or fits) else None

    def _smallest(self, claim: PersistentVolumeClaim) -> PersistentVolume | None:
        """Return the smallest matching volume among those with the fewest access modes."""
        selector, size = claim.spec.selector, parse(claim.spec.resources.requests.get(STORAGE, "0"))
        pools = self._free[
            class_of_claim(claim), min(selector.match_labels.items(), default=None) if selector else None
        ]
        for modes in sorted(filter(frozenset(claim.spec.access_modes).issubset, pools), key=len):
            pool = pools[modes]
            for index in range(bisect_left(pool, (size, "")), len(pool)):
                volume = self._world.of(PersistentVolume)["", pool[index][1]]
                if suits(claim, volume) and (selector is None or selects(selector, volume.metadata.labels)):
                    return volume
        return None

    def _provision(self, claim: PersistentVolumeClaim, storage_class: StorageClass | None) -> PersistentVolume | None:
        if (
            storage_class is None
            or storage_class.provisioner in ("", NO_PROVISIONER)
            or claim.spec.selector is not None
        ):
            return None
        if claim.metadata.creation_timestamp and storage_class.metadata.creation_timestamp:
            return None  # the cluster's own provisioner has not served this claim
        name = storage_class.metadata.name
        if name not in self._segments:
            self._segments[name] = _segments(self._world, storage_class)
        segments = self._segments[name]
        if len(segments) > 1:
            not_simulated(self._world, f"StorageClass {name}", "its driver may choose other zones for new volumes")
        # Provisioners spread a StatefulSet's volumes by ordinal, and keep those of one pod together.
        ordinal = claim.metadata.name[-9:].rpartition("-")[2]
        return new_volume(
            claim, storage_class.provisioner, segments[int(ordinal) % len(segments) if ordinal.isdecimal() else 0]
        )


def _entry(volume: PersistentVolume) -> tuple[Quantity, str]:
    return parse(volume.spec.capacity.get(STORAGE, "0")), volume.metadata.name


def _segments(world: World, storage_class: StorageClass) -> list[Segment]:
    """Return the segments that the class allows, or else those of the nodes that run its driver."""
    found: set[Segment] = set()
    for term in storage_class.allowed_topologies:
        choices = ([(each.key, value) for value in each.values] for each in term.match_label_expressions)
        found.update(islice(product(*choices), _MAX_SEGMENTS))
    if not found:
        found = {
            node_segment(storage_class.provisioner, world.nodes.get(key), each)
            for key, each in world.of(CSINode).items()
        }
    return sorted(filter(None, found)) or [()]
