"""Indexes selectors by label, so that only likely matches are evaluated, and each only once."""

from __future__ import annotations

from bisect import bisect_left
from typing import TYPE_CHECKING, Generic, Protocol, TypeVar

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable, Iterable, Mapping

    from scheduler.api.selectors import Label


class Labelled(Protocol):
    """An object with labels."""

    @property
    def labels(self) -> Mapping[str, str]:
        """The label values by key."""


T = TypeVar("T")
W = TypeVar("W", bound=Labelled)


class SelectorIndex(Generic[T, W]):
    """Selectors in insertion order, indexed by a required label.

    `label_of` returns a label that all of an item's matches have, or None. `epoch` increases when items are dropped and
    positions change.
    """

    __slots__ = ("_anywhere", "_by_label", "_label_of", "epoch", "items", "matches")

    def __init__(self, matches: Callable[[T, W], bool], label_of: Callable[[T], Label | None]) -> None:
        self.matches = matches
        self._label_of = label_of
        self.items: list[T] = []
        self.epoch = 0
        self._by_label: dict[Label, list[int]] = {}
        self._anywhere: list[int] = []
        """Ascending positions in `items`: by required label, and for items that require none."""

    def add(self, item: T) -> None:
        """Append an item."""
        label = self._label_of(item)
        (self._anywhere if label is None else self._by_label.setdefault(label, [])).append(len(self.items))
        self.items.append(item)

    def renew(self, items: Iterable[T]) -> None:
        """Replace all items."""
        self.items, self._by_label, self._anywhere = [], {}, []
        for item in items:
            self.add(item)
        self.epoch += 1

    def candidates(self, who: W, first: int) -> list[T]:
        """Return the items from position `first` on that may match, in order."""
        places = self._anywhere[bisect_left(self._anywhere, first) :]
        for label in who.labels.items():
            found = self._by_label.get(label)
            if found is not None:
                places += found[bisect_left(found, first) :]
        places.sort()
        return [self.items[place] for place in places]


class Found(Generic[T]):
    """Caches the items of a `SelectorIndex` that match one object, and evaluates only newer items.

    Evaluating all items after each addition would be quadratic in the number of templates.
    """

    __slots__ = ("_epoch", "_items", "_seen", "_version")

    def __init__(self) -> None:
        self._items: list[T] = []
        self._epoch = -1
        self._version: Hashable = None
        self._seen = 0

    def of(self, roll: SelectorIndex[T, W], who: W, version: Hashable = None) -> list[T]:
        """Return the matching items, read-only. A new `version` invalidates the cache."""
        if roll.epoch != self._epoch or version != self._version:
            self._items, self._seen, self._epoch, self._version = [], 0, roll.epoch, version
        if self._seen < len(roll.items):
            self._items += [item for item in roll.candidates(who, self._seen) if roll.matches(item, who)]
            self._seen = len(roll.items)
        return self._items
