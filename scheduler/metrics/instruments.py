"""Counters, histograms and gauges for hot paths, converted to prometheus_client families at scrape time.

An observation costs a bisection and two additions (0.05 us; prometheus_client takes 0.6 us and a lock). There is no
locking, so use them only on the event loop's thread.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from itertools import accumulate
from typing import TYPE_CHECKING, ClassVar, Generic, Literal, NamedTuple, TypeVar

from prometheus_client.metrics_core import Metric

from scheduler.kernels.histogram import HistogramSeries as HistogramSeries  # re-exported
from scheduler.metrics.exposition import go_float

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Mapping

    from prometheus_client import CollectorRegistry

Level = Literal["ALPHA", "BETA", "STABLE"]


class Spec(NamedTuple):
    """What a metric is called and means. `level` is shown before the help text."""

    name: str
    level: Level
    help: str
    labels: tuple[str, ...] = ()
    buckets: tuple[float, ...] = ()


def exponential_buckets(start: float, factor: float, count: int) -> tuple[float, ...]:
    """Upper bounds start, start*factor, …, each from the one before (client_golang's ExponentialBuckets)."""
    bounds = [start]
    while len(bounds) < count:
        bounds.append(bounds[-1] * factor)
    return tuple(bounds)


class CounterSeries:
    """One counter; hot code may add to `value` itself."""

    __slots__ = ("value",)

    def __init__(self) -> None:
        self.value = 0.0

    def inc(self, by: float = 1.0) -> None:
        """Add `by`, which must not be negative."""
        self.value += by


class GaugeSeries:
    """One gauge that is set where its value changes."""

    __slots__ = ("value",)

    def __init__(self) -> None:
        self.value = 0.0

    def set(self, value: float) -> None:
        """Replace the value."""
        self.value = value


Series = TypeVar("Series", CounterSeries, GaugeSeries, HistogramSeries)


class Family(ABC, Generic[Series]):
    """All series of one metric, made on first use; one without labels has its only series from the start."""

    kind: ClassVar[str]

    def __init__(self, spec: Spec, registry: CollectorRegistry) -> None:
        self.spec = spec
        self._series: dict[tuple[str, ...], Series] = {}
        if not spec.labels:
            self._series[()] = self._new()
        registry.register(self)

    def labels(self, *values: str) -> Series:
        """The series of these label values, in the order of `spec.labels`; keep it where it is used often.

        Raises ValueError if the number of values is not that of the labels.
        """
        series = self._series.get(values)
        if series is None:
            self._check(values)
            series = self._series[values] = self._new()
        return series

    def describe(self) -> list[Metric]:
        """The family without samples, by which a registry finds clashing names."""
        return [self._metric()]

    def collect(self) -> Iterator[Metric]:
        """The family with its samples, ordered by label values."""
        metric = self._metric()
        self._fill(metric)
        yield metric

    def _metric(self) -> Metric:
        text = f"[{self.spec.level}] {self.spec.help}"
        return Metric(self.spec.name.removesuffix("_total"), text, self.kind)

    def _label_set(self, values: tuple[str, ...]) -> dict[str, str]:
        return dict(zip(self.spec.labels, values, strict=True))

    def _check(self, values: tuple[str, ...]) -> None:
        if len(values) != len(self.spec.labels):
            raise ValueError(f"{self.spec.name} has the labels {self.spec.labels}, but was given {values}")

    def _sorted(self) -> Iterator[tuple[dict[str, str], Series]]:
        for values in sorted(self._series):
            yield self._label_set(values), self._series[values]

    @abstractmethod
    def _new(self) -> Series: ...

    @abstractmethod
    def _fill(self, metric: Metric) -> None:
        """Add the samples."""


class Counter(Family[CounterSeries]):
    """A metric that only grows. Its name ends in _total."""

    kind = "counter"

    def _new(self) -> CounterSeries:
        return CounterSeries()

    def _fill(self, metric: Metric) -> None:
        for labels, series in self._sorted():
            metric.add_sample(self.spec.name, labels, float(series.value))


class Gauge(Family[GaugeSeries]):
    """A metric that goes up and down: set by `labels(...).set(...)`, or read at scrape where the truth is."""

    kind = "gauge"

    def __init__(self, spec: Spec, registry: CollectorRegistry) -> None:
        self._sources: list[Callable[[], Mapping[tuple[str, ...], float]]] = []
        super().__init__(spec, registry)

    def read(self, source: Callable[[], Mapping[tuple[str, ...], float]]) -> None:
        """Call `source` at every scrape: it gives the value of each tuple of label values."""
        self._sources.append(source)
        if not self.spec.labels:
            self._series.clear()

    def _fill(self, metric: Metric) -> None:
        values: dict[tuple[str, ...], float] = {key: series.value for key, series in self._series.items()}
        for source in self._sources:
            values.update(source())
        for key in sorted(values):
            self._check(key)
            metric.add_sample(self.spec.name, self._label_set(key), float(values[key]))

    def _new(self) -> GaugeSeries:
        return GaugeSeries()


class Histogram(Family[HistogramSeries]):
    """A distribution over `spec.buckets`."""

    kind = "histogram"

    def __init__(self, spec: Spec, registry: CollectorRegistry) -> None:
        self._bound_texts = [*map(go_float, spec.buckets), "+Inf"]
        super().__init__(spec, registry)

    def _new(self) -> HistogramSeries:
        return HistogramSeries(self.spec.buckets)

    def _fill(self, metric: Metric) -> None:
        name = self.spec.name
        for labels, series in self._sorted():
            total = 0
            for bound, total in zip(self._bound_texts, accumulate(series.counts), strict=True):
                metric.add_sample(f"{name}_bucket", {**labels, "le": bound}, total)
            metric.add_sample(f"{name}_sum", labels, float(series.sum))
            metric.add_sample(f"{name}_count", labels, total)
