"""Selects victims on one node: removes all lower-priority pods, then reprieves each one if the preemptor still fits.

Source: pkg/scheduler/framework/plugins/defaultpreemption/default_preemption.go, SelectVictimsOnNode.
"""

from __future__ import annotations

from functools import partial
from itertools import compress
from typing import TYPE_CHECKING, Final

from scheduler.framework.importance import by_importance, ranked
from scheduler.framework.interface import Eviction
from scheduler.framework.runtime.filtering import competing_nominations, try_row
from scheduler.framework.status import Status, error, unresolvable
from scheduler.plugins.defaultpreemption import messages
from scheduler.plugins.defaultpreemption.eligibility import possible_victims
from scheduler.version import BASE_RELEASE, Release

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.framework.cycle import Cycle
    from scheduler.plugins.defaultpreemption.budgets import Budgets
    from scheduler.plugins.defaultpreemption.filters import DryRunFilters

NO_VICTIMS: Final = unresolvable(messages.NO_VICTIMS)


class Order:
    """A node's potential victims in reprieve order. The first `violating` of `pods` violate a budget."""

    __slots__ = ("_evictions", "_ranked", "_release", "pods", "violating")

    def __init__(
        self, possible: Sequence[PodInfo], budgets: Budgets, now: float, release: Release = BASE_RELEASE
    ) -> None:
        self._release = release
        pods = by_importance(ranked(possible, now, release))
        self.violating = 0
        if budgets:
            breaks = budgets.violating([one.pod for one in pods])
            self.violating = sum(breaks)
            if self.violating:
                pods = [
                    *(one for one, breaking in zip(pods, breaks, strict=True) if breaking),
                    *(one for one, breaking in zip(pods, breaks, strict=True) if not breaking),
                ]
        self._ranked = pods
        self._evictions: dict[tuple[bool, ...], Eviction | Status] = {}
        self.pods = [one.pod for one in pods]

    def eviction(self, node: str, victims: Sequence[bool]) -> Eviction | Status:
        """Return the eviction of the pods flagged in `victims`, or a status if none is flagged."""
        places = tuple(victims)
        known = self._evictions.get(places)
        if known is None:
            known = self._evictions[places] = self._eviction(node, places)
        return known

    def _eviction(self, node: str, victims: Sequence[bool]) -> Eviction | Status:
        pods = list(compress(self._ranked, victims))
        if not pods:
            return no_victim_needed(node, self._release)
        if 0 < self.violating < len(self.pods):
            pods = by_importance(pods)
        return Eviction(node, tuple(one.pod for one in pods), sum(victims[: self.violating]))


def no_victim_needed(node: str, release: Release) -> Status:
    """Return the status of a node on which the pod fits with every victim reprieved. Before 1.38 it is an error."""
    return NO_VICTIMS if release >= (1, 38) else error(messages.no_victim_needed(node))


def select_victims(cycle: Cycle, filters: DryRunFilters, row: int, budgets: Budgets, now: float) -> Eviction | Status:
    """Return the eviction that makes the pod fit on the node, or the rejection. The state is left unchanged."""
    possible = possible_victims(cycle, row)
    if not possible:
        return NO_VICTIMS
    node = cycle.state.nodes.name(row)
    rivals = competing_nominations(cycle, node)
    verdict = partial(filters.verdict, row)
    with cycle.state.what_if() as trial:
        for pod in possible:
            trial.remove(pod)
        status = try_row(cycle, trial, rivals, row, verdict)
        if status is not None:
            return status
        order = Order(possible, budgets, now, cycle.state.release)
        victims = []
        for pod in order.pods:
            trial.restore(pod)
            victims.append(try_row(cycle, trial, rivals, row, verdict) is not None)
            if victims[-1]:
                trial.remove(pod)
    return order.eviction(node, victims)
