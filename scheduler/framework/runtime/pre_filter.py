"""Runs the PreFilter plugins (pkg/scheduler/framework/runtime/framework.go, RunPreFilterPlugins)."""

from __future__ import annotations

from functools import lru_cache
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.framework.interface import NodeNames
from scheduler.framework.plugin_metrics import PRE_FILTER, call_plugin, skips
from scheduler.framework.resultcache.constant_results import ResultCollector, Step, cached_steps
from scheduler.framework.status import Code, PluginError, Status, unresolvable

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.framework.cycle import Cycle
    from scheduler.framework.interface import PreFilterPlugin
    from scheduler.framework.resultcache.shape_cache import ShapeCache

UNSUPPORTED_FIELD: Final = "UnsupportedField"
"""Takes the place of a plugin's name in the rejection of a pod with an unsupported field."""


class PreFilterOutcome(msgspec.Struct, frozen=True):
    """The combined result of the PreFilter plugins.

    `status` is the rejection, or None. `names` are the nodes to filter (None for all), as limited by the plugins in
    `restricted_by`. Filters in `skipped` do not run.
    """

    status: Status | None
    names: frozenset[str] | None
    restricted_by: frozenset[str]
    skipped: frozenset[str]


def run_pre_filters(
    plugins: Sequence[PreFilterPlugin], cycle: Cycle, cache: ShapeCache | None = None
) -> PreFilterOutcome:
    """Run the plugins in order, using cached results where possible. Raises PluginError if one fails.

    A pod with an unsupported field is rejected first, whatever the profile's plugins.
    """
    if message := cycle.shape.body.unsupported:
        return PreFilterOutcome(unresolvable(message).by(UNSUPPORTED_FIELD), None, _NO_PLUGINS, _NO_PLUGINS)
    known: list[Step[PreFilterPlugin]] | None = cached_steps(cache, cycle, PRE_FILTER)
    results = _Results(cycle)
    if known is None:
        return _run_all(plugins, results, cache)
    for step in known:
        plugin = step.plugin
        if plugin is None:
            results.skipped += step.replay(cycle, PRE_FILTER)
        elif not results.take(plugin.name, plugin.pre_filter(cycle)):
            break
    return results.outcome()


def _run_all(plugins: Sequence[PreFilterPlugin], results: _Results, cache: ShapeCache | None) -> PreFilterOutcome:
    """Run all plugins and, unless one ends the run, cache the constant results."""
    cycle = results.cycle
    timed = cycle.recorder is not None and cycle.sampled
    collector: ResultCollector[PreFilterPlugin] = ResultCollector(cache, cycle, PRE_FILTER)
    for plugin in plugins:
        result = (
            call_plugin(cycle, PRE_FILTER, plugin.name, plugin.pre_filter, cycle) if timed else plugin.pre_filter(cycle)
        )
        if not results.take(plugin.name, result):
            return results.outcome()
        skipped = skips(result)
        is_constant = plugin.pre_filter_is_constant if result is None or skipped else None
        collector.add(plugin, plugin.name, skipped=skipped, settled=is_constant)
    collector.store()
    return results.outcome()


class _Results:
    """Accumulates PreFilter results."""

    __slots__ = ("_names", "_rejection", "_restricted_by", "cycle", "skipped")

    def __init__(self, cycle: Cycle) -> None:
        self.cycle = cycle
        self.skipped: tuple[str, ...] = ()
        self._names: frozenset[str] | None = None
        self._restricted_by: tuple[str, ...] = ()
        self._rejection: Status | None = None

    def take(self, plugin: str, result: Status | NodeNames | None) -> bool:
        """Add a result and return whether to run the next plugin. Raises PluginError."""
        if skips(result):  # the usual case
            self.skipped += (plugin,)
            return True
        recorder = self.cycle.recorder
        if recorder is not None:
            recorder.evaluated(PRE_FILTER, plugin)
        if result is None:
            return True
        if isinstance(result, NodeNames):
            self._restricted_by += (plugin,)
            names = self._names = result.names if self._names is None else self._names & result.names
            if not names:
                self._rejection = unresolvable(_nothing_left(self._restricted_by))
            return bool(names)
        if result.code is Code.UNSCHEDULABLE_AND_UNRESOLVABLE:
            self._rejection, self._names, self._restricted_by = result.by(plugin), None, ()
            return False
        if result.code is not Code.UNSCHEDULABLE:
            raise PluginError(f'running PreFilter plugin "{plugin}": {result.message}')
        # Preemption may help, and it needs the state that the remaining plugins prepare.
        self._rejection = result.by(plugin)
        return True

    def outcome(self) -> PreFilterOutcome:
        """Return the combined result."""
        if self._rejection is None and self._names is None:
            return _success(self.skipped)
        return PreFilterOutcome(self._rejection, self._names, frozenset(self._restricted_by), frozenset(self.skipped))


@lru_cache(maxsize=256)
def _success(skipped: tuple[str, ...]) -> PreFilterOutcome:
    """Return a shared successful outcome, so that decision records do not each hold a copy."""
    return PreFilterOutcome(None, None, _NO_PLUGINS, frozenset(skipped))


_NO_PLUGINS: frozenset[str] = frozenset()

EMPTY_OUTCOME = PreFilterOutcome(None, None, _NO_PLUGINS, _NO_PLUGINS)
"""The outcome without any plugin."""


def _nothing_left(plugins: tuple[str, ...]) -> str:
    if len(plugins) == 1:
        return f"node(s) didn't satisfy plugin {plugins[0]}"
    return f"node(s) didn't satisfy plugin(s) [{' '.join(sorted(plugins))}] simultaneously"
