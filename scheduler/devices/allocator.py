"""Runs searches, and shares each outcome between all nodes and attempts that pose the same problem."""

from __future__ import annotations

import hashlib
import math
from functools import partial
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
    from scheduler.devices.matches import Matches
    from scheduler.devices.plan import Criteria
    from scheduler.devices.pools import PoolView
    from scheduler.devices.problem import Problem
    from scheduler.devices.requests import Request
    from scheduler.devices.selectors import SelectorCache
    from scheduler.devices.solver import Outcome
    from scheduler.devices.usage import Usage

K = TypeVar("K")
V = TypeVar("V")

_FIRST_EVALUATIONS: Final = 4
_MAX_PLANS: Final = 256
_MAX_SIZE: Final = 1 << 18
"""The total size of the problems whose outcomes are kept. That is about 30 MiB, or 10,000 typical problems."""
_MAX_UNFINISHED: Final = 16


class Allocator:
    """Keeps recent plans, outcomes and interrupted searches. `searches` counts those that it has started."""

    def __init__(self, usage: Usage, selectors: SelectorCache) -> None:
        self._usage = usage
        self._selectors = selectors
        self.matches = MatchCache(selectors)
        self._plans: dict[bytes, Plan] = {}
        self._outcomes: dict[tuple[bytes, Problem], Outcome] = {}
        self._unfinished: dict[tuple[bytes, Problem], Solver] = {}
        self._size = 0
        self.searches = 0

    def plan(self, claims: Sequence[ResourceClaim], requests: Sequence[list[list[Request]]]) -> Plan:
        """Return the plan for claims with these `alternatives`. Raises AllocationError."""
        classes = {each.spec.device_class_name: each.device_class.spec for own in requests for r in own for each in r}
        key = hashlib.sha256(msgspec.json.encode(([claim.spec for claim in claims], classes))).digest()
        plan = self._plans.pop(key) if key in self._plans else Plan(key, claims, requests)
        return _keep(self._plans, key, plan, _MAX_PLANS)

    def solve(
        self, plan: Plan, node: Node, views: Sequence[PoolView], tick: Callable[[], None]
    ) -> tuple[Problem, Outcome]:
        """Return the problem that a plan poses on a node with these pools, and its outcome. Raises AllocationError.

        If `tick` raises, the next call for an equal problem continues the search. Selectors can be slow, so only a few
        run in advance. Each time that the search reaches a device whose selectors have not run, twice as many follow.
        """
        evaluations, needed = _FIRST_EVALUATIONS, None
        while True:
            match = partial(self._match, self._selectors.evaluations + evaluations, needed, tick)
            problem = problem_of(plan, node, views, self._usage, match)
            outcome = self._outcome(plan, problem, tick)
            if outcome.culprit is None:
                return problem, outcome
            option, device = outcome.culprit
            if not problem.offers[option.criteria].unknown >> device & 1:
                return problem, outcome
            evaluations, needed = 2 * evaluations, plan.criteria[option.criteria]

    def _match(
        self,
        limit: float,
        only: Criteria | None,
        tick: Callable[[], None],
        criteria: Criteria,
        view: PoolView,
        wanted: int,
    ) -> Matches:
        if criteria.needs_all:
            limit = math.inf
        elif only is not None and only is not criteria:
            limit = 0
        return self.matches.of(criteria, view, wanted, limit, tick)

    def _outcome(self, plan: Plan, problem: Problem, tick: Callable[[], None]) -> Outcome:
        key = plan.key, problem
        outcome = self._outcomes.get(key)
        if outcome is not None:
            return outcome
        solver = self._unfinished.pop(key, None) if self._unfinished else None
        if solver is None:
            solver = Solver(plan, problem)
            self.searches += 1
        try:
            outcome = solver.run(tick)
        finally:
            if solver.interrupted:
                _keep(self._unfinished, key, solver, _MAX_UNFINISHED)
        if self._size >= _MAX_SIZE:
            self._outcomes.clear()
            self._size = 0
        self._outcomes[key] = outcome
        self._size += len(plan.steps) + problem.size
        return outcome


def _keep(cache: dict[K, V], key: K, value: V, size: int) -> V:
    """Store a value as the newest, and drop the oldest if there are too many."""
    cache[key] = value
    if len(cache) > size:
        del cache[next(iter(cache))]
    return value
