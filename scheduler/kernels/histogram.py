"""A fast histogram series; each pod causes about 27 observations."""

from __future__ import annotations

from bisect import bisect_left
from typing import TYPE_CHECKING

from scheduler.kernels.compiled import compiled

__all__ = ["HistogramSeries", "PlainHistogramSeries"]


class PlainHistogramSeries:
    """One histogram over buckets with these upper bounds, ascending; the last bucket is +Inf."""

    __slots__ = ("_counts", "bounds", "sum")

    def __init__(self, bounds: tuple[float, ...]) -> None:
        self.bounds = bounds
        self._counts = [0] * (len(bounds) + 1)
        self.sum = 0.0

    def observe(self, value: float, times: int = 1, /) -> None:
        """Count `value`, `times` times, in the first bucket whose upper bound is at least `value`."""
        self._counts[bisect_left(self.bounds, value)] += times
        self.sum += value * times

    @property
    def counts(self) -> list[int]:
        """Observations by bucket, not cumulative."""
        return list(self._counts)

    @property
    def count(self) -> int:
        """Number of observations."""
        return sum(self._counts)


if TYPE_CHECKING or compiled is None:
    HistogramSeries = PlainHistogramSeries
else:
    HistogramSeries = compiled.HistogramSeries
