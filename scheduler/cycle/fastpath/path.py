"""The entry point of the fast path: finds a cached plan for a pod, runs it, and reports why when it cannot."""

from __future__ import annotations

from enum import StrEnum
from time import perf_counter
from typing import TYPE_CHECKING

from scheduler.cache.shapes import PinnedShape
from scheduler.cycle.fastpath.pinned_plan import PinnedPlan
from scheduler.cycle.fastpath.plan import FastPlan
from scheduler.framework.plugin_metrics import FILTER, PRE_FILTER, PRE_SCORE, SCORE
from scheduler.framework.runtime.scoring import view_of
from scheduler.framework.status import Code

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.cycle.decision import Decision, Int64s, TopScores
    from scheduler.cycle.path import DecisionPath
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.runtime.filtering import Selection
    from scheduler.framework.runtime.profile import Profile


class Fallback(StrEnum):
    """Why a decision takes the full path: the `reason` label of `berth_fast_path_fallbacks_total`."""

    DETAILS = "details"
    EXTENDERS = "extenders"
    NOMINATED_PODS = "nominated_pods"
    NO_SCORE_PLUGINS = "no_score_plugins"
    NO_PLAN = "no_plan"
    PLACEMENT = "placement"
    PRE_FILTER_CHANGED = "pre_filter_changed"
    FILTER_MAY_FAIL = "filter_may_fail"
    PRE_SCORE_CHANGED = "pre_score_changed"
    PINNED_NODE_REJECTED = "pinned_node_rejected"
    ERROR = "error"


class PlanMismatchError(Exception):
    """Raised by a stage of the fast path when the cached plan does not apply to this pod."""

    def __init__(self, reason: Fallback) -> None:
        super().__init__(reason)
        self.reason = reason


class FastPath:
    """Caches plans from decisions of the full path, and reuses them. `on_fallback` receives each fallback's reason."""

    def __init__(self, on_fallback: Callable[[str], None]) -> None:
        self._on_fallback = on_fallback

    def begin(self, profile: Profile, decision: Decision, *, details: bool) -> DecisionPath | None:
        """Return a path that runs the pod's cached plan, or report a fallback and return None."""
        shape = decision.cycle.shape
        reason = _why_ineligible(profile, decision.cycle, details=details)
        if reason is None:
            if isinstance(shape, PinnedShape) and (pinned := PinnedPlan.of(profile, shape)) is not None:
                return _PinnedPath(pinned, decision, shape)
            if (plan := profile.caches.of(shape).memo.get(FastPlan)) is not None:
                return _ShapePath(plan, decision)
        self._on_fallback(reason or Fallback.NO_PLAN)
        return None

    def fall_back(self, decision: Decision, reason: Fallback) -> None:
        """Abandon a path that `begin` returned: report the reason and reset the decision."""
        self._on_fallback(reason)
        decision.reset()

    def learn(self, profile: Profile, decision: Decision, *, details: bool) -> None:
        """Cache a plan from a decision of the full path, if later pods can reuse it."""
        cycle = decision.cycle
        if not len(decision.feasible) or _why_ineligible(profile, cycle, details=details):
            return
        if decision.scored:
            cache = profile.caches.of(cycle.shape)
            FastPlan.learn(profile, cycle, cache, decision.pre_filter, decision.pre_score_skipped)
        else:
            PinnedPlan.learn(profile, decision)


def _why_ineligible(profile: Profile, cycle: Cycle, *, details: bool) -> Fallback | None:
    """Return why this attempt can neither use nor produce a plan, or None if it can."""
    if details:
        return Fallback.DETAILS
    if cycle.extenders:
        return Fallback.EXTENDERS
    if cycle.within is not None:
        return Fallback.PLACEMENT
    if cycle.pod.nominated_node_name in cycle.state.nodes.rows:
        return Fallback.NOMINATED_PODS
    if isinstance(cycle.shape, PinnedShape) and cycle.state.nominations.on_node(cycle.shape.node_name):
        return Fallback.NOMINATED_PODS
    return None if profile.score else Fallback.NO_SCORE_PLUGINS


class _ShapePath:
    """The `DecisionPath` of a `FastPlan`. It counts plugin calls only in `finish`, so a fallback counts none twice."""

    __slots__ = ("_decision", "_filter_start", "_plan", "_sample")

    def __init__(self, plan: FastPlan, decision: Decision) -> None:
        self._plan = plan
        self._decision = decision

    def pre_filter(self) -> None:
        start = perf_counter()
        if not self._plan.pre_filter(self._decision.cycle):
            raise PlanMismatchError(Fallback.PRE_FILTER_CHANGED)
        self._filter_start = end = perf_counter()
        self._decision.timings.append((PRE_FILTER, Code.SUCCESS, end - start))

    def filter(self) -> Selection:
        cycle = self._decision.cycle
        cycle.filters = self._plan.filters
        passed = self._plan.select(cycle, self._decision.rejections)
        if passed is None:
            raise PlanMismatchError(Fallback.FILTER_MAY_FAIL)
        return passed

    def finish_filter(self, sample: Selection) -> None:
        self._sample = sample
        self._decision.timings.append((FILTER, Code.SUCCESS, perf_counter() - self._filter_start))

    def score(self) -> TopScores | Int64s | None:
        plan, decision, cycle = self._plan, self._decision, self._decision.cycle
        if len(decision.feasible) <= 1:
            return None
        start = perf_counter()
        view = view_of(cycle)
        if not plan.prepare(cycle, view):
            raise PlanMismatchError(Fallback.PRE_SCORE_CHANGED)
        middle = perf_counter()
        scores = plan.score(cycle, self._sample, view)
        decision.pre_score_skipped = plan.skipped
        decision.timings += (PRE_SCORE, Code.SUCCESS, middle - start), (SCORE, Code.SUCCESS, perf_counter() - middle)
        return scores

    def finish(self) -> None:
        decision, cycle = self._decision, self._decision.cycle
        cycle.rejections = decision.rejections
        decision.pre_filter = self._plan.outcome
        decision.end_search()
        if cycle.recorder is not None:
            self._plan.count(cycle.recorder, self._sample, sampled=cycle.sampled)


class _PinnedPath:
    """The `DecisionPath` of a `PinnedPlan`, which evaluates a single node."""

    __slots__ = ("_decision", "_plan", "_shape")

    def __init__(self, plan: PinnedPlan, decision: Decision, shape: PinnedShape) -> None:
        self._plan = plan
        self._decision = decision
        self._shape = shape

    def pre_filter(self) -> None:
        if not self._plan.pre_filter(self._decision):
            raise PlanMismatchError(Fallback.PRE_FILTER_CHANGED)

    def filter(self) -> None:
        if not self._plan.filter(self._decision, self._shape):
            raise PlanMismatchError(Fallback.PINNED_NODE_REJECTED)

    def finish_filter(self, sample: Selection) -> None:
        """Do nothing: a single node is never sampled."""

    def score(self) -> None:
        """Do nothing: a single node needs no score."""

    def finish(self) -> None:
        decision = self._decision
        decision.evaluated = 1  # known, so there is no need for `end_search` to count over all nodes
        decision.next_start = (decision.start + 1) % len(decision.cycle.state.nodes)
