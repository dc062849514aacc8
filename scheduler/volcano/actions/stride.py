"""Decides how many bundles gang eviction takes between two attempts to place a group."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from collections.abc import Iterator

PATIENCE: Final = 1000
"""The node searches that attempts may waste before bundles are no longer taken one by one."""


class Stride:
    """Finds the shortest prefix of `count` bundles that makes room, as slices to take next. The first is empty.

    Volcano tries the whole group again after each bundle, which costs members times victims. Once that has become
    expensive, the step doubles until an attempt succeeds, and is then bisected. The prefix is the same if further
    evictions never hurt the group. Each slice needs a call of `advance` or `is_final`.
    """

    def __init__(self, count: int) -> None:
        self._count = count
        self._start = self._stop = self._wasted = 0
        self._enough: int | None = None

    def __iter__(self) -> Iterator[slice]:
        yield slice(0, 0)
        while self._start < self._count:
            yield slice(self._start, self._stop)

    def is_final(self) -> bool:
        """After a success, return whether no shorter prefix is left to try. If one is, undo the slice."""
        if self._stop - self._start <= 1:
            return True
        self._enough, self._stop = self._stop, (self._start + self._stop) // 2
        return False

    def advance(self, trials: int) -> None:
        """Keep a slice that was not enough. `trials` is what the attempt cost; the first is only a check of bounds."""
        self._wasted += max(trials - 1, 0)
        step, self._start = self._stop - self._start, self._stop
        if self._enough is not None and self._enough > self._start:
            step = (self._enough - self._start) // 2
        else:
            step = 2 * step if self._wasted > PATIENCE else 1
        self._stop = min(self._start + max(step, 1), self._count)
