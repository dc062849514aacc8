"""The search for the devices of a pod's claims on one node, with kube-scheduler's allocation and errors."""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, Final

from scheduler.devices.picks import attribute_error
from scheduler.devices.pools import INVALID
from scheduler.devices.requests import MAX_RESULTS, AllocationError
from scheduler.devices.solver import Solver
from scheduler.devices.walk import Walk, constraint_error

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.devices.picks import Candidate
    from scheduler.devices.plan import Plan
    from scheduler.devices.problem import Problem
    from scheduler.devices.solver import Pick

__all__ = ["MAX_RESULTS", "Search"]

_EXPLAINED_STEPS: Final = 256


class Search(Walk):
    """One search, decided by the allocator. Only with `explain` does it fill in `furthest` and `rejections`."""

    @property
    def met_invalid_pool(self) -> bool:
        """Whether one of the node's pools is invalid."""
        return any(view.state == INVALID for view in self.views)

    def run(self) -> bool:
        """Return whether all claims can be allocated, with the devices in `picks.by_claim`. Raises AllocationError."""
        self.prepare()
        if self.rejections is not None and (found := self.walk(steps=_EXPLAINED_STEPS)) is not None:
            return found
        allocator = self._devices.allocator
        plan = allocator.plan(self.claims, self.requests)
        problem, outcome = allocator.solve(plan, self.node, self.views, self._tick)
        if outcome.culprit is not None:  # The error of a selector or a capacity is raised while it is evaluated again.
            (culprit,) = self._candidates([outcome.culprit])
            raise attribute_error(culprit, outcome.attribute) if outcome.attribute else constraint_error(culprit)
        if outcome.error:
            raise AllocationError(outcome.error)
        if outcome.picks is None and self.rejections is not None:
            self._explain(plan, problem)
        for candidate in self._candidates(outcome.picks or ()):
            self.picks.push(candidate)
        return outcome.picks is not None

    def _explain(self, plan: Plan, problem: Problem) -> None:
        """Find the first request that no choice for the earlier ones leaves room for, and walk only that one."""
        served, picks = 0, tuple["Pick", ...]()
        while served + 1 < len(plan.steps):
            outcome = Solver(plan, problem, served + 1).run(self._tick)
            if outcome.picks is None:
                break
            served, picks = served + 1, outcome.picks
        earlier = self._candidates(picks)
        for candidate in earlier:
            self.picks.push(candidate)
        with suppress(AllocationError):  # It has too many devices, which only made the earlier requests backtrack.
            self.walk(*plan.steps[served].options[0].position[:2], steps=_EXPLAINED_STEPS)
        for candidate in reversed(earlier):
            self.picks.pop(candidate)

    def _candidates(self, picks: Iterable[Pick]) -> list[Candidate]:
        entries = [(view, entry) for view in self.views for entry in view.devices]
        found = []
        for option, device in picks:
            claim, index, rank = option.position
            found.append(self._candidate(self.requests[claim][index][rank], *entries[device]))
        return found
