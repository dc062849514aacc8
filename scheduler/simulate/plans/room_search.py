"""Searches for the fewest pods to move so that others fit, by resources, devices and allowed nodes."""

from __future__ import annotations

from itertools import combinations
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np
import numpy.typing as npt

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

    from scheduler.simulate.plans.room_devices import Claims, DeviceTrials

Amounts = npt.NDArray[np.int64]
_MAX_WORK: Final = 50_000
"""The number of pod sets that one search examines."""
_MAX_UNLIKELY: Final = 2_000
"""The number of sets that it examines although as many of the largest holders of devices free too little."""


class Item(NamedTuple):
    """A pod's amounts by resource, and a function that returns the mask of its allowed nodes.

    `row` is its node, or -1 if it is pending.
    """

    key: tuple[str, str]
    row: int
    amounts: Amounts
    allowed: Callable[[], npt.NDArray[np.bool_]]
    claims: Claims | None


Arrangement = tuple[tuple[Item, int], ...]
"""The pending and the moved pods with their new rows. A pod comes before those that make room for it."""


class RoomSearch:
    """A depth-first search. `free` is int64[nodes, resources], and `movable` has each node's movable pods.

    All pending pods go to nodes with the same value in `domains`, other than None.
    `limited` is whether it skipped an arrangement because of its number of moves.
    """

    def __init__(
        self, free: Amounts, movable: Sequence[Sequence[Item]], devices: DeviceTrials, domains: Sequence[str | None]
    ) -> None:
        self._domains = np.array(domains, object)
        self._has_domain = np.array([value is not None for value in domains])
        self._free, self._movable, self._devices = free.copy(), movable, devices
        self._spare = np.array([sum((item.amounts for item in items), 0 * free[0]) for items in movable])
        self._arrived: list[tuple[int, Claims]] = []
        """The placed pods that need devices, with their new rows."""
        self._left: list[Item] = []
        self._work = self._unlikely = 0
        self.limited = False

    @property
    def is_complete(self) -> bool:
        """Whether the search has tried everything within its number of moves."""
        return not (self.cut_short or self._unlikely > _MAX_UNLIKELY or self._devices.timed_out)

    @property
    def cut_short(self) -> bool:
        """Whether the search has used up its work."""
        return self._work > _MAX_WORK

    def arrangements(self, todo: tuple[Item, ...], moves: int, done: Arrangement = ()) -> Iterator[Arrangement]:
        """Yield the ways to place `todo` with at most `moves` further moves, the cheaper choices first."""
        if not todo:
            yield done
            return
        item = todo[0]
        for row, victims in self._options(item, moves, done):
            arrived = [(row, item.claims)] if item.claims else []
            change = sum((victim.amounts for victim in victims), -item.amounts)
            self._free[row] += change
            self._arrived += arrived
            self._left += victims
            found = False
            for each in self.arrangements((*victims, *todo[1:]), moves - len(victims), (*done, (item, row))):
                found = True
                yield each
            self._free[row] -= change
            del self._arrived[len(self._arrived) - len(arrived) :], self._left[len(self._left) - len(victims) :]
            if found and item.row >= 0:  # The scheduler chooses the target, so another one is the same plan.
                return

    def _options(self, item: Item, moves: int, done: Arrangement) -> Iterator[tuple[int, tuple[Item, ...]]]:
        """Yield each node for a pod with the pods that must leave it: fewer pods first, and fuller nodes first."""
        needs = item.amounts > 0
        lacks = (item.amounts - self._free)[:, needs]
        allowed = item.allowed() & (self._spare[:, needs] >= lacks).all(axis=1)
        if item.row >= 0:
            allowed[item.row] = False
        else:  # `done` starts with a pending pod.
            allowed &= self._domains == self._domains[done[0][1]] if done else self._has_domain
        fits = (lacks <= 0).all(axis=1) & self._with_devices(item)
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
                yield from ((row, victims) for victims in self._victims(item, row, count, lacks[row]))

    def _with_devices(self, item: Item) -> npt.NDArray[np.bool_] | bool:
        """Return the mask of the nodes on which a pod gets its devices without further moves."""
        if item.claims is None:
            return True
        mask = self._devices.mask(item.claims, len(self._free))
        for row in {*(row for row, _ in self._arrived), *(each.row for each in self._left)}:
            mask[row] = self._gets_devices(item, row, ())
        return mask

    def _gets_devices(self, item: Item, row: int, victims: Sequence[Item]) -> bool:
        if item.claims is None:
            return True
        arriving = [*(claims for to, claims in self._arrived if to == row), item.claims]
        leaving = [each.claims for each in (*self._left, *victims) if each.row == row and each.claims]
        return self._devices.fit(row, arriving, leaving)

    def _victims(self, item: Item, row: int, count: int, lacks: Amounts) -> Iterator[tuple[Item, ...]]:
        """Yield the sets of `count` pods that free enough on a node for `item`, and of which none could stay."""
        self._work += 1
        needs, moved = item.amounts > 0, {each.key for each in self._left}
        lacks_only_devices = (lacks <= 0).all()
        items = [
            each for each in self._movable[row] if each.key not in moved and (each.claims or not lacks_only_devices)
        ]
        if len(items) < count or self.cut_short:
            return
        items.sort(key=lambda each: -each.claims.size if each.claims else 0)
        amounts = np.array([each.amounts[needs] for each in items])
        if (np.sort(amounts, axis=0)[-count:].sum(axis=0) < lacks).any() or not self._gets_devices(item, row, items):
            return
        is_unlikely = not self._gets_devices(item, row, items[:count])
        for chosen in combinations(range(len(items)), count):
            self._work += 1
            self._unlikely += is_unlikely
            if self.cut_short or (is_unlikely and self._unlikely > _MAX_UNLIKELY):
                return
            taken, victims = amounts[list(chosen)], tuple(items[index] for index in chosen)
            surplus = taken.sum(axis=0) - lacks
            if (surplus >= 0).all() and self._gets_devices(item, row, victims):
                spare = np.flatnonzero((taken <= surplus).all(axis=1)).tolist()
                if not any(self._gets_devices(item, row, victims[:at] + victims[at + 1 :]) for at in spare):
                    yield victims
