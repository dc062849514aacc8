"""Tracks the volumes that assigned pods use."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, TypeVar

from scheduler.cache.volume_needs import VolumeNeeds, volume_needs

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.cache.pods import PodInfo

__all__ = ["VolumeNeeds", "VolumeUse", "volume_needs"]

K = TypeVar("K")


class VolumeUse:
    """The pods on nodes that use volumes.

    - `claims`: how often volumes of pods name a claim, by (namespace, name).
    - `names`: the same by name alone.
    - `pods`: the pods with any needs, by row and uid.
    """

    __slots__ = ("claims", "names", "pods")

    def __init__(self) -> None:
        self.claims: Counter[tuple[str, str]] = Counter()
        self.names: Counter[str] = Counter()
        self.pods: dict[int, dict[str, PodInfo]] = {}

    def count(self, pod: PodInfo, needs: VolumeNeeds, row: int, sign: int) -> None:
        """Count a pod in (sign 1) or out (-1) of a row."""
        for name in needs.claims:
            _add(self.claims, (pod.namespace, name), sign)
            _add(self.names, name, sign)
        if sign > 0:
            self.pods.setdefault(row, {})[pod.uid] = pod
            return
        here = self.pods[row]
        del here[pod.uid]
        if not here:
            del self.pods[row]

    def on_row(self, row: int) -> Mapping[str, PodInfo]:
        """The pods with any needs on a row, by uid."""
        return self.pods.get(row, {})


def _add(counts: Counter[K], key: K, sign: int) -> None:
    counts[key] += sign
    if not counts[key]:
        del counts[key]
