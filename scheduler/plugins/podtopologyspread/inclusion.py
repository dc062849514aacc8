"""Applies the node inclusion policies of a spread constraint."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np
import numpy.typing as npt

from scheduler.api.nodeaffinity import RequiredNodeAffinity, required_node_affinity
from scheduler.api.tolerations import active_tolerations, find_untolerated
from scheduler.cache.changes import Change
from scheduler.framework.resultcache.row_cache import RowCache
from scheduler.framework.vector.node_match import RequiredMatch

if TYPE_CHECKING:
    from scheduler.api.objects import PodSpec, Toleration
    from scheduler.cache.labels import LabelColumn
    from scheduler.cache.nodes import NodeTable, NodeView

Mask = npt.NDArray[np.bool_]


class Inclusion:
    """A cached mask of the nodes that have the given label keys and pass the inclusion policies.

    `refresh` updates `mask` (a bool per row) and its `version`. Without any requirement, `mask` is None and all nodes
    count. `comparing` enables the comparison operators of tolerations.
    """

    __slots__ = ("_affinity", "_cache", "_domains", "_keys", "_tolerations", "mask", "version")

    def __init__(
        self,
        keys: tuple[str, ...],
        spec: PodSpec,
        *,
        honor_affinity: bool,
        honor_taints: bool,
        comparing: bool = False,
    ) -> None:
        affinity = required_node_affinity(spec.node_selector, spec.affinity)
        self._keys = keys
        self._affinity = affinity if honor_affinity and affinity != RequiredNodeAffinity() else None
        self._tolerations: tuple[Toleration, ...] | None = None
        if honor_taints:
            self._tolerations = active_tolerations(spec.tolerations, comparing=comparing)
        self._cache = RowCache(Change.LABELS | Change.TAINTS)
        self._domains: dict[str, tuple[tuple[int, int], npt.NDArray[np.intp]]] = {}
        self.mask: Mask | None = None
        self.version = 0

    def refresh(self, table: NodeTable) -> None:
        """Bring the mask up to date."""
        self.mask = self._cache.refresh(table, self._included)
        self.version = self._cache.version

    def domains(self, column: LabelColumn) -> npt.NDArray[np.intp]:
        """Return the included nodes' value ids for one of the required label keys."""
        found = self._domains.get(column.key)
        versions = self.version, column.version  # a node can change domains without changing the mask
        if found is None or found[0] != versions:
            assert self.mask is not None
            present = np.zeros(len(column.values), np.bool_)
            present[column.ids[: len(self.mask)][self.mask]] = True
            found = self._domains[column.key] = (versions, np.flatnonzero(present))
        return found[1]

    def vectors(self) -> list[npt.NDArray[Any]]:
        """Return the vectors, for `Footprint`."""
        return [] if self.mask is None else [self.mask, *(ids for _, ids in self._domains.values())]

    def _included(self, view: NodeView) -> Mask | None:
        if not self._keys and self._affinity is None and self._tolerations is None:
            return None
        included = np.ones(len(view), np.bool_)
        for key in self._keys:
            included &= view.label_ids(key) != 0
        if self._affinity is not None:
            included &= affinity_mask(self._affinity, view)
        if self._tolerations is not None:
            included &= _tolerated(self._tolerations, view)
        return included


def affinity_mask(affinity: RequiredNodeAffinity, view: NodeView) -> Mask:
    """Return a mask of the nodes that match nodeSelector and required affinity, evaluating each label value once."""
    return RequiredMatch(affinity).mask(view)


def _tolerated(tolerations: tuple[Toleration, ...], view: NodeView) -> Mask:
    lists: list[Any] = view.table.taints.values
    allowed = (find_untolerated(taints, tolerations) is None for taints in lists)
    return np.fromiter(allowed, np.bool_, len(lists))[view.taint_ids]
