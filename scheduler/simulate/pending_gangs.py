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
_MAX_REPLAYED: Final = 1000
"""The most pending pods with which dry runs start from the beginning of the simulation."""
_AT_THE_END: Final = "changes were tried on the end state: pods that this simulation placed may take the new room"


class PendingGangs(NamedTuple):
    """The explanations, and the pods' decisions with their groups. `skipped` groups were beyond the limit on work."""

    explanations: tuple[GroupExplanation, ...]
    decisions: Sequence[PodDecision]
    skipped: tuple[str, ...]


def explain_gangs(
    simulation: Simulation, decisions: Sequence[PodDecision], world: World, again: Callable[[], Simulation]
) -> PendingGangs:
    """Explain the gangs that still wait after `simulation.run` has returned `decisions`.

    `again` builds a new simulation of `world`. Changes are tried on that, as if they had been in the input, where the
    pods that are scheduled before a gang may use them too. That is impossible if pods come and go during the run.
    """
    scheduler = simulation.scheduler
    waiting = [(one, key, pods) for one in gang_explainers(scheduler) for key, pods in sorted(one.waiting().items())]
    if not waiting:
        return PendingGangs((), decisions, ())
    pods_change = world.rollouts or world.draining or world.waits_for
    start = None if pods_change or len(decisions) > _MAX_REPLAYED else again()
    if start is not None:
        start.prepare()
    pending = len(decisions) if start is not None else sum(decision.node is None for decision in decisions)
    budget = max(_WORK_BUDGET // (pending + len(scheduler.state.nodes) // 10 + 1), _MIN_DRY_RUNS)
    views: list[GroupExplanation] = []
    members: dict[str, tuple[str, GroupExplanation | None]] = {}
    skipped = []
    for explainer, key, pods in waiting:
        view = None
        if budget > 0:
            options = GroupOptions(seconds=math.inf, dry_runs=min(budget, MAX_DRY_RUNS))
            view, names = _explained(scheduler, start, explainer.api_group, key, pods, options)
            budget -= 2 + (view.tried if view is not None else 0)
        else:
            names = []
            skipped.append(key)
        views += [replace(view, time="")] if view is not None else []
        members |= dict.fromkeys((pod.key for pod in (*pods, *names)), (key, view))
    return PendingGangs(
        tuple(views), [_with_group(one, *members.get(one.pod, ("", None))) for one in decisions], (*skipped,)
    )


def _explained(
    scheduler: Scheduler,
    start: Simulation | None,
    api_group: str,
    key: str,
    pods: Sequence[PodInfo],
    options: GroupOptions,
) -> tuple[GroupExplanation | None, Sequence[PodInfo]]:
    """Return a gang's explanation, and its members that the simulation never created."""
    final = _explainer(scheduler, api_group, options)
    view = in_one_go(final.group(key, advise=False))
    if view is None or view.result != UNSCHEDULABLE:
        # It has its minimum, or its attempts failed for a reason that dry runs do not model.
        return (in_one_go(final.evaluate(pods[0])).group if pods else None), ()
    if start is not None:
        first = _explainer(start.scheduler, api_group, options._replace(replay=True))
        if (replayed := in_one_go(first.group(key))) is not None and replayed.result == UNSCHEDULABLE:
            return replace(replayed, phase=view.phase, queue=view.queue), first.waiting().get(key, ())
    view = in_one_go(final.group(key))
    return view and replace(view, not_tried=(*view.not_tried, *([_AT_THE_END] if view.helps else []))), ()


def _explainer(scheduler: Scheduler, api_group: str, options: GroupOptions) -> GangExplainer:
    return next(one for one in gang_explainers(scheduler, options) if one.api_group == api_group)


def _with_group(decision: PodDecision, key: str, view: GroupExplanation | None) -> PodDecision:
    if not key or decision.node is not None:
        return decision
    if view is None:
        return replace(decision, pod_group=key)
    sentence = "; ".join([f"PodGroup {view.sentence}", *(blocker.sentence for blocker in view.blockers)])
    return replace(decision, pod_group=key, why_not=WhyNot(sentence=sentence))
