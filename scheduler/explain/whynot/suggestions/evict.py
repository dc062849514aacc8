"""Suggests evicting the least important pods that would make room, chosen as preemption would."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np
from msgspec.structs import replace

from scheduler.cache.pods import PodInfo  # noqa: TC001 - a NamedTuple's annotations are looked up
from scheduler.explain.preemption import priority_needed
from scheduler.explain.whynot.nearest import things_missing
from scheduler.framework.explain.explainers import filter_explainers
from scheduler.framework.explain.interface import FilterExplainer
from scheduler.framework.explain.removal import COST_PER_POD, is_of_node, removal
from scheduler.framework.explain.suggestion import Option, Suggestion
from scheduler.framework.explain.wording import listed
from scheduler.framework.importance import by_importance, ranked
from scheduler.framework.runtime.filtering import filter_row
from scheduler.framework.status import Code

if TYPE_CHECKING:
    from collections.abc import Collection, Iterator, Sequence

    from scheduler.api.objects import Pod
    from scheduler.framework.explain.survey import Survey

_PRIORITY_COST: Final = 45
_POLICY_COST: Final = 18
_REPLICA_COST: Final = 30
_MAX_NODES: Final = 8
_MAX_VICTIMS: Final = 5
_MAX_USER_PRIORITY: Final = 1_000_000_000
"""The highest priority that a user-defined PriorityClass can have."""


class Victims(NamedTuple):
    """The fewest, least important pods to remove from a node.

    Removing them satisfies the plugins in `solves`. The plugins in `left` still reject the node.
    """

    pods: tuple[PodInfo, ...]
    solves: frozenset[str]
    left: frozenset[str]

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
    distance = things_missing(survey)
    order = np.argsort(distance, kind="stable")[: 4 * _MAX_NODES].tolist()
    rows = [
        row for row in order if np.isfinite(distance[row]) and _blocked_by_pods(survey, row) and possible(survey, row)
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
    """Return the pods that can be removed permanently, which excludes those that belong to the node."""
    return [
        pod
        for pod in survey.state.pods.on_node(survey.state.nodes.name(row))
        if not pod.terminating and not is_of_node(pod)
    ]


def victims(survey: Survey, node: str) -> Iterator[Victims]:
    """Return the pods to remove from a node; none if removal does not help or takes too many."""
    row = survey.state.nodes.rows.get(node)
    if row is None or survey.refusal is not None:
        return
    plugins = {status.plugin for status in survey.statuses(row)}
    left = plugins & _ignoring_pods(survey)
    pods = _victims(survey, row, left)
    if 0 < len(pods) <= _MAX_VICTIMS:
        yield Victims(tuple(pods), frozenset(plugins - left), frozenset(left))


def _victims(survey: Survey, row: int, left: Collection[str]) -> list[PodInfo]:
    """Remove all pods, then restore them by importance while the pod still fits (SelectVictimsOnNode)."""
    cycle = survey.cycle
    filters = [plugin for plugin in cycle.filters if plugin.name not in left]
    with survey.state.what_if() as trial:
        pods = possible(survey, row)
        for pod in pods:
            trial.remove(pod)
        if filter_row(cycle, filters, row) is not None:
            return []
        removed = []
        for one in by_importance(ranked(pods, time.time())):
            trial.restore(one.pod)
            if filter_row(cycle, filters, row) is not None:
                trial.remove(one.pod)
                removed.append(one.pod)
        return removed


def options(survey: Survey, found: Sequence[Victims]) -> Iterator[Option]:
    """Suggest the cheapest eviction for each set of remaining rejections, and ways to trigger preemption."""
    pod = survey.pod
    best: dict[frozenset[str], Victims] = {}
    for one in sorted(found, key=lambda one: one.rank(pod)):
        best.setdefault(one.left, one)
    for one in best.values():
        change = removal(one.pods, solves=one.solves)
        yield (replace(change, cost=change.cost + _REPLICA_COST) if one.alike(pod) else change,)
        if not one.left and not one.alike(pod):
            yield from ((change,) for change in _by_priority(survey, one.pods, one.solves))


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
