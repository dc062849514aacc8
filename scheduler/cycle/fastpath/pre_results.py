"""Caches the PreFilter or PreScore results of a pod template, and checks that they still apply."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Any, NamedTuple

from scheduler.cache.shapes import PinnedShape
from scheduler.framework.interface import NodeNames
from scheduler.framework.plugin_metrics import code_of
from scheduler.framework.plugin_metrics import skips as has_skipped
from scheduler.framework.status import Code

if TYPE_CHECKING:
    from collections.abc import Callable, Collection

    from scheduler.cache.nodes import NodeView
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.plugin_metrics import PluginRecorder
    from scheduler.framework.resultcache.constant_results import Step
    from scheduler.metrics.instruments import CounterSeries, HistogramSeries


class _Check(NamedTuple):
    """One step: call a plugin through `run`, or, if that is None, copy the constant `data` into `Cycle.data`.

    `is_same` checks that the plugin called `name` returned the expected result.
    """

    run: Callable[..., Any] | None
    data: dict[str, Any]
    name: str
    is_same: Callable[[object, Cycle], bool]


class PreResults:
    """The expected results of all plugins at one extension point. Plugins without a constant result run every time.

    `steps` gives the order. Plugins in `skipped` must return Skip, those in `naming` must return the pod's pinned node,
    and the others must succeed.
    """

    __slots__ = ("_checks", "_constant", "_durations", "_point", "_recorder", "_series", "_skipped", "_steps")

    def __init__(
        self,
        point: str,
        steps: list[Step[Any]],
        asking: Callable[[Any], Callable[..., Any]],
        skipped: frozenset[str],
        naming: Collection[str] = (),
    ) -> None:
        def is_same(name: str) -> Callable[[object, Cycle], bool]:
            return _skips if name in skipped else _names_pinned_node if name in naming else _succeeds

        self._point = point
        self._steps = steps
        self._skipped = skipped
        self._checks = [
            _Check(None, step.left, "", _succeeds)
            if step.plugin is None
            else _Check(asking(step.plugin), {}, step.plugin.name, is_same(step.plugin.name))
            for step in steps
            if step.plugin is not None or step.left
        ]
        self._durations: list[tuple[str, Code, float]] = []
        self._recorder: PluginRecorder | None = None
        self._series: list[CounterSeries] = []
        self._constant: list[HistogramSeries] | None = None

    def matches(self, cycle: Cycle, *args: NodeView) -> bool:
        """Return whether this pod gets the expected results. If so, `Cycle.data` holds the plugins' state."""
        if self._durations:
            self._durations = []
        for run, data, name, is_same in self._checks:
            if run is None:
                cycle.data.update(data)
                continue
            start = time.perf_counter() if cycle.sampled else 0.0
            result = run(cycle, *args)
            if not is_same(result, cycle):
                return False
            if cycle.sampled:
                self._durations.append((name, code_of(result), time.perf_counter() - start))
        return True

    def count(self, recorder: PluginRecorder, *, sampled: bool) -> None:
        """Record each plugin's evaluation, and its duration if `sampled`. Constant results count as 0 s."""
        if recorder is not self._recorder:
            self._bind_series(recorder)
        for series in self._series:
            series.value += 1
        if sampled:
            for durations in self._constant_series(recorder):
                durations.observe(0.0)
            for plugin, code, seconds in self._durations:
                recorder.plugin(self._point, plugin, code, seconds)

    def _bind_series(self, recorder: PluginRecorder) -> None:
        names = [
            name
            for step in self._steps
            for name in (step.counted if step.plugin is None else (step.plugin.name,))
            if name not in self._skipped
        ]
        self._recorder = recorder
        self._series = [recorder.series(self._point, name) for name in names]
        self._constant = None

    def _constant_series(self, recorder: PluginRecorder) -> list[HistogramSeries]:
        """Return the duration series of the plugins with constant results, creating them on first use."""
        if self._constant is None:
            self._constant = [
                recorder.durations(self._point, name, code)
                for step in self._steps
                for code, names in ((Code.SKIP, step.skipped), (Code.SUCCESS, step.counted))
                for name in names
            ]
        return self._constant


def _succeeds(result: object, cycle: Cycle) -> bool:
    del cycle
    return result is None


def _skips(result: object, cycle: Cycle) -> bool:
    del cycle
    return has_skipped(result)


def _names_pinned_node(result: object, cycle: Cycle) -> bool:
    shape = cycle.shape
    return isinstance(result, NodeNames) and isinstance(shape, PinnedShape) and result.names == {shape.node_name}
