"""Reproduces Go's sort.Slice, so that items with equal keys end up in the same order as in kube-scheduler.

The algorithm is an unstable pattern-defeating quicksort (Go's sort/zsortfunc.go). Up to 12 items, it is a stable
insertion sort.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final, TypeVar

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

T = TypeVar("T")

_FEW: Final = 12
"""The maximum length for insertion sort."""
_LONG: Final = 50
"""The minimum length for a median-of-medians pivot and for repairing a nearly sorted range."""
_SHIFTS: Final = 5
"""The number of misplaced items after which a range no longer counts as nearly sorted."""
_WORD: Final = 2**64 - 1


def sort_slice(items: Sequence[T], key: Callable[[T], Any]) -> list[T]:
    """Return the items sorted by key, with ties in the order that Go produces."""
    keys = [key(item) for item in items]
    count = len(items)
    if count <= _FEW or len(set(keys)) == count or all(keys[i - 1] <= keys[i] for i in range(1, count)):
        return sorted(items, key=key)
    work = _Work(keys)
    work.sort(0, count, count.bit_length())
    return [items[place] for place in work.places]


class _Work:
    """The keys being sorted and their original indices. Ranges are half-open."""

    __slots__ = ("keys", "places")

    def __init__(self, keys: list[Any]) -> None:
        self.keys = keys
        self.places = list(range(len(keys)))

    def swap(self, i: int, j: int) -> None:
        keys, places = self.keys, self.places
        keys[i], keys[j] = keys[j], keys[i]
        places[i], places[j] = places[j], places[i]

    def sort(self, start: int, end: int, bad_pivots: int) -> None:
        """Sort a range, falling back to heapsort after `bad_pivots` unbalanced partitions."""
        balanced = partitioned = True
        while end - start > _FEW:
            if not bad_pivots:
                self.by_heap(start, end)
                return
            if not balanced:
                self.scatter(start, end)
                bad_pivots -= 1
            pivot, rising = self.pivot(start, end)
            if rising is False:
                self.reverse(start, end)
                pivot, rising = start + end - 1 - pivot, True
            if balanced and partitioned and rising and self.was_nearly_sorted(start, end):
                return
            if start and self.keys[start - 1] >= self.keys[pivot]:
                start = self.split_off_equals(start, end, pivot)
                continue
            middle, partitioned = self.partition(start, end, pivot)
            left, right = middle - start, end - middle
            balanced = min(left, right) >= (end - start) // 8
            if left < right:
                self.sort(start, middle, bad_pivots)
                start = middle + 1
            else:
                self.sort(middle + 1, end, bad_pivots)
                end = middle
        self.by_insertion(start, end)

    def by_insertion(self, start: int, end: int) -> None:
        for i in range(start + 1, end):
            self.sink(i, start)

    def sink(self, i: int, lowest: int) -> None:
        """Move an item down to where it belongs, but no further than to `lowest`."""
        while i > lowest and self.keys[i] < self.keys[i - 1]:
            self.swap(i, i - 1)
            i -= 1

    def by_heap(self, start: int, end: int) -> None:
        size = end - start
        for root in range((size - 1) // 2, -1, -1):
            self.sift(start, root, size)
        for last in range(size - 1, -1, -1):
            self.swap(start, start + last)
            self.sift(start, 0, last)

    def sift(self, first: int, root: int, size: int) -> None:
        """Sift an item down in the heap that begins at `first`."""
        keys = self.keys
        while (child := 2 * root + 1) < size:
            if child + 1 < size and keys[first + child] < keys[first + child + 1]:
                child += 1
            if not keys[first + root] < keys[first + child]:
                return
            self.swap(first + root, first + child)
            root = child

    def pivot(self, start: int, end: int) -> tuple[int, bool | None]:
        """Return a pivot index, and whether the samples ascend (True), descend (False) or neither (None)."""
        quarter = (end - start) // 4
        samples = [start + quarter, start + 2 * quarter, start + 3 * quarter]
        turns: list[int] = []
        if end - start >= _LONG:
            samples = [self.median([i - 1, i, i + 1], turns) for i in samples]
        chosen = self.median(samples, turns)
        return chosen, {0: True, 12: False}.get(len(turns))

    def median(self, places: list[int], turns: list[int]) -> int:
        """Return the index of the median of three items, recording each swap in `turns`."""
        for i in (0, 1, 0):
            if self.keys[places[i + 1]] < self.keys[places[i]]:
                turns.append(i)
                places[i], places[i + 1] = places[i + 1], places[i]
        return places[1]

    def reverse(self, start: int, end: int) -> None:
        self.keys[start:end] = self.keys[start:end][::-1]
        self.places[start:end] = self.places[start:end][::-1]

    def scatter(self, start: int, end: int) -> None:
        """Swap three middle items with others chosen by a deterministic pseudorandom sequence."""
        size = end - start
        state, mask = size, (1 << size.bit_length()) - 1
        middle = start + size // 4 * 2
        for i in range(middle - 1, middle + 2):
            state ^= state << 13 & _WORD
            state ^= state >> 7
            state ^= state << 17 & _WORD
            other = state & mask
            self.swap(i, start + (other - size if other >= size else other))

    def was_nearly_sorted(self, start: int, end: int) -> bool:
        """Move a few misplaced items into position; return whether the range is then sorted."""
        keys = self.keys
        i = start + 1
        for _ in range(_SHIFTS):
            while i < end and keys[i] >= keys[i - 1]:
                i += 1
            if i == end:
                return True
            if end - start < _LONG:
                return False
            self.swap(i, i - 1)
            if i - start >= 2:
                self.sink(i - 1, 0)
            if end - i >= 2:
                self.rise(i + 1, end)
        return False

    def rise(self, i: int, end: int) -> None:
        """Move the item before `i` up to where it belongs."""
        while i < end and self.keys[i] < self.keys[i - 1]:
            self.swap(i, i - 1)
            i += 1

    def split_off_equals(self, start: int, end: int, pivot: int) -> int:
        """Move items equal to the pivot, which is the minimum, to the front; return where the rest begins."""
        self.swap(start, pivot)
        keys, i, j = self.keys, start + 1, end - 1
        while True:
            while i <= j and keys[start] >= keys[i]:
                i += 1
            while i <= j and keys[start] < keys[j]:
                j -= 1
            if i > j:
                return i
            self.swap(i, j)
            i, j = i + 1, j - 1

    def partition(self, start: int, end: int, pivot: int) -> tuple[int, bool]:
        """Partition around the pivot; return its new index and whether the range was already partitioned."""
        self.swap(start, pivot)
        keys, i, j = self.keys, start + 1, end - 1
        untouched = True
        while True:
            while i <= j and keys[i] < keys[start]:
                i += 1
            while i <= j and keys[j] >= keys[start]:
                j -= 1
            if i > j:
                self.swap(j, start)
                return j, untouched
            self.swap(i, j)
            i, j, untouched = i + 1, j - 1, False
