"""The cached plan for pods that are each pinned to one node, such as DaemonSet pods."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

import numpy as np

from scheduler.cache.shapes import PinnedShape
from scheduler.cycle.fastpath.pre_results import PreResults
from scheduler.framework.plugin_metrics import FILTER, PRE_FILTER
from scheduler.framework.runtime.filtering import active_filters, code_of_row
from scheduler.framework.runtime.pre_filter import PreFilterOutcome
from scheduler.framework.status import Code

if TYPE_CHECKING:
    from scheduler.cycle.decision import Decision
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.plugin_metrics import PluginRecorder
    from scheduler.framework.runtime.profile import Profile
    from scheduler.metrics.instruments import CounterSeries


class PinnedPlan:
    """Decides for the pinned pods of one template by evaluating only each pod's own node.

    Like a `FastPlan`, it is learned from one decision. If a pod does not fit or a plugin's result changes, the full
    path decides and produces the message.
    """

    __slots__ = ("_counters", "_excluded_status", "_filters", "_outcome", "_pre_filter", "_recorder")

    def __init__(self, profile: Profile, cycle: Cycle, decision: Decision) -> None:
        outcome = decision.pre_filter
        self._outcome = outcome
        self._excluded_status = decision.rejections.absent
        self._filters = active_filters(profile, outcome.skipped)
        steps = profile.caches.of(cycle.shape).answers[PRE_FILTER]
        self._pre_filter = PreResults(
            PRE_FILTER, steps, lambda plugin: plugin.pre_filter, outcome.skipped, outcome.restricted_by
        )
        self._recorder: PluginRecorder | None = None
        self._counters: list[CounterSeries] = []

    @classmethod
    def of(cls, profile: Profile, shape: PinnedShape) -> PinnedPlan | None:
        """Return the cached plan of the shape's template, or None."""
        plan: PinnedPlan | None = profile.caches.of(shape.template).memo.get(cls)
        return plan

    @classmethod
    def learn(cls, profile: Profile, decision: Decision) -> None:
        """Cache a plan from the decision just made, if other pods of the template can reuse it."""
        cycle = decision.cycle
        shape, outcome = cycle.shape, decision.pre_filter
        if not isinstance(shape, PinnedShape) or outcome.names != frozenset((shape.node_name,)):
            return
        if profile.caches.of(shape).answers.get(PRE_FILTER) is None:
            return
        if any(plugin.can_fail(cycle) for plugin in active_filters(profile, outcome.skipped)):
            return
        profile.caches.of(shape.template).memo[cls] = cls(profile, cycle, decision)

    def lead(self, decision: Decision, shape: PinnedShape) -> bool:
        """Run `pre_filter` and `filter`. On False the full path must decide, and `Cycle.data` may be partly filled."""
        return self.pre_filter(decision) and self.filter(decision, shape)

    def pre_filter(self, decision: Decision) -> bool:
        """Run PreFilter. Return False if a plugin's result differs from the plan."""
        start = time.perf_counter()
        if not self._pre_filter.matches(decision.cycle):
            return False
        decision.timings = [(PRE_FILTER, Code.SUCCESS, time.perf_counter() - start)]
        return True

    def filter(self, decision: Decision, shape: PinnedShape) -> bool:
        """Run Filter on the pinned node and fill in the decision. Return False if the node is missing or rejected."""
        cycle, rejections = decision.cycle, decision.rejections
        row = cycle.state.nodes.rows.get(shape.node_name)
        if row is None:
            return False
        start = time.perf_counter()
        cycle.filters = self._filters
        spent: list[float] = []
        for plugin in self._filters:
            before = time.perf_counter() if cycle.sampled else 0.0
            if code_of_row(plugin, cycle, row):
                return False
            if cycle.sampled:
                spent.append(time.perf_counter() - before)
        outcome = self._outcome
        names = frozenset((shape.node_name,))
        decision.pre_filter = PreFilterOutcome(None, names, outcome.restricted_by, outcome.skipped)
        rejections.evaluated[row] = True
        rejections.absent = self._excluded_status
        rejections.unschedulable_plugins = set(outcome.restricted_by)
        decision.feasible = cycle.feasible = np.array((row,), np.intp)
        decision.leaders = (row,)
        cycle.rejections = rejections
        decision.timings.append((FILTER, Code.SUCCESS, time.perf_counter() - start))
        if cycle.recorder is not None:
            self._count(cycle.recorder, spent)
        return True

    def _count(self, recorder: PluginRecorder, spent: list[float]) -> None:
        if recorder is not self._recorder:
            self._recorder = recorder
            self._counters = [recorder.series(FILTER, plugin.name) for plugin in self._filters]
        self._pre_filter.count(recorder, sampled=bool(spent))
        for series in self._counters:
            series.value += 1
        for plugin, seconds in zip(self._filters, spent, strict=False):
            recorder.plugin(FILTER, plugin.name, Code.SUCCESS, seconds)
