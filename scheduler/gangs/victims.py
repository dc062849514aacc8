"""Selects preemption victims in units: a pod, or a whole group whose disruption mode is `all`.

Source: pkg/scheduler/framework/preemption/types.go, util.go and podgrouppreemption.go.
"""

from __future__ import annotations

import math
from contextlib import contextmanager
from typing import TYPE_CHECKING, NamedTuple

from scheduler.api.sort_slice import sort_slice
from scheduler.cache.pods import NO_ROW
from scheduler.concurrency.suspension import checkpoint
from scheduler.framework.pod_groups import PodGroups
from scheduler.framework.status import PluginError
from scheduler.gangs.time_limits import OutOfTimeError

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Sequence

    from scheduler.cache.members import GroupKey
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.cache.what_if import WhatIf
    from scheduler.plugins.defaultpreemption.budgets import Budgets


class Unit(NamedTuple):
    """Pods that are evicted together. A lower `rank` means a more important unit.

    If `node` is set, the pods on other nodes cannot affect the preemptor.
    """

    rank: tuple[int, bool, int, float, int | str]
    pods: Sequence[PodInfo]
    node: str = ""

    @property
    def moved(self) -> Sequence[PodInfo]:
        """The pods that a trial removes and puts back."""
        return [pod for pod in self.pods if pod.node_name == self.node] if self.node else self.pods

    @property
    def key(self) -> str:
        """The UID of the first pod, which identifies the unit in a later attempt."""
        return self.pods[0].uid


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
    by_uid = state.release >= (1, 38)  # as in `importance.ranked`
    unstarted = math.inf if by_uid else now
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
        started = min(unstarted if member.start_time is None else member.start_time for member in together)
        tie = together[0].uid if by_uid else len(units) if started == now else 0
        units.append(Unit((-own, not pod.group, -len(together), started, tie), together))
    return units


def remove(units: Iterable[Unit], trial: WhatIf) -> None:
    """Take the units' pods off their nodes."""
    for unit in units:
        for pod in unit.moved:
            checkpoint()
            trial.remove(pod)


@contextmanager
def without(state: ClusterState, units: Iterable[Unit], keep_alive: Callable[[], None]) -> Iterator[WhatIf]:
    """Remove units for a trial that may put them back and remove them again, but changes no other pod.

    At the end, restoring the missing pods is cheaper than undoing each step. It yields to the event loop too, unless
    the attempt has failed or is cancelled.
    """
    with state.what_if() as trial:
        for unit in units:
            keep_alive()
            remove([unit], trial)
        removed = [pod for _, pod in trial.steps]

        def put_back() -> None:
            for pod in removed:
                if pod.row == NO_ROW:
                    keep_alive()
                    checkpoint()
                    trial.restore(pod)
            trial.steps.clear()

        try:
            yield trial
        except OutOfTimeError:
            put_back()
            raise
        put_back()


def reprieve(
    units: Sequence[Unit],
    budgets: Budgets,
    trial: WhatIf,
    fits: Callable[[Unit], bool],
    stays: dict[str, bool] | None = None,
) -> Victims:
    """Put each removed unit back if the preemptor then still `fits`, and return the others.

    Units that violate a budget go first, and otherwise the most important ones. `stays` receives each verdict by
    the unit's key. The units that it already has are not checked again, and those that stay must be in place.
    """
    stays = {} if stays is None else stays
    units = sort_slice(units, key=lambda unit: unit.rank)
    flags = iter(budgets.violating([pod for unit in units for pod in unit.pods]))
    charged = [(sum(next(flags) for _ in unit.pods), unit) for unit in units]
    victims, violations = [], 0
    for violated, unit in sorted(charged, key=lambda pair: not pair[0]):
        checkpoint()
        if (key := unit.key) not in stays:
            for pod in unit.moved:
                trial.restore(pod)
            stays[key] = fits(unit)
            if not stays[key]:
                remove([unit], trial)
        if not stays[key]:
            victims.append(unit)
            violations += violated
    victims = sort_slice(victims, key=lambda unit: unit.rank)
    pods = tuple(pod for unit in victims for pod in unit.pods)
    return Victims(pods, violations, sum(bool(unit.pods[0].group) for unit in victims))
