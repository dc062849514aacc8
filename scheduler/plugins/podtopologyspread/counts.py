"""Counts the pods that match a shape's spread constraints."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final, NamedTuple

import numpy as np

from scheduler.api.selectors import NOTHING
from scheduler.cache.pod_counts import DomainTally
from scheduler.framework.resultcache.footprint import Vector, vectors_in
from scheduler.plugins.podtopologyspread.inclusion import Inclusion

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable, Iterable, Iterator

    import numpy.typing as npt

    from scheduler.api.selectors import Selector
    from scheduler.cache.counters import MatchCounter
    from scheduler.cache.labels import LabelColumn
    from scheduler.cache.nodes import NodeTable
    from scheduler.cache.shapes import LabelClass, PodShape
    from scheduler.cache.state import ClusterState
    from scheduler.cache.what_if import WhatIf
    from scheduler.plugins.podtopologyspread.constraints import Constraint

    Int64s = npt.NDArray[np.int64]
    Ids = npt.NDArray[np.intp]


_KEPT: Final = 8


class CountedConstraint(NamedTuple):
    """A constraint, the pods that it counts, and their sums over the domains of its topology key.

    `self_match` says that the pod itself counts once it is placed; `namespace` is the pods'.
    """

    constraint: Constraint
    column: LabelColumn
    counter: MatchCounter
    tally: DomainTally
    inclusion: Inclusion
    self_match: bool
    namespace: str
    counts_nothing: bool = False
    """Whether `counter` ignores the pods that the selector matches."""

    def sums(self, size: int) -> Int64s:
        """Return the matching pods on included nodes, as read-only int64 counts by domain id."""
        inclusion = self.inclusion
        return self.tally.sums(size, inclusion.mask, inclusion.version)

    def uncounted(self, trial: WhatIf, table: NodeTable, size: int) -> Int64s:
        """Return the correction to `sums` for a dry run's added and removed pods, as int64[size] by domain id.

        kube-scheduler normally counts neither terminating pods nor, before 1.38, any pod for an empty selector. It does
        count both when it simulates evictions and nominations (updateWithPod in filtering.go), and Berth matches that.
        """
        changes = np.zeros(size, np.int64)
        mask, selector = self.inclusion.mask, self.constraint.selector
        for sign, pod in trial.steps:
            if not (pod.terminating or self.counts_nothing) or pod.namespace != self.namespace:
                continue
            row = table.rows[pod.node_name]
            if (mask is None or mask[row]) and selector.matches(pod.shape.labels):
                changes[self.column.ids[row]] += sign
        return changes

    def domains(self) -> Ids:
        """Return the domain ids of the included nodes. Valid only if those must have all topology keys."""
        return self.inclusion.domains(self.column)


class CachedVectors:
    """A small cache of read-only vectors, invalidated when `versions` changes."""

    __slots__ = ("_by_kind", "_versions")

    def __init__(self) -> None:
        self._versions: Hashable = None
        self._by_kind: dict[Hashable, npt.NDArray[np.uint8]] = {}

    def __len__(self) -> int:
        return len(self._by_kind)

    def of(
        self, versions: Hashable, kind: Hashable, make: Callable[[], npt.NDArray[np.uint8]]
    ) -> npt.NDArray[np.uint8]:
        """Return the vector cached under `kind`, calling `make` on a miss."""
        if versions != self._versions:
            self._by_kind, self._versions = {}, versions
        found = self._by_kind.get(kind)
        if found is None:
            if len(self._by_kind) >= _KEPT:
                self._by_kind.clear()
            found = self._by_kind[kind] = make()
            found.flags.writeable = False
        return found

    def vectors(self) -> Iterable[Vector]:
        """Return the vectors, for `Footprint`."""
        return self._by_kind.values()


class SpreadCounts:
    """The counts for either the Filter constraints or the Score constraints of a shape.

    With `require_all`, a node counts only if it has every topology key. `comparing` enables the comparison operators of
    tolerations. `codes` caches the Filter results for all rows, and `prepared` the last PreScore result.
    """

    __slots__ = ("_inclusions", "codes", "constraints", "items", "prepared", "require_all")

    def __init__(
        self,
        state: ClusterState,
        shape: PodShape,
        constraints: tuple[Constraint, ...],
        *,
        require_all: bool,
        comparing: bool = False,
    ) -> None:
        self.constraints = constraints
        self.require_all = require_all
        self.codes = CachedVectors()
        self.prepared: Any = None
        keys = tuple(dict.fromkeys(constraint.topology_key for constraint in constraints)) if require_all else ()
        self._inclusions: dict[tuple[bool, bool], Inclusion] = {}
        self.items: list[CountedConstraint] = []
        for constraint in constraints:
            policies = (constraint.honor_affinity, constraint.honor_taints)
            inclusion = self._inclusions.get(policies)
            if inclusion is None:
                inclusion = self._inclusions[policies] = Inclusion(
                    keys,
                    shape.pod.spec,
                    honor_affinity=constraint.honor_affinity,
                    honor_taints=constraint.honor_taints,
                    comparing=comparing,
                )
            column = state.nodes.labels(constraint.topology_key)
            counter = matching_pods(state, shape.namespace, constraint.selector)
            tally = DomainTally(counter, column)
            self.items.append(
                CountedConstraint(
                    constraint,
                    column,
                    counter,
                    tally,
                    inclusion,
                    self_match=constraint.selector.matches(shape.labels),
                    namespace=shape.namespace,
                    counts_nothing=_counts_nothing(state, constraint.selector),
                )
            )

    def refresh(self, table: NodeTable) -> None:
        """Refresh the masks of included nodes."""
        for inclusion in self._inclusions.values():
            inclusion.refresh(table)

    def vectors(self) -> Iterator[Vector]:
        """Yield the vectors, for `Footprint`."""
        return vectors_in((self.codes, self.prepared, *self._inclusions.values(), *(item.tally for item in self.items)))


def matching_pods(state: ClusterState, namespace: str, selector: Selector) -> MatchCounter:
    """Return the counter of pods of a namespace that a constraint's selector picks, without terminating ones."""
    counted = NOTHING if _counts_nothing(state, selector) else selector

    def matches(label_class: LabelClass) -> bool:
        return label_class.namespace == namespace and counted.matches(label_class.labels)

    return state.counters.match(("spread", namespace, counted), matches, terminating=False, label=counted.label)


def _counts_nothing(state: ClusterState, selector: Selector) -> bool:
    """Before 1.38, an empty selector counts no pods at all (countPodsMatchSelector)."""
    return selector.empty and state.release < (1, 38)
