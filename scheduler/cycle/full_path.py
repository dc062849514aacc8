"""The full path: runs every plugin and extender, and handles nominated nodes (pkg/scheduler/schedule_one.go)."""

from __future__ import annotations

import logging
import time
from contextlib import suppress
from typing import TYPE_CHECKING, Self

import numpy as np

from scheduler.cycle.decision import FitError
from scheduler.cycle.extenders import extender_scores, pass_extenders
from scheduler.framework.plugin_metrics import FILTER, PRE_FILTER, PRE_SCORE, SCORE
from scheduler.framework.runtime.filtering import (
    Selection,
    active_filters,
    apply_in_order,
    count_evaluations,
    filter_nodes,
    raise_for_errors,
    select,
)
from scheduler.framework.runtime.pre_filter import run_pre_filters
from scheduler.framework.runtime.scoring import PluginScores, detailed_scores, run_pre_scores, total_scores
from scheduler.framework.status import Code, PluginError, unresolvable

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.cycle.decision import Decision, Int64s
    from scheduler.framework.diagnosis import Rejections
    from scheduler.framework.runtime.profile import Profile
    from scheduler.framework.status import Status

log = logging.getLogger(__name__)


class FullPath:
    """The `DecisionPath` that works for every pod. `on_extender_scores` is called if extenders were asked to score."""

    _filter_timer: _Timer

    def __init__(
        self, profile: Profile, decision: Decision, *, details: bool, on_extender_scores: Callable[[], None]
    ) -> None:
        self._profile = profile
        self._decision = decision
        self._cycle = decision.cycle
        self._cache = profile.caches.of(decision.cycle.shape)
        self._details = details
        self._on_extender_scores = on_extender_scores
        self._rejected_nomination: dict[int, Status] = {}
        """The row and status of the pod's nominated node, if that node was rejected."""
        self._extender_scores: list[PluginScores] = []
        self._plugins_scored = False

    def pre_filter(self) -> None:
        """Run the PreFilter plugins. Raises FitError if they reject the pod."""
        decision, cycle = self._decision, self._cycle
        with _Timer(decision, PRE_FILTER) as timer:
            decision.pre_filter = outcome = run_pre_filters(self._profile.pre_filter, cycle, self._cache)
            if outcome.status is not None:
                timer.code = outcome.status.code
        cycle.filters = active_filters(self._profile, outcome.skipped)
        if outcome.status is None:
            return
        cycle.rejections = rejections = decision.rejections
        rejections.absent = outcome.status
        rejections.pre_filter_message = outcome.status.message
        rejections.unschedulable_plugins = set(outcome.restricted_by)
        if outcome.status.plugin:
            rejections.unschedulable_plugins.add(outcome.status.plugin)
        raise FitError(rejections.settle())

    def filter(self) -> Selection | None:
        """Try the pod's nominated node first, and filter the other nodes only if it does not fit."""
        cycle = self._cycle
        self._filter_timer = _Timer(self._decision, FILTER)
        with self._filter_timer:
            row = cycle.state.nodes.rows.get(cycle.pod.nominated_node_name)
            if row is not None and (cycle.within is None or cycle.within[row]) and self._try_nominated_node(row):
                return None
            return self._filter_candidates()

    def finish_filter(self, sample: Selection) -> None:
        """Raise PluginError if a filter failed on an evaluated node, then pass the sample through the extenders."""
        decision, cycle, rejections = self._decision, self._cycle, self._decision.rejections
        with self._filter_timer.resume():
            count_evaluations(cycle, cycle.filters, sample.asked)
            counted_twice = {}
            for row, status in self._rejected_nomination.items():
                if not rejections.evaluated[row]:
                    # The nominated node counts as evaluated even if PreFilter excluded it or it is outside the sample.
                    rejections.evaluated[row] = True
                    rejections.overrides[row] = status
                if row in decision.feasible:  # only extenders rejected it
                    counted_twice[row] = status
            decision.end_search(len(counted_twice))
            raise_for_errors(rejections, rejections.evaluated)
            decision.feasible = pass_extenders(cycle, rejections, decision.feasible, counted_twice)
        cycle.rejections = rejections

    def score(self) -> Int64s | None:
        """Return the totals. A single feasible node is scored only for details, and wins even if a plugin fails."""
        feasible = len(self._decision.feasible)
        if feasible > 1:
            return self._totals()
        if feasible and self._details:
            with suppress(PluginError):
                return self._totals()
        return None

    def finish(self) -> None:
        """Add per-plugin scores to the decision if details were requested."""
        if not (self._details and self._plugins_scored):
            return
        decision = self._decision
        try:
            scores = detailed_scores(self._profile, self._cycle, decision.pre_score_skipped)
            decision.scores = [*scores, *self._extender_scores]
        except PluginError:
            if len(decision.feasible) > 1:
                raise

    def _try_nominated_node(self, row: int) -> bool:
        """Return whether the nominated node fits, and if so make it the only feasible node (evaluateNominatedNode)."""
        decision, cycle = self._decision, self._cycle
        only = np.zeros(cycle.nodes.size, np.bool_)
        only[row] = True
        rejections = filter_nodes(self._profile, cycle, cycle.filters, only)
        count_evaluations(cycle, cycle.filters, apply_in_order(cycle.filters, rejections)[0])
        if rejections.status_of(row) is None and self._extenders_accept(rejections, row):
            decision.rejections = cycle.rejections = rejections
            decision.feasible = np.array([row], np.intp)
            decision.evaluated = 1
            decision.nominated = True
            return True
        status = rejections.status_of(row)
        if status is not None and status.rejected:
            self._rejected_nomination[row] = status
        return False

    def _extenders_accept(self, rejections: Rejections, row: int) -> bool:
        """Return whether extenders accept the nominated node. One that fails is called again with all nodes."""
        try:
            return len(pass_extenders(self._cycle, rejections, np.array([row], np.intp))) > 0
        except PluginError as exc:
            log.error("Evaluation failed on nominated node of pod %s: %s", self._cycle.pod.key, exc)
            return False

    def _filter_candidates(self) -> Selection:
        """Filter all nodes that PreFilter allows."""
        cycle, outcome, rows = self._cycle, self._decision.pre_filter, self._cycle.state.nodes.rows
        allowed = cycle.within
        if outcome.names is not None:
            allowed = np.zeros(cycle.nodes.size, np.bool_)
            allowed[[rows[name] for name in outcome.names if name in rows]] = True
        self._decision.rejections = rejections = filter_nodes(self._profile, cycle, cycle.filters, allowed)
        rejections.unschedulable_plugins = plugins = set(outcome.restricted_by)
        if outcome.names is not None:
            # kube-scheduler builds this message from a set that includes the plugin that rejected the nominated node.
            plugins.update(status.plugin for status in self._rejected_nomination.values() if status.plugin)
            listed = sorted(plugins)
            reason = f"node(s) didn't satisfy plugin(s) [{' '.join(listed)}]"
            rejections.absent = unresolvable(reason).by(",".join(listed))
        return select(cycle, cycle.filters, rejections, self._cache)

    def _totals(self) -> Int64s:
        """Sum the scores of plugins and extenders (prioritizeNodes)."""
        profile, decision, cycle = self._profile, self._decision, self._cycle
        if not profile.score and not cycle.extenders:
            return np.ones(len(decision.feasible), np.int64)
        with _Timer(decision, PRE_SCORE):
            decision.pre_score_skipped = run_pre_scores(profile, cycle, self._cache)
        with _Timer(decision, SCORE):
            totals = total_scores(profile, cycle, decision.pre_score_skipped)
        self._plugins_scored = True
        if cycle.extenders and len(decision.feasible) > 1:
            self._extender_scores = extender_scores(cycle)
            if cycle.trace is not None:
                cycle.trace.given = self._extender_scores
            if cycle.extenders.interested:
                self._on_extender_scores()
            for scores in self._extender_scores:
                totals += scores.weighted
        return totals


class _Timer:
    """Appends the duration of an extension point to `Decision.timings`, with the code ERROR if the block raises."""

    __slots__ = ("_decision", "_point", "_start", "code")

    def __init__(self, decision: Decision, point: str) -> None:
        self._decision = decision
        self._point = point
        self._start = time.perf_counter()
        self.code = Code.SUCCESS

    def resume(self) -> Self:
        """Remove the timing that was just recorded, so that another block can extend it."""
        self._decision.timings.pop()
        return self

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        code = self.code if kind is None else Code.ERROR
        self._decision.timings.append((self._point, code, time.perf_counter() - self._start))
