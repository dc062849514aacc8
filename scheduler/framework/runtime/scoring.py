"""Scoring the feasible nodes: PreScore, Score, NormalizeScore, weights (RunScorePlugins)."""

from __future__ import annotations

from functools import lru_cache
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np
import numpy.typing as npt

from scheduler.cache.nodes import NodeView
from scheduler.framework.arithmetic import bounds
from scheduler.framework.plugin_metrics import NORMALIZE, PRE_SCORE, SCORE, call_plugin, skips
from scheduler.framework.resultcache.constant_results import ResultCollector, Step, cached_steps
from scheduler.framework.results import PluginScores as PluginScores
from scheduler.framework.runtime.empty_nodes import EmptyNodeView
from scheduler.framework.status import PluginError

if TYPE_CHECKING:
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.interface import PreScorePlugin, ScorePlugin
    from scheduler.framework.resultcache.footprint import Vector
    from scheduler.framework.resultcache.shape_cache import ShapeCache
    from scheduler.framework.runtime.profile import Profile
    from scheduler.framework.status import Status

Int64s = npt.NDArray[np.int64]
Rows = npt.NDArray[np.intp]

MAX_NODE_SCORE: Final = 100
MIN_NODE_SCORE: Final = 0


def run_pre_scores(profile: Profile, cycle: Cycle, cache: ShapeCache | None = None) -> frozenset[str]:
    """Run PreScore, using cached results, and return the names of the plugins that skip. Raises PluginError."""
    view = view_of(cycle)
    known: list[Step[PreScorePlugin]] | None = cached_steps(cache, cycle, PRE_SCORE)
    if known is None:
        return _run_all(profile, cycle, view, cache)
    skipped: tuple[str, ...] = ()
    for step in known:
        plugin = step.plugin
        if plugin is None:
            skipped += step.replay(cycle, PRE_SCORE)
        elif not _takes_part(cycle, plugin, plugin.pre_score(cycle, view)):
            skipped += (plugin.name,)
    return _names(skipped)


def _run_all(profile: Profile, cycle: Cycle, view: NodeView, cache: ShapeCache | None) -> frozenset[str]:
    """Run all plugins and cache the constant results."""
    collector: ResultCollector[PreScorePlugin] = ResultCollector(cache, cycle, PRE_SCORE)
    skipped: tuple[str, ...] = ()
    for plugin in profile.pre_score:
        result = call_plugin(cycle, PRE_SCORE, plugin.name, plugin.pre_score, cycle, view)
        takes_part = _takes_part(cycle, plugin, result)
        if not takes_part:
            skipped += (plugin.name,)
        collector.add(plugin, plugin.name, skipped=not takes_part, settled=plugin.pre_score_is_constant)
    collector.store()
    return _names(skipped)


def _takes_part(cycle: Cycle, plugin: PreScorePlugin, result: Status | None) -> bool:
    """Return whether a plugin did not skip. Raises PluginError if it failed."""
    if skips(result):
        return False
    if cycle.recorder is not None:
        cycle.recorder.evaluated(PRE_SCORE, plugin.name)
    if result is not None:
        raise PluginError(f'running PreScore plugin "{plugin.name}": {result.message}')
    return True


@lru_cache(maxsize=256)
def _names(skipped: tuple[str, ...]) -> frozenset[str]:
    """Intern a set of names, so that decision records do not each hold a copy."""
    return frozenset(skipped)


class Plan:
    """The score plugins that were not skipped, grouped by how they are cached.

    - `active`: all of them as (plugin, weight), in order.
    - `final`: those that need no normalizing. Their sum is cached by row.
    - `by_row`: those whose normalized scores depend only on cached raw scores.
    - `others`: those evaluated in every cycle.
    """

    __slots__ = ("active", "by_row", "final", "others")

    def __init__(self, profile: Profile, cycle: Cycle, skipped: frozenset[str]) -> None:
        self.active = [pair for pair in profile.score if pair[0].name not in skipped]
        self.final = [pair for pair in self.active if _is_final(pair[0])]
        self.by_row = [pair for pair in self.active if _is_normalized_by_row(pair[0], cycle)]
        known = {plugin.name for plugin, _ in (*self.final, *self.by_row)}
        self.others = [pair for pair in self.active if pair[0].name not in known]


class _Normalized(NamedTuple):
    """The weighted sum of the `by_row` plugins, valid for these `feasible` nodes (None: any) and `versions`."""

    feasible: Rows | None
    versions: list[int]
    total: Int64s | int

    def vectors(self) -> list[Vector]:
        """Return the vectors, for `Footprint`."""
        return [part for part in (self.feasible, self.total) if isinstance(part, np.ndarray)]


def plan_of(profile: Profile, cycle: Cycle, skipped: frozenset[str]) -> Plan:
    """Return the plan for pods that these plugins skip at PreScore."""
    key = (Plan, skipped)
    plan: Plan | None = profile.caches.memo.get(key)
    if plan is None:
        plan = profile.caches.memo[key] = Plan(profile, cycle, skipped)
    return plan


def total_scores(profile: Profile, cycle: Cycle, skipped: frozenset[str]) -> Int64s:
    """The total of each feasible node, int64 in the order of `cycle.feasible`. Raises PluginError if a plugin fails."""
    view = view_of(cycle)
    cache = profile.caches.of(cycle.shape)
    plan = plan_of(profile, cycle, skipped)
    if cycle.recorder is not None:
        count = len(view)
        for plugin, _ in plan.active:
            cycle.recorder.evaluated(SCORE, plugin.name, count)
    if cycle.bare:
        return add_scores(plan.active, profile, cycle, view, np.zeros(len(view), np.int64))
    if cycle.sampled:
        # Refresh each plugin separately to time it. The sum then finds the caches current.
        for plugin, _ in plan.final:
            call_plugin(cycle, SCORE, plugin.name, cache.raw_scores, plugin, cycle)
    static = cache.static_total(plan.final, cycle)
    normalized = None
    if not cycle.sampled:
        versions = [cache.scores_version(plugin, cycle) for plugin, _ in plan.by_row]
        normalized = normalized_total(plan, profile, cycle, view, versions)
    total = cached_total(static, normalized, view)
    pairs = [pair for pair in plan.active if pair not in plan.final] if cycle.sampled else plan.others
    return add_scores(pairs, profile, cycle, view, total)


def cached_total(static: Int64s | None, normalized: Int64s | int | None, view: NodeView) -> Int64s:
    """Return the sum of the cached scores for the view, as a new array."""
    if static is None:
        return np.zeros(len(view), np.int64) if normalized is None else np.zeros(len(view), np.int64) + normalized
    if normalized is not None:
        return static[view.rows] + normalized
    return static[view.rows].copy() if isinstance(view.rows, slice) else static[view.rows]


def add_scores(
    pairs: list[tuple[ScorePlugin, int]], profile: Profile, cycle: Cycle, view: NodeView, total: Int64s
) -> Int64s:
    """Evaluate these plugins and add their weighted scores to `total`."""
    for plugin, weight in pairs:
        raw = call_plugin(cycle, SCORE, plugin.name, _raw, profile, plugin, cycle, view)
        weighted = _weighted(plugin, weight, raw, cycle)
        total += weighted
        if cycle.trace is not None and (plugin.per_cycle or cycle.bare):
            cycle.trace.scores.append((plugin, weight, raw, weighted))
    return total


def normalized_total(
    plan: Plan, profile: Profile, cycle: Cycle, view: NodeView, versions: list[int]
) -> Int64s | int | None:
    """Return the weighted sum of the `by_row` plugins: a read-only array for `view`, or an int if uniform.

    Returns None without such plugins. `versions` identify their raw scores, which must be current.
    """
    if not plan.by_row:
        return None
    cache = profile.caches.of(cycle.shape)
    known: _Normalized | None = cache.memo.get(plan)
    if (
        known is None
        or known.versions != versions
        or (known.feasible is not None and known.feasible is not cycle.feasible)
    ):
        known = _uniform(plan, cycle, cache, versions)
        if known is None:
            total = np.zeros(len(view), np.int64)
            for plugin, weight in plan.by_row:
                total += _weighted(plugin, weight, _raw(profile, plugin, cycle, view), cycle)
            total.flags.writeable = False
            known = _Normalized(cycle.feasible, versions, total)
        cache.memo[plan] = known
    return known.total


def _uniform(plan: Plan, cycle: Cycle, cache: ShapeCache, versions: list[int]) -> _Normalized | None:
    """Return the sum if every plugin scores all nodes equally, which is common."""
    total = 0
    for plugin, weight in plan.by_row:
        rows = cache.score_cache(plugin.name)
        value = None if rows is None or not plugin.by_highest else rows.uniform()
        if value is None:
            return None
        total += int(_weighted(plugin, weight, np.array([value], np.int64), cycle)[0])
    return _Normalized(None, versions, total)


def detailed_scores(profile: Profile, cycle: Cycle, skipped: frozenset[str]) -> list[PluginScores]:
    """Return each plugin's contribution to `total_scores`."""
    view = view_of(cycle)
    scores = []
    for plugin, weight in profile.score:
        if plugin.name not in skipped:
            raw = _raw(profile, plugin, cycle, view)
            scores.append(PluginScores(plugin.name, raw.copy(), _weighted(plugin, weight, raw, cycle), weight))
    return scores


def _is_final(plugin: ScorePlugin) -> bool:
    """Return whether raw scores are summed directly, so that the sum can be cached."""
    return plugin.bounded and not plugin.normalizes and not plugin.per_cycle


def _is_normalized_by_row(plugin: ScorePlugin, cycle: Cycle) -> bool:
    return plugin.normalizes and not plugin.per_cycle and plugin.normalizer(cycle) is not None


def view_of(cycle: Cycle) -> NodeView:
    """Return a view of the feasible nodes. If all are feasible, it is a slice and avoids copies."""
    feasible = cycle.feasible
    assert feasible is not None
    if cycle.bare:
        return EmptyNodeView(cycle.state.nodes, feasible)
    if len(feasible) == cycle.nodes.size:
        return cycle.nodes
    return NodeView(cycle.state.nodes, feasible)


def _raw(profile: Profile, plugin: ScorePlugin, cycle: Cycle, view: NodeView) -> Int64s:
    if plugin.per_cycle or cycle.bare:
        return plugin.score(cycle, view)
    return profile.caches.of(cycle.shape).raw_scores(plugin, cycle)[view.rows]


def _weighted(plugin: ScorePlugin, weight: int, raw: Int64s, cycle: Cycle) -> Int64s:
    scores = call_plugin(cycle, NORMALIZE, plugin.name, plugin.normalize, cycle, raw) if plugin.normalizes else raw
    lowest, highest = (MIN_NODE_SCORE, MAX_NODE_SCORE) if plugin.bounded or not len(scores) else bounds(scores)
    if lowest < MIN_NODE_SCORE or highest > MAX_NODE_SCORE:
        wrong = scores[(scores < MIN_NODE_SCORE) | (scores > MAX_NODE_SCORE)][0]
        raise PluginError(
            f'applying score defaultWeights on Score plugins: plugin "{plugin.name}" returns an invalid score {wrong}, '
            f"it should in the range of [{MIN_NODE_SCORE}, {MAX_NODE_SCORE}] after normalizing"
        )
    return scores * weight
