"""Selects preemption victims in units: a pod, or a whole group whose disruption mode is `all`.

Source: pkg/scheduler/framework/preemption/types.go, util.go and podgrouppreemption.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from scheduler.api.sort_slice import sort_slice
from scheduler.cache.pods import NO_ROW
from scheduler.concurrency.suspension import checkpoint
from scheduler.framework.pod_groups import PodGroups
from scheduler.framework.status import PluginError

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Sequence

    from scheduler.cache.members import GroupKey
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.cache.what_if import WhatIf
    from scheduler.plugins.defaultpreemption.budgets import Budgets


class Unit(NamedTuple):
    """Pods that are evicted together. A lower `rank` means a more important unit."""

    rank: tuple[int, bool, int, float, int]
    pods: Sequence[PodInfo]


class Victims(NamedTuple):
    """The pods to evict, by importance, the budget violations among them, and the number of units from groups."""

    pods: tuple[PodInfo, ...]
    violations: int
    disruptions: int


def units_below(priority: int, pods: Iterable[PodInfo], state: ClusterState, now: float) -> list[Unit]:
    """Return the units of these pods that have a lower priority. A member has the priority of its group.

    Raises PluginError if a member's PodGroup is not known yet, since evicting it alone could break its gang.
    """
    groups, units = PodGroups(state), list[Unit]()
    seen: set[GroupKey] = set()
    for pod in pods:
        if pod.group and pod.priority < priority and groups.listing:
            raise PluginError("waiting for the list of PodGroups")
        group = groups.last_known(pod.group_key) if pod.group else None
        own = pod.priority if group is None else group.priority
        if own >= priority or pod.group_key in seen:
            continue
        together = [pod]
        if group is not None and group.disrupted_together:
            seen.add(group.key)
            members = state.members.of(group.key)
            placed = map(state.pods.get, (*members.live, *members.terminating))
            together = [member for member in placed if member is not None and member.row != NO_ROW]
        started = min(now if member.start_time is None else member.start_time for member in together)
        units.append(
            Unit((-own, not pod.group, -len(together), started, len(units) if started == now else 0), together)
        )
    return units


def remove(units: Iterable[Unit], trial: WhatIf) -> None:
    """Take the units' pods off their nodes."""
    for unit in units:
        checkpoint()
        for pod in unit.pods:
            trial.remove(pod)


def reprieve(units: Sequence[Unit], budgets: Budgets, trial: WhatIf, fits: Callable[[Unit], bool]) -> Victims:
    """Put each removed unit back if the preemptor then still `fits`, and return the others.

    Units that violate a budget go first, and otherwise the most important ones.
    """
    units = sort_slice(units, key=lambda unit: unit.rank)
    flags = iter(budgets.violating([pod for unit in units for pod in unit.pods]))
    charged = [(sum(next(flags) for _ in unit.pods), unit) for unit in units]
    victims, violations = [], 0
    for violated, unit in sorted(charged, key=lambda pair: not pair[0]):
        checkpoint()
        for pod in unit.pods:
            trial.restore(pod)
        if not fits(unit):
            remove([unit], trial)
            victims.append(unit)
            violations += violated
    victims = sort_slice(victims, key=lambda unit: unit.rank)
    pods = tuple(pod for unit in victims for pod in unit.pods)
    return Victims(pods, violations, sum(bool(unit.pods[0].group) for unit in victims))
