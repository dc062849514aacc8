"""Evaluates a pod against the live state without side effects."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.times import format_time
from scheduler.cache.pods import NO_ROW
from scheduler.cycle import outcome
from scheduler.cycle.algorithm import Algorithm, FitError, NoNodesError
from scheduler.cycle.failure import after_fit_error
from scheduler.explain.decision_view import GATED, SCHEDULED, UNSCHEDULABLE, of_decision
from scheduler.explain.groups import GroupOptions, gang_explainers, member_reasons
from scheduler.explain.places import ALONE
from scheduler.explain.preemption import preemption
from scheduler.explain.steps import in_one_go, in_turns, with_lock
from scheduler.explain.views import Evaluation, Summary
from scheduler.explain.whynot import why_not
from scheduler.framework.cycle import Cycle
from scheduler.framework.status import PluginError, checked_status, error
from scheduler.queue.plugin_errors import error_message

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.algorithm import Decision
    from scheduler.cycle.outcome import Failure
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.explain.groups import GangExplainer
    from scheduler.explain.steps import Steps
    from scheduler.framework.runtime.profile import Profile
    from scheduler.framework.status import Status

NOT_ASKED = "extenders were not called"
MAX_CONSTRAINTS = 200
"""The search for suggestions is quadratic in a pod's constraints, and its steps run on the event loop."""


class Evaluator:
    """Computes decisions with a scheduler's profiles and state, without affecting the scheduler.

    The sampling start index, random source, metrics and nominations do not change. Extenders are not called and nothing
    is evicted. Per-shape caches are used and updated as in any cycle. Call it only between cycles.
    `groups` are the options for explaining a gang.
    """

    def __init__(
        self, scheduler: Scheduler, clock: Callable[[], float] = time.time, *, groups: GroupOptions | None = None
    ) -> None:
        self._groups = groups or GroupOptions(clock)
        self._scheduler = scheduler
        self._clock = clock

    def profile_for(self, pod: PodInfo) -> Profile:
        """Return the pod's profile, or the first profile if the pod belongs to another scheduler."""
        profiles = self._scheduler.profiles
        return profiles.get(pod.scheduler_name) or next(iter(profiles.values()))

    def evaluate(self, pod: PodInfo, profile: Profile | None = None) -> Evaluation:
        """Return the full decision for a pod, without suggestions.

        A pod that is already on a node is evaluated as if it were removed from it. If a pending pod fits no node,
        preemption is dry-run too. If a PreEnqueue plugin gates the pod, the result is Gated, and the nodes are those
        that it would find without the gate.
        """
        profile = profile or self.profile_for(pod)
        now = format_time(self._clock())
        pending = replace(pod, node_name="", row=NO_ROW)
        placed = self._scheduler.state.pods.get(pod.uid)
        if placed is None:
            return self._view(pending, profile, now)
        with self._scheduler.state.what_if() as trial:
            trial.remove(placed)
            return self._view(pending, profile, now, preempts=False)

    def steps(self, pod: PodInfo, profile: Profile | None = None) -> Steps[Evaluation]:
        """Evaluate a pod in short steps, and explain with suggestions why it cannot be scheduled.

        The decision comes from the first step. Each step is atomic, and the scheduler may run between steps.
        A gang's pending member is explained through its gang, because a node for it alone is of no use.
        """
        if (gangs := self._gang_explainer(pod)) is not None:
            return self.with_pod_fields((yield from gangs.evaluate(pod)), pod, profile)
        evaluation = self.evaluate(pod, profile)
        result = evaluation.decision.summary.result
        may_wait = bool((profile or self.profile_for(pod)).permit)
        if (result == SCHEDULED and not may_wait) or self._scheduler.state.pods.get(pod.uid) is not None:
            return evaluation
        if count_constraints(pod) > MAX_CONSTRAINTS:
            note = f"no suggestions are computed for a pod with more than {MAX_CONSTRAINTS} constraints"
            return replace(evaluation, decision=evaluation.decision.noting(note))
        yield
        state, pending = self._scheduler.state, self._scheduler.unscheduled
        reasons = yield from why_not(state, profile or self.profile_for(pod), pod, pending=pending)
        return replace(evaluation, why_not=reasons)

    def explain(self, pod: PodInfo, profile: Profile | None = None) -> Evaluation:
        """Run `steps` to completion without yielding to the event loop."""
        return in_one_go(self.steps(pod, profile))

    async def explain_async(self, pod: PodInfo, profile: Profile | None = None) -> Evaluation:
        """Run `steps` to completion, yielding to the event loop between steps."""
        if self._gang_explainer(pod) is not None:  # Its steps are long, and suspend with a trial applied.
            return await with_lock(self._scheduler, self.steps(pod, profile))
        return await in_turns(self.steps(pod, profile))

    def with_pod_fields(self, member: Evaluation, pod: PodInfo, profile: Profile | None = None) -> Evaluation:
        """Add the fields of an ordinary pod's evaluation to a member's, for clients that do not read `group`."""
        if member.group is None or pod.scheduler_name not in self._scheduler.profiles:
            return member
        alone, summary = self.evaluate(pod, profile), member.decision.summary
        decision = replace(alone.decision, summary=replace(summary, nodes=alone.decision.summary.nodes))
        if summary.result == SCHEDULED:
            return replace(member, decision=decision)
        reasons = replace(member_reasons(member.group, pod.key), rejected=decision.rejected)
        return replace(member, decision=decision, why_not=reasons)

    def _gang_explainer(self, pod: PodInfo) -> GangExplainer | None:
        return next((one for one in gang_explainers(self._scheduler, self._groups) if one.explains(pod)), None)

    def decide(
        self, pod: PodInfo, profile: Profile | None = None, *, details: bool = False
    ) -> tuple[Decision | None, Failure | None]:
        """Return the decision and the failure, if any, in the current state, including what-if changes.

        The decision is None if the attempt ended before one was started. It is valid until the state changes. The
        caller must first remove a placed pod from its node.
        """
        profile = profile or self.profile_for(pod)
        live = self._scheduler.algorithm
        algorithm = Algorithm(live.state, percentage_of_nodes_to_score=live.percentage_of_nodes_to_score)
        algorithm.next_start = live.next_start
        return dry_decision(algorithm, profile, Cycle(pod, live.state, profile.name), details=details)

    def _view(self, pod: PodInfo, profile: Profile, now: str, *, preempts: bool = True) -> Evaluation:
        start = time.perf_counter()
        decision, failure = self.decide(pod, profile, details=True)
        node = ""
        if failure is None and decision is not None and len(decision.best) == 1:
            node = decision.cycle.state.nodes.name(int(decision.best[0]))
        summary = Summary(
            id=0,
            time=now,
            pod=pod.key,
            uid=pod.uid,
            profile=profile.name,
            result="",
            node=node,
            nominated_node=self._scheduler.state.nominations.node_of(pod.uid),
            nodes=len(self._scheduler.state.nodes),
            seconds=time.perf_counter() - start,
        )
        view = of_decision(decision, failure, summary)
        gate = next(_pre_enqueue_rejections(profile, pod), None)
        dry_run = None
        if gate is not None:
            view = replace(view, summary=replace(view.summary, result=GATED, message=gate.message, node=""))
        elif preempts and decision is not None and view.summary.result == UNSCHEDULABLE:
            dry_run = preemption(profile, decision.cycle)
        if profile.extenders:
            view = replace(view, incomplete=NOT_ASKED)
        if (groups := self._scheduler.queued_by(pod)) is not None:
            note = "; ".join(filter(None, (ALONE, view.incomplete, groups.describe(pod))))
            view = replace(view, incomplete=note)
        if pod.usage.unknown:
            view = view.noting("the pod cannot be read, so this covers only a part of it")
        return Evaluation(time=now, decision=view, preemption=dry_run)


def dry_decision(
    algorithm: Algorithm, profile: Profile, cycle: Cycle, *, details: bool = False
) -> tuple[Decision | None, Failure | None]:
    """Run the algorithm without PostFilter or metrics. Return the possibly partial decision and any failure."""
    begun: list[Decision] = []
    failure: Failure | None = None
    try:
        algorithm.decide(profile, cycle.pod, cycle=cycle, details=details, observe=begun.append)
    except NoNodesError as exc:
        failure = outcome.Failure(outcome.UNSCHEDULABLE, str(exc))
    except FitError as fit_error:
        failure = after_fit_error(profile, cycle, fit_error, post_filter=False)
    except PluginError as exc:
        failure = outcome.error(str(exc))
    return (begun[0] if begun else None), failure


def count_constraints(pod: PodInfo) -> int:
    """Return the number of a pod's requests and required scheduling constraints."""
    spec, terms, usage = pod.shape.pod.spec, pod.shape.terms, pod.usage
    count = len(usage.requests) + len(usage.ports) + len(spec.node_selector) + len(spec.topology_spread_constraints)
    count += len(terms.required) + len(terms.required_anti)
    affinity = spec.affinity.node_affinity if spec.affinity else None
    required = affinity.required_during_scheduling_ignored_during_execution if affinity else None
    if required is not None:
        count += sum(len(term.match_expressions) + len(term.match_fields) for term in required.node_selector_terms)
    return count


def _pre_enqueue_rejections(profile: Profile, pod: PodInfo) -> Iterator[Status]:
    for plugin in profile.pre_enqueue:
        try:
            status = checked_status(plugin.pre_enqueue(pod))
        except Exception as exc:
            status = error(error_message(plugin.name, "PreEnqueue", exc))
        if status is not None:
            yield status
