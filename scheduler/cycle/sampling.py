"""Node sampling for percentageOfNodesToScore (pkg/scheduler/schedule_one.go)."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from scheduler.framework.runtime.filtering import Selection, apply_in_order

if TYPE_CHECKING:
    from scheduler.cycle.decision import Decision
    from scheduler.framework.runtime.profile import Profile

ALL_NODES: Final = 100
MIN_FEASIBLE_NODES: Final = 100
MIN_PERCENTAGE: Final = 5

Rows = npt.NDArray[np.intp]


def sample_nodes(profile: Profile, decision: Decision, order: Rows, passed: Selection) -> Selection:
    """Set `decision.feasible` to a sample of the nodes that `passed` the filters, and return that sample.

    `order` is the search order of all nodes. Nodes beyond the end of the search are marked as not evaluated.
    """
    cycle, rejections = decision.cycle, decision.rejections
    if decision.pre_filter.names is not None or cycle.within is not None:
        order = order[rejections.evaluated[order]]
    candidates = len(order)
    wanted = _sample_size(profile, decision, candidates)
    if wanted >= candidates:
        decision.feasible = passed.feasible
        return passed
    memo = profile.caches.of(cycle.shape).memo
    positions: FeasiblePositions | None = memo.get(FeasiblePositions)
    if positions is None:
        positions = memo[FeasiblePositions] = FeasiblePositions()
    decision.feasible, seen = positions.sample(order, decision.start % candidates, passed.feasible, wanted)
    decision.derived = False
    rejections.evaluated = np.zeros(cycle.nodes.size, np.bool_)
    rejections.evaluated[seen] = True
    asked = apply_in_order(cycle.filters, rejections)[0] if rejections.verdicts else [len(seen)] * len(cycle.filters)
    return Selection([], decision.feasible, asked)


def _sample_size(profile: Profile, decision: Decision, nodes: int) -> int:
    cycle, percentage = decision.cycle, decision.percentage
    if percentage is None:
        return nodes
    if not profile.score and not cycle.extenders.prioritizes and not cycle.extenders.filters:
        return min(1, nodes)
    return nodes_to_find(percentage, nodes) if percentage < ALL_NODES else nodes


def nodes_to_find(percentage: int, nodes: int) -> int:
    """Return how many feasible nodes to find (numFeasibleNodesToFind). A percentage of 0 adapts to cluster size."""
    if nodes < MIN_FEASIBLE_NODES:
        return nodes
    if percentage == 0:
        percentage = max(50 - nodes // 125, MIN_PERCENTAGE)
    return max(nodes * percentage // 100, MIN_FEASIBLE_NODES)


class FeasiblePositions:
    """The positions of the feasible nodes in the node order, cached until either array is replaced."""

    __slots__ = ("_feasible", "_order", "_positions")

    def __init__(self) -> None:
        self._order: Rows | None = None
        self._feasible: Rows | None = None
        self._positions: Rows = np.empty(0, np.intp)

    def sample(self, order: Rows, start: int, fitting: Rows, wanted: int) -> tuple[Rows, Rows]:
        """Search `order` from `start`, wrapping around, until more than `wanted` feasible nodes are found.

        Return the first `wanted` feasible rows and the evaluated rows, both in search order. As in kube-scheduler with
        one worker, the search ends at the first surplus feasible node.
        """
        if order is not self._order or fitting is not self._feasible:
            self._find(order, fitting)
        positions = self._positions
        first = int(positions.searchsorted(start))
        if len(positions) <= wanted:
            return _rows_at(order, positions, first, len(positions)), _wrapped(order, start, len(order))
        surplus = positions.item((first + wanted) % len(positions))
        return _rows_at(order, positions, first, wanted), _wrapped(order, start, (surplus - start) % len(order))

    def vectors(self) -> list[Rows]:
        """Return the vectors, for `Footprint`."""
        return [rows for rows in (self._order, self._feasible, self._positions) if rows is not None]

    def _find(self, order: Rows, fitting: Rows) -> None:
        fits = np.zeros(int(np.maximum.reduce(order, initial=-1)) + 1, np.bool_)
        fits[fitting] = True
        self._positions = np.flatnonzero(fits[order])
        self._order, self._feasible = order, fitting


def _rows_at(order: Rows, positions: Rows, first: int, count: int) -> Rows:
    return order[_wrapped(positions, first, count)]


def _wrapped(items: Rows, start: int, count: int) -> Rows:
    """Return `count` items from `start`, wrapping around at the end."""
    end = start + count
    if end <= len(items):
        return items[start:end]
    return np.concatenate([items[start:], items[: end - len(items)]])
