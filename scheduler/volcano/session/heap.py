"""A priority queue for orders that change while items are queued."""

from __future__ import annotations

from typing import TYPE_CHECKING, Generic, TypeVar

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator

T = TypeVar("T")


class Heap(Generic[T]):
    """A binary heap that makes the same comparisons as Go's container/heap.

    Evictions change the shares of queued jobs and queues. The order then depends on how the heap sifts, and `heapq`
    sifts differently.
    """

    def __init__(self, before: Callable[[T, T], bool], items: Iterable[T]) -> None:
        self._before = before
        self._items: list[T] = []
        for item in items:
            self.push(item)

    def push(self, item: T) -> None:
        """Add an item."""
        items, index = self._items, len(self._items)
        items.append(item)
        while index and self._before(item, items[parent := (index - 1) // 2]):
            items[index], items[parent] = items[parent], item
            index = parent

    def popleft(self) -> T:
        """Remove and return the first item. Raises IndexError."""
        items = self._items
        first, items[0] = items[0], items[-1]
        items.pop()
        self._sift_down()
        return first

    def drain(self) -> Iterator[T]:
        """Remove and yield the first item until none is left. Items may be pushed meanwhile."""
        while self._items:
            yield self.popleft()

    def copy(self) -> Heap[T]:
        """Return an independent heap with the same layout."""
        heap: Heap[T] = Heap(self._before, ())
        heap._items = self._items.copy()
        return heap

    def __len__(self) -> int:
        return len(self._items)

    def __iter__(self) -> Iterator[T]:
        """Yield the items in no particular order."""
        return iter(self._items)

    def _sift_down(self) -> None:
        items, index = self._items, 0
        while (child := 2 * index + 1) < len(items):
            if child + 1 < len(items) and self._before(items[child + 1], items[child]):
                child += 1
            if not self._before(items[child], items[index]):
                return
            items[index], items[child] = items[child], items[index]
            index = child
