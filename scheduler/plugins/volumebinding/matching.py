"""Matches each claim to an existing volume on each node.

Source: pkg/scheduler/framework/plugins/volumebinding/binder.go (findMatchingVolumes) and
k8s.io/component-helpers/storage/volume/pv_helpers.go (FindMatchingVolume).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from scheduler.api.claims import is_bound_to
from scheduler.api.selectors import Selector, SelectorError, compile_label_selector
from scheduler.api.sort_slice import sort_slice
from scheduler.plugins.volumebinding.assumed import capacity_of, request_of

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.api.objects import PersistentVolume, PersistentVolumeClaim
    from scheduler.plugins.volumebinding.topology import Topology

Mask = npt.NDArray[np.bool_]

NONE: Final = -1


class MatchError(ValueError):
    """A claim cannot be matched because its selector is invalid."""


class Choices:
    """The volume of one claim on each node: `picked` has indexes into `volumes` over rows, NONE for no match."""

    __slots__ = ("claim", "picked", "volumes")

    def __init__(self, claim: PersistentVolumeClaim, size: int) -> None:
        self.claim = claim
        self.volumes: list[PersistentVolume] = []
        self.picked: npt.NDArray[np.int32] = np.full(size, NONE, np.int32)

    def on(self, row: int) -> PersistentVolume | None:
        """Return the volume on a row, if there is one."""
        index = int(self.picked[row])
        return None if index == NONE else self.volumes[index]


def choose(
    claim: PersistentVolumeClaim,
    volumes: Iterable[PersistentVolume],
    rows: Mask,
    before: Sequence[Choices],
    topology: Topology,
) -> Choices:
    """Choose a volume for the claim on each node. `volumes` are those of its class, smallest first.

    A volume pre-bound to the claim is the only choice. Otherwise the smallest suitable volume is chosen that no claim
    in `before` uses on the same node. `rows` is a mask of the rows to evaluate. Raises MatchError.
    """
    choices = Choices(claim, len(rows))
    reserved, free = _candidates(claim, volumes)
    open_ = rows.copy()
    for volume in [reserved] if reserved is not None else free:
        reachable = topology.of_volume(volume)
        here = np.flatnonzero(open_) if reachable is None else reachable[open_[reachable]]
        for other in before:
            if len(here):
                here = here[~_taken(volume, other, here)]
        if len(here):
            choices.picked[here] = len(choices.volumes)
            choices.volumes.append(volume)
            open_[here] = False
            if not open_.any():
                break
    return choices


def _taken(volume: PersistentVolume, other: Choices, here: npt.NDArray[np.intp]) -> Mask:
    for index, chosen in enumerate(other.volumes):
        if chosen is volume:
            taken: Mask = other.picked[here] == index
            return taken
    return np.zeros(len(here), np.bool_)


def _candidates(
    claim: PersistentVolumeClaim, volumes: Iterable[PersistentVolume]
) -> tuple[PersistentVolume | None, list[PersistentVolume]]:
    """Return the volume pre-bound to the claim, if any, and the suitable free volumes, ignoring node affinity."""
    selector = None
    if claim.spec.selector is not None:
        try:
            selector = compile_label_selector(claim.spec.selector)
        except SelectorError as exc:
            key = f"{claim.metadata.namespace}/{claim.metadata.name}"
            raise MatchError(f"error creating internal label selector for claim: {key}: {exc}") from exc
    reserved, free = None, []
    for volume in volumes:
        if volume.spec.claim_ref is not None:
            if reserved is None and is_bound_to(volume, claim) and suits(claim, volume):
                reserved = volume
        elif volume.status.phase == "Available" and suits(claim, volume) and _is_wanted(claim, volume, selector):
            free.append(volume)
    return reserved, free


def suits(claim: PersistentVolumeClaim, volume: PersistentVolume) -> bool:
    """Check the requirements that apply to both pre-bound and free volumes."""
    ours, its = claim.spec, volume.spec
    return (
        not capacity_of(volume) < request_of(claim)
        and _mode(ours.volume_mode) == _mode(its.volume_mode)
        and (ours.volume_attributes_class_name or "") == (its.volume_attributes_class_name or "")
        and volume.metadata.deletion_timestamp is None
    )


def _mode(mode: str | None) -> str:
    return "Filesystem" if mode is None else mode


def _is_wanted(claim: PersistentVolumeClaim, volume: PersistentVolume, selector: Selector | None) -> bool:
    if selector is not None and not selector.matches(volume.metadata.labels):
        return False
    return set(claim.spec.access_modes) <= set(volume.spec.access_modes)


def claims_by_size(claims: Iterable[PersistentVolumeClaim]) -> list[PersistentVolumeClaim]:
    """Sort claims smallest first, so that large volumes are left for large claims."""
    return sort_slice(list(claims), request_of)
