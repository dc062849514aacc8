"""The interface through which shared GPUs narrow the room that a node's resource totals leave."""

from __future__ import annotations

import abc
from typing import TYPE_CHECKING, Final

from scheduler.api.vgpu import GROUP_POLICY

if TYPE_CHECKING:
    from collections.abc import Collection, Hashable, Sequence

    from scheduler.api.objects import Container
    from scheduler.cache.pods import PodInfo
    from scheduler.volcano.nodes.fit import Mask

_MEMO: Final = "extended limits"


class Cards(abc.ABC):
    """A plugin's companion that divides devices among pods. Pods with the same `card_key` get the same answers."""

    @abc.abstractmethod
    def open(self, evicting: Collection[str]) -> None:
        """Prepare for a session. `evicting` has the UIDs of pods whose deletion is not visible yet."""

    @abc.abstractmethod
    def refusal(self, pod: PodInfo) -> str:
        """Return why no node can ever run the pod, and what to do, or ""."""

    @abc.abstractmethod
    def fits(self, pod: PodInfo, row: int, freed: Sequence[PodInfo] = ()) -> bool:
        """Return whether a node's cards can take the pod once evicted pods and the `freed` ones are gone."""

    @abc.abstractmethod
    def fits_now(self, pod: PodInfo, row: int) -> bool:
        """Return whether a node's cards can take the pod while evicted pods still run."""

    @abc.abstractmethod
    def delayed(self, pod: PodInfo) -> Mask | None:
        """Return the nodes whose cards cannot take the pod while evicted pods still run there, or None for none."""

    @abc.abstractmethod
    def full(self, pod: PodInfo) -> Mask | None:
        """Return nodes whose cards cannot take the pod until something is freed, or None if none is known."""


def card_key(pod: PodInfo) -> Hashable:
    """Return what decides about a pod's cards apart from its total requests. It is () without extended resources."""
    limits: tuple[object, ...] | None = pod.shape.common.get(_MEMO)
    if limits is None:
        spec = pod.shape.body.pod.spec
        parts = _extended_limits(spec.init_containers), _extended_limits(spec.containers)
        limits = pod.shape.common[_MEMO] = parts if any(parts) else ()
    if not limits or not pod.vgpu_options:
        return limits
    by_group = any(name == GROUP_POLICY for name, _ in pod.vgpu_options)
    return limits, pod.vgpu_options, (pod.namespace, pod.vgpu_group) if by_group else None


def _extended_limits(containers: Sequence[Container]) -> tuple[object, ...]:
    each = (container.resources.limits.items() for container in containers)
    return tuple(filter(None, (tuple(sorted(item for item in items if "/" in item[0])) for items in each)))
