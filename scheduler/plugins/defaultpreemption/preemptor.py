"""The steps that all preempting plugins share (pkg/scheduler/framework/preemption/preemption.go, Evaluator)."""

from __future__ import annotations

import abc
import time
from functools import partial
from typing import TYPE_CHECKING

import numpy as np

from scheduler.api.kinds import built_in
from scheduler.api.validation import aggregate
from scheduler.framework.interface import PostFilterPlugin, PostFilterResult
from scheduler.framework.status import Code, PluginError, Status, unschedulable
from scheduler.plugins.defaultpreemption import messages
from scheduler.plugins.defaultpreemption.backoff import BACKING_OFF
from scheduler.plugins.defaultpreemption.budgets import BudgetSource
from scheduler.plugins.defaultpreemption.choice import best, cost_of
from scheduler.plugins.defaultpreemption.preview import PreemptionPreview
from scheduler.plugins.defaultpreemption.vetoes import apply_guards

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.kinds import Permission
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.diagnosis import Rejections
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Eviction, Plugin
    from scheduler.plugins.defaultpreemption.backoff import PreemptionBackoff
    from scheduler.plugins.defaultpreemption.candidates import DryRun, Rows
    from scheduler.plugins.defaultpreemption.executor import Executor

(_PODS,) = built_in("Pod")


class Preemptor(PostFilterPlugin):
    """Chooses among the candidates that a subclass finds, evicts the victims and nominates the node."""

    watches = built_in("PodDisruptionBudget")
    writes: Sequence[Permission] = (_PODS.allow("delete"), _PODS.allow("patch", subresource="status"))
    explainer_path = "scheduler.plugins.defaultpreemption.explain:DefaultPreemptionExplainer"

    def __init__(self, handle: Handle, executor: Executor, backoff: PreemptionBackoff) -> None:
        self._metrics = handle.metrics
        self._random = handle.random
        self._budgets = BudgetSource(handle.state.objects, handle.state.release)
        self._executor = executor
        self._backoff = backoff

    def take_over(self, former: Plugin) -> None:
        """Keep the evictions in flight and the pauses of the instance that this one replaces."""
        if isinstance(former, Preemptor):
            self._executor = former._executor
            self._backoff = former._backoff

    def describe_victims(self, cycle: Cycle) -> str:
        """Complete "3 nodes have no ..." in an explanation."""
        return f"pod with a priority below {cycle.pod.priority}"

    def may_evict(self, cycle: Cycle, pod: PodInfo) -> bool:
        """Return whether the plugin might evict a pod for the cycle's pod, or for another member of its group."""
        return pod.priority < cycle.pod.priority

    def lowest_priority(self, cycle: Cycle, victims: Sequence[PodInfo]) -> int | None:
        """Return a priority with which the pod may evict these pods: the lowest, if its own is too low. Else None."""
        del cycle
        return max(victim.priority for victim in victims) + 1

    @abc.abstractmethod
    def _why_not_eligible(self, cycle: Cycle, rejections: Rejections) -> str:
        """Return why the pod may not preempt now, or "" if it may."""

    @abc.abstractmethod
    def _dry_run(self, cycle: Cycle, rejections: Rejections, rows: Rows, now: float) -> DryRun:
        """Try the rows in order until there are enough candidates."""

    def _offset(self, nodes: int) -> int:
        return self._random.randrange(nodes) if nodes else 0

    def _message(self, text: str) -> str:
        return text

    def post_filter(self, cycle: Cycle) -> PostFilterResult:
        """Start evictions and return Success with the nominated node, or return Unschedulable with the reason."""
        rejections = cycle.rejections
        if rejections is None:
            raise PluginError("cannot preempt for a pod that has no Filter results")
        try:
            return self._preempt(cycle, rejections)
        finally:
            self._metrics.preemption_attempts.labels().inc()

    def _preempt(self, cycle: Cycle, rejections: Rejections) -> PostFilterResult:
        why_not = self._why_not_eligible(cycle, rejections)
        if why_not:
            return PostFilterResult(unschedulable(self._message(why_not)))
        failures = self._executor.failures
        if paused := failures.why_paused(cycle.pod.uid):
            node = None if failures.keeps_nomination(cycle.pod.uid) else ""
            return PostFilterResult(unschedulable(self._message(paused)), nominated_node=node)
        now = time.time()
        rows = rejections.rows_with(Code.UNSCHEDULABLE)
        offset = self._offset(len(rows))
        dry_run = self._dry_run(cycle, rejections, np.concatenate((rows[offset:], rows[:offset])), now)
        if objection := apply_guards(cycle, dry_run, self):
            return PostFilterResult(unschedulable(self._message(objection)), nominated_node="")
        if dry_run.candidates and self._backoff.applies_to(cycle.pod):
            self._backoff.pause(cycle.pod)
            # Clear the nomination: the pod is not waiting for that node, and must not keep other pods off it.
            return PostFilterResult(unschedulable(self._message(BACKING_OFF)), nominated_node="")
        if dry_run.candidates:
            return self._choose(cycle, dry_run.candidates, now)
        if dry_run.errors:
            raise PluginError(self._message(aggregate(dry_run.errors)))
        text = messages.nothing_helps(len(cycle.state.nodes), dry_run.reported())
        return PostFilterResult(unschedulable(self._message(text)), nominated_node="")

    def preview(self, cycle: Cycle, rejections: Rejections) -> PreemptionPreview:
        """Predict the result of `post_filter` without side effects.

        No eviction, nomination, metric, random number or extender is involved. The search starts at the first node,
        whereas a real attempt starts at a random one.
        """
        failures = self._executor.failures
        why_not = self._why_not_eligible(cycle, rejections) or failures.why_paused(cycle.pod.uid)
        if why_not:
            return PreemptionPreview(message=self._message(why_not), ineligible=why_not)
        now = time.time()
        rows = rejections.rows_with(Code.UNSCHEDULABLE)
        dry_run = self._dry_run(cycle, rejections, rows, now)
        if objection := apply_guards(cycle, dry_run, self):
            return PreemptionPreview(message=self._message(objection), ineligible=objection)
        if dry_run.candidates and self._backoff.applies_to(cycle.pod):
            return PreemptionPreview(message=self._message(BACKING_OFF), ineligible=BACKING_OFF)
        costs = [(cost_of(candidate, now), candidate) for candidate in failures.most_promising(dry_run.candidates)]
        costs.sort(key=lambda one: (one[0], one[1].node))
        if costs:
            text = messages.found(costs[0][1].node, len(costs[0][1].victims))
        elif dry_run.errors:
            text = aggregate(dry_run.errors)
        else:
            text = messages.nothing_helps(len(cycle.state.nodes), dry_run.reported())
        nodes = [candidate.node for _, candidate in costs]
        lesser = {node: self._executor.lesser_nominations(cycle.pod, node) for node in nodes}
        return PreemptionPreview(
            message=self._message(text),
            might_help=len(rows),
            tried=dry_run.helped + sum(dry_run.tried.values()),
            candidates=tuple(costs),
            refused=dict(dry_run.tried),
            errors=tuple(dry_run.errors),
            cleared={node: tuple(sorted(pod.key for pod in pods)) for node, pods in lesser.items() if pods},
        )

    def _choose(self, cycle: Cycle, candidates: Sequence[Eviction], now: float) -> PostFilterResult:
        if cycle.extenders:
            try:
                candidates = cycle.extenders.preempt(candidates, partial(_pods_on, cycle.state))
            except Exception as exc:
                raise PluginError(self._message(str(exc))) from exc
        if not candidates:
            return PostFilterResult(unschedulable(self._message(messages.NO_CANDIDATE)))
        pod, ties = cycle.pod, best(self._executor.failures.most_promising(candidates), now)
        chosen = ties[self._random.randrange(len(ties))] if len(ties) > 1 else ties[0]
        cleared = self._executor.lesser_nominations(pod, chosen.node)
        self._backoff.record(pod, chosen)
        self._executor.start(pod, chosen)
        text = self._message(messages.found(chosen.node, len(chosen.victims)))
        return PostFilterResult(
            Status(Code.SUCCESS, (text,)), chosen.node, chosen.victims, tuple(candidates), tuple(ties), tuple(cleared)
        )


def _pods_on(state: ClusterState, node: str) -> list[PodInfo] | None:
    return state.pods.on_node(node) if node in state.nodes else None
