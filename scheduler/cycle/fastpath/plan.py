"""The cached plan for pods of one shape.

The full path calls every plugin at every extension point and validates every cache, although the results rarely differ
between pods of one template. A plan is learned from one decision and recomputes only what may have changed: PreFilter
and PreScore results that are not constant, the rows of changed nodes, and their score sums. If a result contradicts the
plan, the full path decides.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np
import numpy.typing as npt

from scheduler.cycle.fastpath.pre_results import PreResults
from scheduler.cycle.fastpath.shared_plan import SharedPlan
from scheduler.framework.plugin_metrics import FILTER, NORMALIZE, PRE_FILTER, PRE_SCORE, SCORE
from scheduler.framework.runtime.filter_timing import nodes_by_status
from scheduler.framework.runtime.filtering import Selection, active_filters
from scheduler.framework.runtime.scoring import plan_of
from scheduler.framework.status import Code

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.cache.nodes import NodeView
    from scheduler.cycle.decision import TopScores
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.diagnosis import Rejections
    from scheduler.framework.plugin_metrics import PluginRecorder
    from scheduler.framework.resultcache.footprint import Vector
    from scheduler.framework.resultcache.shape_cache import ShapeCache
    from scheduler.framework.runtime.pre_filter import PreFilterOutcome
    from scheduler.framework.runtime.profile import Profile
    from scheduler.metrics.instruments import CounterSeries

Int64s = npt.NDArray[np.int64]


class FastPlan:
    """Filters and scores the pods of one shape for one profile without extenders.

    In cycles that time plugins, a cached result is recorded with a duration of zero.

    - `outcome`: the combined PreFilter result.
    - `filters`: the filters that were not skipped.
    - `skipped`: the plugins that return Skip at PreScore.
    """

    __slots__ = (
        "_cache",
        "_durations",
        "_filter_counters",
        "_pre_filter",
        "_pre_score",
        "_profile",
        "_recorder",
        "_score_counters",
        "_shared",
        "filters",
        "outcome",
        "skipped",
    )

    def __init__(
        self, profile: Profile, cycle: Cycle, cache: ShapeCache, outcome: PreFilterOutcome, skipped: frozenset[str]
    ) -> None:
        self._profile = profile
        self._cache = cache
        self.outcome = outcome
        self.filters = active_filters(profile, outcome.skipped)
        self.skipped = skipped
        self._pre_filter = PreResults(
            PRE_FILTER, cache.answers[PRE_FILTER], lambda plugin: plugin.pre_filter, outcome.skipped
        )
        self._pre_score = PreResults(PRE_SCORE, cache.answers[PRE_SCORE], lambda plugin: plugin.pre_score, skipped)
        self._shared = SharedPlan.of(cycle, cache, self.filters, plan_of(profile, cycle, skipped))
        self._durations: list[tuple[str, str, Code, float]] = []
        self._recorder: PluginRecorder | None = None
        self._filter_counters: list[CounterSeries] = []
        self._score_counters: list[CounterSeries] = []

    @classmethod
    def learn(
        cls, profile: Profile, cycle: Cycle, cache: ShapeCache, outcome: PreFilterOutcome, skipped: frozenset[str]
    ) -> None:
        """Cache a plan from the decision just made, if later pods of the shape can reuse it."""
        if cache.answers.get(PRE_FILTER) is None or cache.answers.get(PRE_SCORE) is None:
            return
        if outcome.status is not None or outcome.names is not None or outcome.restricted_by:
            return
        if any(plugin.feasible_only or plugin.can_fail(cycle) for plugin in active_filters(profile, outcome.skipped)):
            return
        cache.memo[cls] = cls(profile, cycle, cache, outcome, skipped)

    def pre_filter(self, cycle: Cycle) -> bool:
        """Run PreFilter. Return False if a plugin's result differs from the plan."""
        self._durations = []
        return self._pre_filter.matches(cycle)

    def select(self, cycle: Cycle, rejections: Rejections) -> Selection | None:
        """Run Filter on all nodes. Return those that pass, or None if a filter may have failed on some node."""
        rejections.evaluated = rejections.live
        spent: dict[str, float] = {}
        selection = self._shared.select(cycle, self._cache, rejections, spent)
        if any(plugin.can_fail(cycle) for plugin, _ in rejections.verdicts):
            return None
        if cycle.sampled:
            self._time_filters(rejections, selection, spent)
        if len(cycle.state.nominations):
            selection = self._shared.nominated.select(cycle, rejections, selection)
            if not all(status.rejected for status in rejections.overrides.values()):
                return None
        return selection

    def prepare(self, cycle: Cycle, view: NodeView) -> bool:
        """Run PreScore on the feasible nodes. Return False if a plugin's result differs from the plan."""
        return self._pre_score.matches(cycle, view)

    def score(self, cycle: Cycle, selection: Selection, view: NodeView) -> TopScores | Int64s:
        """Run Score and NormalizeScore. Return the feasible nodes' totals, or `TopScores` if the top nodes are cached.

        Raises PluginError if a plugin fails.
        """
        plan = self._shared.plan
        spent: dict[str, float] = {}
        before = self._cache.memo.get(plan)
        scores = self._shared.score(self._profile, cycle, selection, view, spent)
        if cycle.sampled:
            self._time_scores(spent, renormalized=self._cache.memo.get(plan) is not before)
        return scores

    def count(self, recorder: PluginRecorder, selection: Selection, *, sampled: bool) -> None:
        """Record each plugin's evaluation count, and its duration if the cycle is `sampled`."""
        if recorder is not self._recorder:
            self._bind_series(recorder)
        feasible = len(selection.feasible)
        self._pre_filter.count(recorder, sampled=sampled)
        for series, times in zip(self._filter_counters, selection.asked, strict=True):
            series.value += times
        if feasible > 1:  # a single node needs no score
            self._pre_score.count(recorder, sampled=sampled)
            for series in self._score_counters:
                series.value += feasible
        if sampled:
            for point, plugin, code, seconds in self._durations:
                recorder.plugin(point, plugin, code, seconds)

    def vectors(self) -> Iterator[Vector]:
        """Yield the vectors, for `Footprint`."""
        return self._shared.vectors()

    def _bind_series(self, recorder: PluginRecorder) -> None:
        self._recorder = recorder
        self._filter_counters = [recorder.series(FILTER, plugin.name) for plugin in self.filters]
        self._score_counters = [recorder.series(SCORE, plugin.name) for plugin, _ in self._shared.plan.active]

    def _time_filters(self, rejections: Rejections, selection: Selection, spent: dict[str, float]) -> None:
        codes = dict(rejections.verdicts)
        passed = [*selection.asked, len(selection.feasible)][1:]
        for plugin, asked, left in zip(self.filters, selection.asked, passed, strict=True):
            nodes = {Code.SUCCESS: asked}
            if left != asked:
                nodes = nodes_by_status(rejections, plugin, codes[plugin])
            for code, number in nodes.items() if asked else ():
                self._durations.append((FILTER, plugin.name, code, spent.get(plugin.name, 0.0) * number / asked))

    def _time_scores(self, spent: dict[str, float], *, renormalized: bool) -> None:
        plan = self._shared.plan
        for plugin, _ in (*plan.final, *plan.by_row):
            self._durations.append((SCORE, plugin.name, Code.SUCCESS, spent.get(plugin.name, 0.0)))
        if not renormalized:  # otherwise each plugin was timed when it ran
            self._durations += [(NORMALIZE, plugin.name, Code.SUCCESS, 0.0) for plugin, _ in plan.by_row]
