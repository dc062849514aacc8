"""The scheduling algorithm: finds the top-scoring nodes for a pod (schedulePod in pkg/scheduler/schedule_one.go).

It runs synchronously on the live cluster state, which does not change during a decision (see `StateLock`).
"""

from __future__ import annotations

import logging
from typing import TYPE_CHECKING

from scheduler.cycle.decision import NO_NODES, Decision, FitError, Int64s, NoNodesError, Rows
from scheduler.cycle.fastpath.path import Fallback, FastPath, PlanMismatchError
from scheduler.cycle.full_path import FullPath
from scheduler.cycle.sampling import ALL_NODES, sample_nodes
from scheduler.framework.cycle import Cycle

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.cycle.path import DecisionPath
    from scheduler.framework.runtime.profile import Profile

__all__ = ["ALL_NODES", "NO_NODES", "Algorithm", "Decision", "FitError", "Int64s", "NoNodesError", "Rows"]

log = logging.getLogger(__name__)


class Algorithm:
    """Makes scheduling decisions on a cluster state.

    `percentage_of_nodes_to_score` applies to profiles that set none; `all_nodes` turns sampling off for all profiles.
    `on_fallback` receives the reason for each decision that takes the full path. An exception in the fast path is
    logged and reported to `on_fast_path_error`. With `strict` it is then raised; otherwise the full path decides.
    """

    def __init__(
        self,
        state: ClusterState,
        *,
        percentage_of_nodes_to_score: int = 0,
        all_nodes: bool = False,
        strict: bool = False,
        on_fast_path_error: Callable[[], None] = lambda: None,
        on_fallback: Callable[[str], None] = lambda _reason: None,
    ) -> None:
        self._fast_path = FastPath(on_fallback)
        self._strict = strict
        self._on_fast_path_error = on_fast_path_error
        self.state = state
        self._all_nodes = all_nodes
        self.percentage_of_nodes_to_score = percentage_of_nodes_to_score
        self.next_start = 0
        self.extenders_scored = False
        """Whether extenders have been asked for scores."""

    def decide(
        self,
        profile: Profile,
        pod: PodInfo,
        *,
        details: bool = False,
        cycle: Cycle | None = None,
        observe: Callable[[Decision], None] | None = None,
    ) -> Decision:
        """Pre-filter, filter, sample, score and select nodes for a pod, on the fast path if a cached plan applies.

        With `details`, the decision includes per-plugin scores, even for a single feasible node. `observe` receives the
        decision before the first stage, so the caller has the partial result if the attempt fails. Raises NoNodesError,
        FitError or PluginError.
        """
        cycle = cycle or Cycle(pod, self.state, profile.name, extenders=profile.extenders)
        order = self.state.nodes.order.rows()  # refreshed in every cycle, whatever its outcome
        if not len(order):
            raise NoNodesError
        decision = Decision(cycle, self.next_start, self._percentage(profile))
        if observe is not None:
            observe(decision)

        path = self._fast_path.begin(profile, decision, details=details)
        if path is not None:
            try:
                self._run_stages(path, profile, decision, order)
            except Exception as exc:
                self._fall_back(decision, exc)
                path = None
        if path is None:
            path = FullPath(profile, decision, details=details, on_extender_scores=self._note_extender_scores)
            self._run_stages(path, profile, decision, order)
            self._fast_path.learn(profile, decision, details=details)

        if not len(decision.feasible):
            raise FitError(decision.rejections.settle())
        return decision

    def _run_stages(self, path: DecisionPath, profile: Profile, decision: Decision, order: Rows) -> None:
        try:
            # 1. Pre-filter: plugins may reject the pod or restrict the candidate nodes.
            path.pre_filter()
            # 2. Filter the candidates.
            passed = path.filter()
            # 3. Sample: keep the nodes that kube-scheduler finds before it stops searching.
            if passed is not None:
                path.finish_filter(sample_nodes(profile, decision, order, passed))
            decision.cycle.feasible = decision.feasible
            # 4. Score the feasible nodes.
            scores = path.score()
            # 5. Select the top-scoring nodes. The caller breaks ties.
            if scores is not None:
                decision.take_scores(scores)
            elif len(decision.feasible):
                decision.leaders = decision.feasible
            path.finish()
        finally:
            self.next_start = decision.next_start

    def _fall_back(self, decision: Decision, exc: Exception) -> None:
        """Handle an exception from the fast path, and reset the decision for the full path."""
        if isinstance(exc, PlanMismatchError):
            self._fast_path.fall_back(decision, exc.reason)
            return
        log.error("The fast path failed for pod %s", decision.cycle.pod.key, exc_info=exc)
        self._on_fast_path_error()
        if self._strict:
            raise exc
        self._fast_path.fall_back(decision, Fallback.ERROR)

    def _note_extender_scores(self) -> None:
        self.extenders_scored = True

    def _percentage(self, profile: Profile) -> int | None:
        if self._all_nodes:
            return None
        own = profile.percentage_of_nodes_to_score
        return self.percentage_of_nodes_to_score if own is None else own
