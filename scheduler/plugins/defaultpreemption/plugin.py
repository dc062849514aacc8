"""The DefaultPreemption plugin (pkg/scheduler/framework/plugins/defaultpreemption/default_preemption.go)."""

from __future__ import annotations

import time
from functools import partial
from typing import TYPE_CHECKING, Any, Final

import numpy as np
import numpy.typing as npt

from scheduler.api.kinds import built_in
from scheduler.api.validation import aggregate
from scheduler.config.args.default_preemption import DefaultPreemptionArgs
from scheduler.framework import names
from scheduler.framework.events import ActionType, EventHint, EventResource, QueueingHint
from scheduler.framework.interface import EnqueueExtensions, PostFilterPlugin, PostFilterResult, PreEnqueuePlugin
from scheduler.framework.status import Code, PluginError, Status, unresolvable, unschedulable
from scheduler.plugins.defaultpreemption import messages
from scheduler.plugins.defaultpreemption.backoff import BACKING_OFF, PreemptionBackoff
from scheduler.plugins.defaultpreemption.budgets import BudgetSource
from scheduler.plugins.defaultpreemption.candidates import DryRun, candidates_wanted
from scheduler.plugins.defaultpreemption.choice import best, cost_of
from scheduler.plugins.defaultpreemption.eligibility import why_not_eligible
from scheduler.plugins.defaultpreemption.executor import Executor
from scheduler.plugins.defaultpreemption.orders import KnownOrders
from scheduler.plugins.defaultpreemption.preview import PreemptionPreview

if TYPE_CHECKING:
    from collections.abc import Sequence
    from collections.abc import Set as AbstractSet

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.diagnosis import Rejections
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Eviction, Plugin

Rows = npt.NDArray[np.intp]

_GATE = "SchedulerAsyncPreemption"
_HELD: Final = unresolvable(messages.WAITING)


class DefaultPreemption(PostFilterPlugin, PreEnqueuePlugin, EnqueueExtensions):
    """Makes room for a pod by evicting the fewest and least important pods of lower priority."""

    name = names.DEFAULT_PREEMPTION
    watches = built_in("PodDisruptionBudget")
    writes = (built_in("Pod")[0].allow("delete"), built_in("Pod")[0].allow("patch", subresource="status"))
    explainer_path = "scheduler.plugins.defaultpreemption.explain:DefaultPreemptionExplainer"
    hints_see_labels = False

    def __init__(self, args: DefaultPreemptionArgs, handle: Handle) -> None:
        self._args = args
        self._metrics = handle.metrics
        self._random = handle.random
        self._budgets = BudgetSource(handle.state.objects)
        self._orders = KnownOrders(handle.state)
        self._asynchronous = handle.feature_enabled(_GATE)
        self._executor = Executor(handle, asynchronous=self._asynchronous)
        self._backoff = PreemptionBackoff(handle)

    def take_over(self, former: Plugin) -> None:
        """Keep the evictions in flight and the pauses of the instance that this one replaces."""
        if isinstance(former, DefaultPreemption):
            self._executor = former._executor
            self._backoff = former._backoff

    # preemption

    def post_filter(self, cycle: Cycle) -> PostFilterResult:
        """Start evictions and return Success with the nominated node, or return Unschedulable with the reason."""
        rejections = cycle.rejections
        if rejections is None:
            raise PluginError("preemption is for pods that fit nowhere, and this one was not filtered")
        try:
            return self._preempt(cycle, rejections)
        finally:
            self._metrics.preemption_attempts.labels().inc()

    def _preempt(self, cycle: Cycle, rejections: Rejections) -> PostFilterResult:
        why_not = why_not_eligible(cycle, rejections)
        if why_not:
            return PostFilterResult(unschedulable(messages.prefixed(why_not)))
        now = time.time()
        rows = rejections.rows_with(Code.UNSCHEDULABLE)
        offset = self._random.randrange(len(rows)) if len(rows) else 0
        dry_run = self._dry_run(cycle, rejections, np.concatenate((rows[offset:], rows[:offset])), now)
        if dry_run.candidates and self._backoff.applies_to(cycle.pod):
            self._backoff.pause(cycle.pod)
            # Clear the nomination: the pod is not waiting for that node, and must not keep other pods off it.
            return PostFilterResult(unschedulable(messages.prefixed(BACKING_OFF)), nominated_node="")
        if dry_run.candidates:
            return self._choose(cycle, dry_run.candidates, now)
        if dry_run.errors:
            raise PluginError(messages.prefixed(aggregate(dry_run.errors)))
        text = messages.nothing_helps(len(cycle.state.nodes), dry_run.tried)
        return PostFilterResult(unschedulable(messages.prefixed(text)), nominated_node="")

    def _dry_run(self, cycle: Cycle, rejections: Rejections, rows: Rows, now: float) -> DryRun:
        dry_run = DryRun(cycle, rejections, self._budgets.current(), now, self._orders)
        dry_run.run(rows, candidates_wanted(self._args, len(rows)))
        return dry_run

    def preview(self, cycle: Cycle, rejections: Rejections) -> PreemptionPreview:
        """Predict the result of `post_filter` without side effects.

        No eviction, nomination, metric, random number or extender is involved. The search starts at the first node,
        whereas a real attempt starts at a random one.
        """
        why_not = why_not_eligible(cycle, rejections)
        if why_not:
            return PreemptionPreview(message=messages.prefixed(why_not), ineligible=why_not)
        now = time.time()
        rows = rejections.rows_with(Code.UNSCHEDULABLE)
        dry_run = self._dry_run(cycle, rejections, rows, now)
        if dry_run.candidates and self._backoff.applies_to(cycle.pod):
            return PreemptionPreview(message=messages.prefixed(BACKING_OFF), ineligible=BACKING_OFF)
        costs = [(cost_of(candidate, now), candidate) for candidate in dry_run.candidates]
        costs.sort(key=lambda one: (one[0], one[1].node))
        if costs:
            text = messages.found(costs[0][1].node, len(costs[0][1].victims))
        elif dry_run.errors:
            text = aggregate(dry_run.errors)
        else:
            text = messages.nothing_helps(len(cycle.state.nodes), dry_run.tried)
        nodes = [candidate.node for _, candidate in costs]
        lesser = {node: self._executor.lesser_nominations(cycle.pod, node) for node in nodes}
        return PreemptionPreview(
            message=messages.prefixed(text),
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
                raise PluginError(messages.prefixed(str(exc))) from exc
        if not candidates:
            return PostFilterResult(unschedulable(messages.prefixed(messages.NO_CANDIDATE)))
        pod, ties = cycle.pod, best(candidates, now)
        chosen = ties[self._random.randrange(len(ties))] if len(ties) > 1 else ties[0]
        cleared = self._executor.lesser_nominations(pod, chosen.node)
        self._backoff.record(pod, chosen)
        self._executor.start(pod, chosen)
        text = messages.prefixed(messages.found(chosen.node, len(chosen.victims)))
        return PostFilterResult(
            Status(Code.SUCCESS, (text,)), chosen.node, chosen.victims, tuple(candidates), tuple(ties), tuple(cleared)
        )

    # gating

    def pre_enqueue(self, pod: PodInfo) -> Status | None:
        """Gate a preemptor until its victims are deleted."""
        return _HELD if self._executor.holds(pod.uid) else None

    def ungated_pods(self, held: AbstractSet[str]) -> AbstractSet[str]:
        """Return the UIDs in `held` that are no longer gated, so that a deletion need not recheck every preemptor."""
        return held - self._executor.held()

    def events_to_register(self) -> Sequence[EventHint]:
        """Register for deletions of assigned pods, which may ungate a preemptor, if preemption is asynchronous."""
        if not self._asynchronous:
            return []
        return [EventHint(EventResource.ASSIGNED_POD, ActionType.DELETE, self.after_pod_deletion)]

    def after_pod_deletion(self, pod: PodInfo, old: PodInfo, new: PodInfo | None) -> QueueingHint:
        """Always skip: the plugins that rejected the pod decide whether to requeue it."""
        del pod, old, new
        return QueueingHint.SKIP


def _pods_on(state: ClusterState, node: str) -> list[PodInfo] | None:
    return state.pods.on_node(node) if node in state.nodes else None


def make(args: Any, handle: Handle) -> DefaultPreemption:
    """Create the plugin. If `args` is None, use the defaults."""
    return DefaultPreemption(args if args is not None else DefaultPreemptionArgs(), handle)
