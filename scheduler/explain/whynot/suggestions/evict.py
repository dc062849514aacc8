"""Suggests evicting the fewest pods that would make room, or the least important ones, as preemption would."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Final, NamedTuple

from msgspec.structs import replace

from scheduler.cache.pods import PodInfo  # noqa: TC001 - a NamedTuple's annotations are looked up
from scheduler.explain.preemption import priority_needed
from scheduler.explain.whynot.nearest import nearest_rows, nearest_siblings
from scheduler.framework.explain.explainers import filter_explainers
from scheduler.framework.explain.interface import FilterExplainer
from scheduler.framework.explain.removal import COST_PER_POD, can_remove, removal
from scheduler.framework.explain.suggestion import Option, Suggestion
from scheduler.framework.explain.trials import fewest
from scheduler.framework.explain.wording import listed
from scheduler.framework.importance import by_importance, ranked
from scheduler.framework.runtime.filtering import filter_row
from scheduler.framework.status import Code

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

    from scheduler.api.objects import Pod
    from scheduler.framework.explain.survey import Survey

_PRIORITY_COST: Final = 45
_POLICY_COST: Final = 18
_REPLICA_COST: Final = 30
_MAX_NODES: Final = 8
_MAX_VICTIMS: Final = 5
_MAX_ALTERNATIVES: Final = 3
_MAX_USER_PRIORITY: Final = 1_000_000_000
"""The highest priority that a user-defined PriorityClass can have."""


class Victims(NamedTuple):
    """Pods to remove from a node, none of which can be spared.

    Removing them satisfies the plugins in `solves`. The plugins in `left` still reject the node. `preempted` says that
    preemption would choose them.
    """

    pods: tuple[PodInfo, ...]
    solves: frozenset[str]
    left: frozenset[str]
    preempted: bool = True

    def rank(self, pod: PodInfo) -> tuple[bool, int, int, int]:
        """Return a sort key for the disruption. Sets with replicas of the pod come last."""
        priorities = [victim.priority for victim in self.pods]
        return self.alike(pod), max(priorities), len(priorities), sum(priorities)

    def alike(self, pod: PodInfo) -> bool:
        """Return whether any victim looks like a replica of the pod: same namespace and same non-empty labels."""
        label_class = pod.shape.label_class
        return bool(label_class.labels) and any(victim.shape.label_class is label_class for victim in self.pods)


def nodes_to_try(survey: Survey) -> list[str]:
    """Return the nearest misses on which evictions would leave at most one rejection."""
    if survey.refusal is not None:
        return []
    rows = [
        row for row in nearest_rows(survey, 4 * _MAX_NODES) if _blocked_by_pods(survey, row) and possible(survey, row)
    ]
    return [survey.state.nodes.name(row) for row in rows[:_MAX_NODES]]


def _ignoring_pods(survey: Survey) -> set[str]:
    """Return the plugins whose verdict no eviction changes, but another suggestion may."""
    return {name for name, one in filter_explainers(survey, FilterExplainer).items() if one.ignores_other_pods}


def _blocked_by_pods(survey: Survey, row: int) -> bool:
    statuses = survey.statuses(row)
    by_pods = [status for status in statuses if status.code is Code.UNSCHEDULABLE]
    others = [status for status in statuses if status.code is not Code.UNSCHEDULABLE]
    return bool(by_pods) and len(others) <= 1 and all(status.plugin in _ignoring_pods(survey) for status in others)


def possible(survey: Survey, row: int) -> list[PodInfo]:
    """Return the pods whose removal may be advised."""
    return [pod for pod in survey.state.pods.on_node(survey.state.nodes.name(row)) if can_remove(pod, survey.pod)]


def victims(survey: Survey, node: str) -> Iterator[Victims]:
    """Yield the least important pods to remove from a node, and the fewest if those differ. Large sets are left out."""
    row = survey.state.nodes.rows.get(node)
    if row is None or survey.refusal is not None:
        return
    plugins = {status.plugin for status in survey.statuses(row)}
    left = plugins & _ignoring_pods(survey)
    filters = [plugin for plugin in survey.cycle.filters if plugin.name not in left]

    def fits() -> bool:
        return filter_row(survey.cycle, filters, row) is None

    pods = [one.pod for one in by_importance(ranked(possible(survey, row), time.time(), survey.cycle.state.release))]
    unimportant = _victims(survey, pods, fits)
    if 0 < len(unimportant) <= _MAX_VICTIMS:
        yield Victims(tuple(unimportant), frozenset(plugins - left), frozenset(left))
    if len(few := _fewest_victims(survey, pods, unimportant, fits)) < min(len(unimportant), _MAX_VICTIMS + 1):
        yield Victims(tuple(few), frozenset(plugins - left), frozenset(left), preempted=False)


def _victims(survey: Survey, pods: Sequence[PodInfo], fits: Callable[[], bool]) -> list[PodInfo]:
    """Remove all the pods, then restore them in order while the pod still fits (SelectVictimsOnNode)."""
    with survey.state.what_if() as trial:
        for pod in pods:
            trial.remove(pod)
        if not fits():
            return []
        removed = []
        for pod in pods:
            trial.restore(pod)
            if not fits():
                trial.remove(pod)
                removed.append(pod)
        return removed


def _fewest_victims(
    survey: Survey, pods: Sequence[PodInfo], known: Sequence[PodInfo], fits: Callable[[], bool]
) -> Sequence[PodInfo]:
    """Return a set of victims that is smaller than `known`, without system pods, or else `known`."""
    if len(known) < 2:
        return known
    wanted = survey.pod.usage.requests

    def size(pod: PodInfo) -> float:
        return sum(min(pod.usage.requests.get(name, 0) / amount, 1) for name, amount in wanted.items() if amount)

    def is_enough(some: Sequence[PodInfo]) -> bool:
        with survey.state.what_if() as trial:
            for pod in some:
                trial.remove(pod)
            return fits()

    smallest_first = sorted((pod for pod in pods if pod.priority <= _MAX_USER_PRIORITY), key=size)
    large = _victims(survey, smallest_first, fits)
    return fewest(smallest_first[::-1], min(known, large or known, key=len), is_enough)


def options(survey: Survey, found: Sequence[Victims]) -> Iterator[Option]:
    """For each set of remaining rejections, suggest the smallest and the least disruptive eviction, and preemption."""
    pod = survey.pod
    by_left: dict[frozenset[str], list[Victims]] = {}
    for one in sorted(found, key=lambda one: one.rank(pod)):
        by_left.setdefault(one.left, []).append(one)
    for ranking in by_left.values():
        by_count = sorted(ranking, key=lambda one: (one.alike(pod), len(one.pods)))
        for order in (by_count, ranking) if by_count[0] is not ranking[0] else (ranking,):
            yield tuple(_removal(pod, one) for one in order[:_MAX_ALTERNATIVES])
    preempted = next((one for one in by_left.get(frozenset(), ()) if one.preempted), None)
    if preempted is not None and not preempted.alike(pod) and not _may_preempt_siblings(survey):
        yield from ((change,) for change in _by_priority(survey, preempted.pods, preempted.solves))


def _removal(pod: PodInfo, one: Victims) -> Suggestion:
    change = removal(one.pods, solves=one.solves)
    return replace(change, cost=change.cost + _REPLICA_COST) if one.alike(pod) else change


def _may_preempt_siblings(survey: Survey) -> bool:
    """Return whether the pod's application runs where preemption can help. With a higher priority, it evicts itself."""
    statuses = (survey.statuses(row) for row, _ in nearest_siblings(survey))
    return any(all(status.code is Code.UNSCHEDULABLE for status in each) for each in statuses)


def _by_priority(survey: Survey, pods: Sequence[PodInfo], solves: frozenset[str]) -> Iterator[Suggestion]:
    """Suggest a priority or policy with which the pod would preempt these pods."""
    needed = priority_needed(survey.profile, survey.cycle, pods)
    if needed is None:
        return
    pod, highest = survey.pod, needed - 1
    targets = f"{listed([victim.key for victim in pods])} on {pods[0].node_name}"
    details = {"pods": ",".join(victim.key for victim in pods)}
    if pod.priority > highest:
        if pod.preemption_policy == "Never":
            yield Suggestion(
                kind="preemptionPolicy",
                details={**details, "preemptionPolicy": "PreemptLowerPriority"},
                cost=_POLICY_COST,
                what=lambda _: f"preemptionPolicy: PreemptLowerPriority, which would let it preempt {targets},",
                solves=solves,
                pod=_preempting,
                gone=tuple(pods),
                evicts=True,
            )
        return
    if highest >= _MAX_USER_PRIORITY:
        return
    never = pod.preemption_policy == "Never"
    also = " and preemptionPolicy: PreemptLowerPriority" if never else ""
    yield Suggestion(
        kind="raisePriority",
        details={**details, "priority": str(highest + 1)},
        cost=_PRIORITY_COST + COST_PER_POD * len(pods),
        what=lambda _: f"a priority above {highest}{also}, which would preempt {targets},",
        solves=solves,
        pod=lambda pod: _preempting(replace(pod, spec=replace(pod.spec, priority=highest + 1))),
        gone=tuple(pods),
        evicts=True,
    )


def _preempting(pod: Pod) -> Pod:
    return replace(pod, spec=replace(pod.spec, preemption_policy="PreemptLowerPriority"))
