"""Filters nodes by required pod affinity and anti-affinity (interpodaffinity/filtering.go)."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from scheduler.api.topology_labels import HOSTNAME_LABEL
from scheduler.cache.counters import REQUIRED_ANTI
from scheduler.framework.arithmetic import some
from scheduler.plugins.interpodaffinity.terms import add_up

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.cache.nodes import NodeView
    from scheduler.cache.pod_counts import DomainTally
    from scheduler.cache.shapes import LabelClass
    from scheduler.cache.state import ClusterState
    from scheduler.plugins.interpodaffinity.terms import OwnTerms

Codes = npt.NDArray[np.uint8]
Mask = npt.NDArray[np.bool_]

NO_AFFINITY: Final = 1
"""No pod in the node's domains matches the incoming pod's affinity."""
OWN_ANTI_AFFINITY: Final = 2
"""A pod in one of the node's domains matches the incoming pod's anti-affinity."""
EXISTING_ANTI_AFFINITY: Final = 3
"""The incoming pod matches the anti-affinity of a pod in one of the node's domains."""


def affinity_codes(own: OwnTerms, state: ClusterState, label_class: LabelClass, nodes: NodeView) -> Codes | None:
    """Return a uint8 per node: 0, or the code of the first violated rule. None means that all nodes fit."""
    broken = (
        (EXISTING_ANTI_AFFINITY, _occupied(existing_anti_affinity(state, label_class), nodes)),
        (OWN_ANTI_AFFINITY, _occupied(own.anti_affinity, nodes)),
        (NO_AFFINITY, _far(own, nodes) if own.affinity else None),
    )
    codes: Codes | None = None
    for code, mask in broken:
        if mask is None:
            continue
        if codes is None:
            codes = mask.view(np.uint8) * np.uint8(code)  # several times faster than a masked assignment
        else:
            np.copyto(codes, code, where=mask)
    return codes


def existing_anti_affinity(state: ClusterState, label_class: LabelClass) -> list[DomainTally]:
    """Return tallies of the existing pods whose required anti-affinity matches the label class."""
    counters = state.counters
    return [counters.tally_of(held) for held in counters.held_matching(REQUIRED_ANTI, label_class)]


def any_keeps_hostname_free(state: ClusterState) -> bool:
    """Return whether any assigned pod has a required anti-affinity term on the hostname key."""
    held_terms = state.counters.held[REQUIRED_ANTI].values()
    return any(held.counter.total and held.term.topology_key == HOSTNAME_LABEL for held in held_terms)


def _occupied(tallies: Iterable[DomainTally], nodes: NodeView) -> Mask | None:
    """Return a mask of the nodes whose domain has a counted pod, or None if none has.

    Unlabelled nodes have no domain.
    """
    occupied: Mask | None = None
    for column, totals in add_up(((tally, 1) for tally in tallies), nodes.table.size).items():
        here = (totals > 0)[column.ids[nodes.rows]]
        occupied = here if occupied is None else occupied | here
    return occupied


def _far(own: OwnTerms, nodes: NodeView) -> Mask:
    """Return a mask of the nodes that lack a topology key, or have no matching pod in that key's domain.

    If no domain at all has such a pod, a pod that matches its own terms may be the first (satisfiesSelfAffinityCheck).
    """
    size = nodes.table.size
    sums = [tally.sums(size) for tally in own.affinity]
    is_first = own.self_match and not any(some(counts) for counts in sums)
    far: Mask | None = None
    for tally, counts in zip(own.affinity, sums, strict=True):
        ids = tally.column.ids[nodes.rows]
        here = ids == 0 if is_first else (counts <= 0)[ids]
        far = here if far is None else far | here
    assert far is not None
    return far
