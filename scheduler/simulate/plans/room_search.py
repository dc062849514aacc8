"""Searches for the fewest pods to move so that others fit, by resources and allowed nodes alone."""

from __future__ import annotations

from itertools import combinations
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np
import numpy.typing as npt

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

Amounts = npt.NDArray[np.int64]
_MAX_WORK: Final = 50_000
"""The number of pod sets that one search examines."""


class Item(NamedTuple):
    """A pod's amounts by resource, and a function that returns the mask of its allowed nodes.

    `row` is its node, or -1 if it is pending.
    """

    key: tuple[str, str]
    row: int
    amounts: Amounts
    allowed: Callable[[], npt.NDArray[np.bool_]]


Arrangement = tuple[tuple[Item, int], ...]
"""The pending and the moved pods with their new rows. A pod comes before those that make room for it."""


class RoomSearch:
    """A depth-first search. `free` is int64[nodes, resources], and `movable` has each node's movable pods.

    `cut_short` is whether it gave up. `limited` is whether it skipped an arrangement because of its number of moves.
    """

    def __init__(self, free: Amounts, movable: Sequence[Sequence[Item]]) -> None:
        self._free, self._movable = free.copy(), movable
        self._spare = np.array([sum((item.amounts for item in items), 0 * free[0]) for items in movable])
        self._moved: set[tuple[str, str]] = set()
        self._work = 0
        self.limited = False

    @property
    def cut_short(self) -> bool:
        """Whether the search gave up before it had tried everything."""
        return self._work > _MAX_WORK

    def arrangements(self, todo: tuple[Item, ...], moves: int, done: Arrangement = ()) -> Iterator[Arrangement]:
        """Yield the ways to place `todo` with at most `moves` further moves, the cheaper choices first."""
        if not todo:
            yield done
            return
        item = todo[0]
        for row, victims in self._options(item, moves):
            change = sum((victim.amounts for victim in victims), -item.amounts)
            keys = {victim.key for victim in victims}
            self._free[row] += change
            self._moved |= keys
            found = False
            for each in self.arrangements((*victims, *todo[1:]), moves - len(victims), (*done, (item, row))):
                found = True
                yield each
            self._free[row] -= change
            self._moved -= keys
            if found and item.row >= 0:  # The scheduler chooses the target, so another one is the same plan.
                return

    def _options(self, item: Item, moves: int) -> Iterator[tuple[int, tuple[Item, ...]]]:
        """Yield each node for a pod with the pods that must leave it: fewer pods first, and fuller nodes first."""
        needs = item.amounts > 0
        lacks = (item.amounts - self._free)[:, needs]
        allowed = item.allowed() & (self._spare[:, needs] >= lacks).all(axis=1)
        if item.row >= 0:
            allowed[item.row] = False
        fits = (lacks <= 0).all(axis=1)
        for row in sorted(np.flatnonzero(allowed & fits).tolist(), key=lambda each: -int(lacks[each, 0])):
            self._work += 1
            if self.cut_short:
                return
            yield row, ()
        rows = np.flatnonzero(allowed & ~fits).tolist()
        most = max((len(self._movable[row]) for row in rows), default=0)
        self.limited |= most > moves
        for count in range(1, min(moves, most) + 1):
            for row in rows:
                yield from ((row, victims) for victims in self._victims(row, count, lacks[row], needs))

    def _victims(
        self, row: int, count: int, lacks: Amounts, needs: npt.NDArray[np.bool_]
    ) -> Iterator[tuple[Item, ...]]:
        """Yield the sets of `count` pods that free enough on a node, and of which none could stay."""
        self._work += 1
        items = [item for item in self._movable[row] if item.key not in self._moved]
        if len(items) < count or self._work > _MAX_WORK:
            return
        amounts = np.array([item.amounts[needs] for item in items])
        if (np.sort(amounts, axis=0)[-count:].sum(axis=0) < lacks).any():
            return
        for chosen in combinations(range(len(items)), count):
            self._work += 1
            if self.cut_short:
                return
            taken = amounts[list(chosen)]
            surplus = taken.sum(axis=0) - lacks
            if (surplus >= 0).all() and not (taken <= surplus).all(axis=1).any():
                yield tuple(items[index] for index in chosen)
