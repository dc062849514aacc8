"""Batches one step of work across several pods."""

from __future__ import annotations

import asyncio
from collections import deque
from typing import TYPE_CHECKING, Generic, TypeVar

if TYPE_CHECKING:
    from collections.abc import Callable

T = TypeVar("T")


class DeferredBatch(Generic[T]):
    """Collects items during one event loop iteration, and calls `work` on each in the next.

    In a burst, running one step for all pods keeps its code and data in the CPU caches. Taking each pod through all
    steps in turn costs about a tenth more CPU time.
    """

    __slots__ = ("_items", "_work")

    def __init__(self, work: Callable[[T], None]) -> None:
        self._work = work
        self._items: deque[T] = deque()

    def add(self, item: T) -> None:
        """Add an item to the batch."""
        if not self._items:
            asyncio.get_running_loop().call_soon(self._run)
        self._items.append(item)

    def _run(self) -> None:
        """Process all items, including those added meanwhile. If one raises, the rest run in the next iteration."""
        try:
            while self._items:
                self._work(self._items[0])
                self._items.popleft()
        except BaseException:
            self._items.popleft()
            if self._items:
                asyncio.get_running_loop().call_soon(self._run)
            raise
