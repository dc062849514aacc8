"""Explains the gangs that a simulation left pending, each once and as a whole."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Final, NamedTuple

from msgspec.structs import replace

from scheduler.explain.groups import MAX_DRY_RUNS, UNSCHEDULABLE, GroupOptions, gang_explainers
from scheduler.explain.steps import in_one_go
from scheduler.explain.views import WhyNot

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.explain.groups import GangExplainer
    from scheduler.explain.views import GroupExplanation
    from scheduler.simulate.decisions import PodDecision
    from scheduler.simulate.simulation import Simulation
    from scheduler.simulate.world import World

_WORK_BUDGET: Final = 40_000
"""The limit on dry runs times their size, in pending pods and tens of nodes. `_MIN_DRY_RUNS` are always allowed."""
_MIN_DRY_RUNS: Final = 30
_MAX_GROUPS: Final = 100
_MAX_REPLAYED: Final = 1000
"""The most pending pods with which dry runs start from the beginning of the simulation."""
_NO_SEARCH: Final = "too many groups wait to try changes for each: use berth explain podgroup"
_AT_THE_END: Final = "changes were tried on the end state: pods that this simulation placed may take the new room"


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
        final = _explainer(scheduler, api_group, options)
        first = None if start is None else _explainer(start.scheduler, api_group, options._replace(replay=True))
        view = _explained(final, first, key, pods) if index < most else None
        if view is not None:
            budget -= 1 + view.tried
            views.append(replace(view, time=""))
        uncreated = first.waiting().get(key, ()) if first is not None and not pods else ()
        members |= dict.fromkeys((pod.key for pod in (*pods, *uncreated)), (key, view))
    decisions = [_with_group(one, *members.get(one.pod, ("", None))) for one in decisions]
    return PendingGangs(tuple(views), decisions, [key for _, key, _ in waiting[most:]])


def _explained(
    final: GangExplainer, first: GangExplainer | None, key: str, pods: Sequence[PodInfo]
) -> GroupExplanation | None:
    """Explain a gang with the explainer of the `first` state if that applies, or else with that of the `final` one."""
    view = in_one_go(final.group(key, advise=False))
    if view is None or (view.result != UNSCHEDULABLE and not pods):
        return None
    if final.options.dry_runs <= 0:
        return replace(view, not_tried=(*view.not_tried, _NO_SEARCH))
    if view.result == UNSCHEDULABLE and first is not None:
        replayed = in_one_go(first.group(key))
        if replayed is not None and replayed.result == UNSCHEDULABLE:
            return replace(replayed, phase=view.phase, queue=view.queue)
    # A group that is not unschedulable has its minimum, and the question is what would place its next member.
    view = in_one_go(final.group(key)) if view.result == UNSCHEDULABLE else in_one_go(final.evaluate(pods[0])).group
    return replace(view, not_tried=(*view.not_tried, _AT_THE_END)) if view is not None and view.helps else view


def _explainer(scheduler: Scheduler, api_group: str, options: GroupOptions) -> GangExplainer:
    return next(one for one in gang_explainers(scheduler, options) if one.api_group == api_group)


def _with_group(decision: PodDecision, key: str, view: GroupExplanation | None) -> PodDecision:
    if not key or decision.node is not None:
        return decision
    if view is None:
        return replace(decision, pod_group=key)
    sentence = "; ".join([f"PodGroup {view.sentence}", *(blocker.sentence for blocker in view.blockers)])
    return replace(decision, pod_group=key, why_not=WhyNot(sentence=sentence))
