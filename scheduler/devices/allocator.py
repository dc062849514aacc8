"""Runs searches, and shares each outcome between all nodes and attempts that pose the same problem."""

from __future__ import annotations

import hashlib
from typing import TYPE_CHECKING, Final, TypeVar

import msgspec

from scheduler.devices.matches import MatchCache
from scheduler.devices.plan import Plan
from scheduler.devices.problem import problem_of
from scheduler.devices.solver import Solver

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.api.devices import ResourceClaim
    from scheduler.api.node import Node
    from scheduler.devices.pools import PoolView
    from scheduler.devices.problem import Problem
    from scheduler.devices.requests import Request
    from scheduler.devices.selectors import SelectorCache
    from scheduler.devices.solver import Outcome
    from scheduler.devices.usage import Usage

K = TypeVar("K")
V = TypeVar("V")

_MAX_PLANS: Final = 256
_MAX_OUTCOMES: Final = 1 << 13
_MAX_UNFINISHED: Final = 16


class Allocator:
    """Keeps the most recently used plans, outcomes and interrupted searches. `searches` counts the new ones."""

    def __init__(self, usage: Usage, selectors: SelectorCache) -> None:
        self._usage = usage
        self._matches = MatchCache(selectors)
        self._plans: dict[bytes, Plan] = {}
        self._outcomes: dict[tuple[bytes, Problem], Outcome] = {}
        self._unfinished: dict[tuple[bytes, Problem], Solver] = {}
        self.searches = 0

    def plan(self, claims: Sequence[ResourceClaim], requests: Sequence[list[list[Request]]]) -> Plan:
        """Return the plan for claims with these `alternatives`. Raises AllocationError."""
        classes = {each.spec.device_class_name: each.device_class.spec for own in requests for r in own for each in r}
        key = hashlib.sha256(msgspec.json.encode(([claim.spec for claim in claims], classes))).digest()
        plan = self._plans.pop(key) if key in self._plans else Plan(key, claims, requests)
        return _keep(self._plans, key, plan, _MAX_PLANS)

    def problem(self, plan: Plan, node: Node, views: Sequence[PoolView], tick: Callable[[], None]) -> Problem:
        """Return the problem that a plan poses on a node with these pools. Raises AllocationError."""
        return problem_of(plan, node, views, self._usage, self._matches, tick)

    def solve(self, plan: Plan, problem: Problem, tick: Callable[[], None]) -> Outcome:
        """Return a problem's outcome. If `tick` raises, the next call for an equal problem continues the search."""
        key = plan.key, problem
        outcome = self._outcomes.pop(key, None)
        if outcome is None:
            solver = self._unfinished.pop(key, None) if self._unfinished else None
            if solver is None:
                solver = Solver(plan, problem)
                self.searches += 1
            try:
                outcome = solver.run(tick)
            except Exception:
                if solver.interrupted:
                    _keep(self._unfinished, key, solver, _MAX_UNFINISHED)
                raise
        return _keep(self._outcomes, key, outcome, _MAX_OUTCOMES)


def _keep(cache: dict[K, V], key: K, value: V, size: int) -> V:
    """Store a value as the newest, and drop the oldest if there are too many."""
    cache[key] = value
    if len(cache) > size:
        del cache[next(iter(cache))]
    return value
