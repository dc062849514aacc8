"""Counts and times plugin calls for cycles that have a recorder.

Individual plugins are timed in a tenth of the cycles, as in kube-scheduler (pluginMetricsSamplePercent in
pkg/scheduler/schedule_one.go).
"""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Any, Final, ParamSpec, Protocol, TypeVar

from scheduler.framework.results import PostFilterResult
from scheduler.framework.status import SKIP, Code, Status

if TYPE_CHECKING:
    from collections.abc import Callable, Coroutine, Sequence

    from scheduler.framework.trace import Named
    from scheduler.metrics.instruments import CounterSeries, HistogramSeries
    from scheduler.metrics.scheduler_metrics import SchedulerMetrics

P = ParamSpec("P")
T = TypeVar("T")

SAMPLED: Final = 0.1
"""The share of cycles in which each plugin is timed."""

PRE_FILTER: Final = "PreFilter"
FILTER: Final = "Filter"
POST_FILTER: Final = "PostFilter"
PRE_SCORE: Final = "PreScore"
SCORE: Final = "Score"
NORMALIZE: Final = "ScoreExtensionNormalize"
RESERVE: Final = "Reserve"
UNRESERVE: Final = "Unreserve"
PERMIT: Final = "Permit"
PRE_BIND_PRE_FLIGHT: Final = "PreBindPreFlight"
PRE_BIND: Final = "PreBind"
BIND: Final = "Bind"
POST_BIND: Final = "PostBind"


class _Measured(Protocol):
    """The part of a Cycle that timing needs."""

    recorder: PluginRecorder | None
    sampled: bool


class _CountedPlugins(Protocol):
    """The plugins of a Profile whose evaluations are counted."""

    @property
    def pre_filter(self) -> Sequence[Named]: ...
    @property
    def filter(self) -> Sequence[Named]: ...
    @property
    def pre_score(self) -> Sequence[Named]: ...
    @property
    def score(self) -> Sequence[tuple[Named, int]]: ...


class _Points(dict[tuple[str, Code], "HistogramSeries"]):
    """A profile's duration series by extension point and status code."""

    __slots__ = ("_make",)

    def __init__(self, make: Callable[[str, Code], HistogramSeries]) -> None:
        super().__init__()
        self._make = make

    def __missing__(self, key: tuple[str, Code]) -> HistogramSeries:
        series = self[key] = self._make(*key)
        return series


class PluginRecorder:
    """Caches the metric series of one profile.

    `points[point, code].observe(seconds)` records the duration of a whole extension point.
    """

    __slots__ = ("_counters", "_metrics", "_plugins", "_profile", "cycle_cpu", "points")

    def __init__(self, metrics: SchedulerMetrics, profile_name: str) -> None:
        self._metrics = metrics
        self._profile = profile_name
        self._counters: dict[tuple[str, str], CounterSeries] = {}
        family = metrics.framework_extension_point_duration
        self.points = _Points(lambda point, code: family.labels(point, str(code), profile_name))
        self._plugins: dict[tuple[str, str, Code], HistogramSeries] = {}
        self.cycle_cpu = metrics.cycle_cpu.labels(profile_name)

    def expect(self, profile: _CountedPlugins) -> None:
        """Export the profile's evaluation counters at zero, as kube-scheduler does."""
        for point, plugins in (
            (PRE_FILTER, profile.pre_filter),
            (FILTER, profile.filter),
            (PRE_SCORE, profile.pre_score),
            (SCORE, [plugin for plugin, _ in profile.score]),
        ):
            for plugin in plugins:
                self.evaluated(point, plugin.name, 0)

    def evaluated(self, point: str, plugin: str, times: int = 1) -> None:
        """Count plugin evaluations. Filter and Score count one per node."""
        self.series(point, plugin).value += times

    def failed(self, point: str, plugin: str) -> None:
        """Count an exception that a plugin raised."""
        self._metrics.plugin_errors.labels(plugin, point).inc()

    def series(self, point: str, plugin: str) -> CounterSeries:
        """Return a plugin's evaluation counter."""
        key = (point, plugin)
        series = self._counters.get(key)
        if series is None:
            series = self._counters[key] = self._metrics.plugin_evaluation.labels(plugin, point, self._profile)
        return series

    def plugin(self, point: str, plugin: str, code: Code, seconds: float) -> None:
        """Record a plugin's duration: for Score over all nodes, for Filter over those with this status."""
        self.durations(point, plugin, code).observe(seconds)

    def durations(self, point: str, plugin: str, code: Code) -> HistogramSeries:
        """Return a plugin's duration histogram for a status code."""
        key = (point, plugin, code)
        series = self._plugins.get(key)
        if series is None:
            series = self._plugins[key] = self._metrics.plugin_execution_duration.labels(plugin, point, str(code))
        return series


def call_plugin(
    cycle: _Measured, point: str, plugin: str, call: Callable[P, T], *args: P.args, **kwargs: P.kwargs
) -> T:
    """Call a plugin, and time it if the cycle is sampled."""
    recorder = cycle.recorder
    if recorder is None or not cycle.sampled:
        return call(*args, **kwargs)
    start = time.perf_counter()
    code = Code.ERROR
    try:
        result = call(*args, **kwargs)
        code = code_of(result)
    finally:
        recorder.plugin(point, plugin, code, time.perf_counter() - start)
    return result


def call_plugin_async(
    cycle: _Measured,
    point: str,
    plugin: str,
    call: Callable[P, Coroutine[Any, Any, T]],
    *args: P.args,
    **kwargs: P.kwargs,
) -> Coroutine[Any, Any, T]:
    """Like `call_plugin`, for a coroutine."""
    recorder = cycle.recorder
    if recorder is None or not cycle.sampled:
        return call(*args, **kwargs)
    return _timed(recorder, point, plugin, call, *args, **kwargs)


async def _timed(
    recorder: PluginRecorder,
    point: str,
    plugin: str,
    call: Callable[P, Coroutine[Any, Any, T]],
    *args: P.args,
    **kwargs: P.kwargs,
) -> T:
    start = time.perf_counter()
    code = Code.ERROR
    try:
        result = await call(*args, **kwargs)
        code = code_of(result)
    finally:
        recorder.plugin(point, plugin, code, time.perf_counter() - start)
    return result


def skips(answer: object) -> bool:
    """Return whether a plugin's result is Skip."""
    return answer is SKIP or (answer is not None and code_of(answer) is Code.SKIP)


def code_of(answer: object) -> Code:
    """Return the status code of any plugin result. Results without a status, such as vectors, are Success."""
    if isinstance(answer, tuple) and answer:
        answer = answer[0]
    if isinstance(answer, PostFilterResult):
        answer = answer.status
    return answer.code if isinstance(answer, Status) else Code.SUCCESS
