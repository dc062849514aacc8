"""Prefers nodes on which a pod spans few, close cells (scheduler-plugins pkg/noderesourcetopology/least_numa.go)."""

from __future__ import annotations

import itertools
import math
from functools import lru_cache
from typing import TYPE_CHECKING, Final

import numpy as np

from scheduler.contrib.node_resource_topology.columns import UNREPORTED
from scheduler.contrib.node_resource_topology.topology import UNKNOWN_DISTANCE
from scheduler.sdk import MAX_NODE_SCORE

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.contrib.node_resource_topology.columns import Columns, Distances, Ints, Mask, Rows
    from scheduler.contrib.node_resource_topology.demand import Requests

_MAX_SETS: Final = 13_000
"""The most cell sets of one size to try. That covers every size on nodes of up to 16 cells."""
_MAX_ELEMENTS: Final = 1 << 20
"""Bounds the memory for comparing cell sets with nodes."""


def least_numa_scores(columns: Columns, rows: Rows, parts: Sequence[Requests]) -> Ints:
    """Return 0..100 for each row, for these requests allocated in order."""
    result, layouts = np.zeros(len(rows), np.int64), columns.layout[rows]
    for layout in np.flatnonzero(np.bincount(layouts)).tolist():
        chosen = layouts == layout
        result[chosen] = _scores(columns, rows[chosen], columns.layouts[layout], parts)
    return result


def _scores(columns: Columns, rows: Rows, distances: Distances, parts: Sequence[Requests]) -> Ints:
    free = {name: columns.available(name, rows)[: len(distances)] for part in parts for name, _ in part}
    widest = np.zeros(len(rows), np.int64)
    closest, fits = np.ones(len(rows), np.bool_), np.ones(len(rows), np.bool_)
    for requests in filter(None, parts):
        reported = np.array([free[resource] != UNREPORTED for resource, _ in requests])
        relevant = reported.any(axis=(0, 1))
        cells, is_closest = _narrowest(distances, requests, free, np.asarray(reported.all(axis=0)))
        count = cells.sum(axis=0)
        fits &= ~relevant | (count > 0)
        closest &= ~relevant | is_closest
        widest = np.maximum(widest, count)
        for resource, amount in requests:
            offered = free[resource] * cells
            free[resource] -= np.clip(amount - (offered.cumsum(axis=0) - offered), 0, offered)
    step = MAX_NODE_SCORE // columns.max_cells[rows]
    score = np.where(widest > 0, MAX_NODE_SCORE - widest * step + closest * (step // 2), MAX_NODE_SCORE)
    return np.where(fits, np.maximum(score, 0), 0)


def _narrowest(distances: Distances, requests: Requests, free: dict[str, Ints], usable: Mask) -> tuple[Mask, Mask]:
    """Return the fewest usable cells that hold the requests, as bool[cells, nodes], and whether no set is closer."""
    cells, is_closest = np.zeros(usable.shape, np.bool_), np.zeros(usable.shape[1], np.bool_)
    undecided = np.asarray(usable.any(axis=0))
    for resource, amount in requests:
        undecided &= (free[resource] * usable).sum(axis=0) >= amount
    for size in range(1, len(distances) + 1):
        if not undecided.any() or math.comb(len(distances), size) > _MAX_SETS:
            break
        members, lengths = _sets(distances, size)
        if not len(members):
            continue
        left = np.flatnonzero(undecided)
        for nodes in np.array_split(left, 1 + len(left) * len(members) // _MAX_ELEMENTS):
            holds = members @ usable[:, nodes] == size
            for resource, amount in requests:
                holds &= members @ free[resource][:, nodes] >= amount
            found = holds.any(axis=0)
            best, decided = holds.argmax(axis=0)[found], nodes[found]
            cells[:, decided] = members[best].T
            is_closest[decided] = lengths[best] == min(lengths[0], UNKNOWN_DISTANCE * size * size)
            undecided[decided] = False
    return cells, is_closest


@lru_cache(maxsize=128)
def _sets(distances: Distances, size: int) -> tuple[Ints, Ints]:
    """Return the cell sets of a size as 0/1[sets, cells], closest first, and the sum of the distances within each."""
    positions = np.array(list(itertools.combinations(range(len(distances)), size)))
    members = np.zeros((len(positions), len(distances)), np.int64)
    np.put_along_axis(members, positions, 1, axis=1)
    lengths = (members @ np.array(distances, np.int64) * members).sum(axis=1)
    order = np.argsort(lengths, kind="stable")
    order = order[lengths[order] < (UNKNOWN_DISTANCE + 1) * size * size]
    return members[order], lengths[order]
