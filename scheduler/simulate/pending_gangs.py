"""Explains the gangs that a simulation left pending, each once and as a whole."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Final, NamedTuple

from msgspec.structs import replace

from scheduler.explain.groups import (
    MAX_DRY_RUNS,
    SCHEDULED,
    UNSCHEDULABLE,
    GroupOptions,
    gang_explainers,
    member_reasons,
)
from scheduler.explain.steps import in_one_go

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.explain.views import GroupExplanation
    from scheduler.simulate.advice.reruns import Reruns
    from scheduler.simulate.decisions import PodDecision
    from scheduler.simulate.simulation import Simulation
    from scheduler.simulate.world import World

_WORK_BUDGET: Final = 40_000
"""The limit on dry runs times their size, in pending pods and tens of nodes. `_MIN_DRY_RUNS` are always allowed."""
_MIN_DRY_RUNS: Final = 30
_MAX_GROUPS: Final = 100
_MAX_REPLAYED: Final = 1000
"""The most pending pods with which dry runs start from the beginning of the simulation."""
_FITS_AT_THE_END: Final = "this is the end state: the simulation did not retry the group after its last rejection"
_NO_SEARCH: Final = "too many groups wait to try changes for each: use berth explain podgroup"


class PendingGangs(NamedTuple):
    """The explanations, and the pods' decisions with their groups. `skipped` groups were beyond the limit on work."""

    explanations: tuple[GroupExplanation, ...]
    decisions: Sequence[PodDecision]
    skipped: list[str]


def explain_gangs(
    simulation: Simulation, decisions: Sequence[PodDecision], world: World, again: Callable[[], Simulation]
) -> PendingGangs:
    """Explain the gangs that still wait after `simulation.run` has returned `decisions`.

    `again` builds a new simulation of `world`. Changes are tried on that, as if they had been in the input, where the
    pods that are scheduled before a gang may use them too. That is impossible if pods come and go during the run.
    """
    scheduler = simulation.scheduler
    waiting = [
        (one.api_group, key, pods) for one in gang_explainers(scheduler) for key, pods in sorted(one.waiting().items())
    ]
    if not waiting:
        return PendingGangs((), decisions, [])
    pods_change = world.rollouts or world.draining or world.waits_for
    start = None if pods_change or len(decisions) > _MAX_REPLAYED else again()
    if start is not None:
        start.prepare()
    pending = len(decisions) if start is not None else sum(decision.node is None for decision in decisions)
    budget = max(_WORK_BUDGET // (pending + len(scheduler.state.nodes) // 10 + 1), _MIN_DRY_RUNS)
    most = min(budget, _MAX_GROUPS)
    views: list[GroupExplanation] = []
    members: dict[str, tuple[str, GroupExplanation | None]] = {}
    for index, (api_group, key, pods) in enumerate(waiting):
        options = GroupOptions(seconds=math.inf, dry_runs=min(budget, MAX_DRY_RUNS))
        final = SimulatedGangs(simulation, api_group, options, simulation.reruns)
        replay = options._replace(replay=True)
        first = None if start is None else SimulatedGangs(start, api_group, replay, simulation.reruns)
        view = _explained(final, first, key, pods) if index < most else None
        if view is not None:
            budget -= 1 + view.tried
            views.append(replace(view, time=""))
        uncreated = first.explainer.waiting().get(key, ()) if first is not None and not pods else ()
        members |= dict.fromkeys((pod.key for pod in (*pods, *uncreated)), (key, view))
    decisions = [_with_group(one, *members.get(one.pod, ("", None))) for one in decisions]
    return PendingGangs(tuple(views), decisions, [key for _, key, _ in waiting[most:]])


class SimulatedGangs:
    """Explains a simulation's gangs of one kind. With `reruns`, another simulation confirms each suggestion."""

    def __init__(self, simulation: Simulation, api_group: str, options: GroupOptions, reruns: Reruns | None) -> None:
        self._simulation, self._reruns = simulation, reruns
        explainers = gang_explainers(simulation.scheduler, options)
        self.explainer = next(one for one in explainers if one.api_group == api_group)

    def group(self, key: str, member: PodInfo | None = None) -> GroupExplanation | None:
        """Explain a group, with the changes that admit it, or that place its pending `member`."""
        from scheduler.simulate.gang_confirmation import GangConfirmation  # imported only when a gang waits

        explainer, wanted = self.explainer, "" if member is None else member.key
        if self._reruns is not None:
            pending = explainer.waiting().get(key, ())
            explainer.confirm = GangConfirmation(
                self._reruns, self._simulation, explainer.api_group, key, pending, wanted
            )
        return in_one_go(explainer.group(key)) if member is None else in_one_go(explainer.evaluate(member)).group


def _explained(
    final: SimulatedGangs, first: SimulatedGangs | None, key: str, pods: Sequence[PodInfo]
) -> GroupExplanation | None:
    """Explain a gang in the `first` state if that applies, or else in the `final` one."""
    view = in_one_go(final.explainer.group(key, advise=False))
    if view is None or (view.result != UNSCHEDULABLE and not pods):
        return None
    if final.explainer.options.dry_runs <= 0:
        return replace(view, not_tried=(*view.not_tried, _NO_SEARCH))
    if view.result == SCHEDULED:  # It has its minimum, so the question is what would place its next member.
        return final.group(key, pods[0])
    if view.result != UNSCHEDULABLE:
        return replace(view, not_tried=(*view.not_tried, _FITS_AT_THE_END))
    replayed = None if first is None else first.group(key)
    if replayed is not None and replayed.result == UNSCHEDULABLE:
        return replace(replayed, phase=view.phase, queue=view.queue)
    return final.group(key)


def _with_group(decision: PodDecision, key: str, view: GroupExplanation | None) -> PodDecision:
    if not key or decision.node is not None:
        return decision
    if view is None:
        return replace(decision, pod_group=key)
    return replace(decision, pod_group=key, why_not=member_reasons(view, decision.pod))
