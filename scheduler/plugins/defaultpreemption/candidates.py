"""Finds the candidate nodes for preemption (preemption.go, findCandidates and DryRunPreemption)."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from scheduler.concurrency.suspension import checkpoint
from scheduler.framework.status import Code
from scheduler.plugins.defaultpreemption.filters import DryRunFilters
from scheduler.plugins.defaultpreemption.orders import KnownOrders
from scheduler.plugins.defaultpreemption.outcomes import BREAKING, REFUSED, Tried
from scheduler.plugins.defaultpreemption.victims import select_victims

if TYPE_CHECKING:
    from scheduler.config.args.default_preemption import DefaultPreemptionArgs
    from scheduler.framework.cycle import Cycle
    from scheduler.framework.diagnosis import Rejections
    from scheduler.framework.interface import Eviction
    from scheduler.framework.status import Status
    from scheduler.plugins.defaultpreemption.budgets import Budgets

Rows = npt.NDArray[np.intp]

_AT_ONCE: Final = 64
"""The minimum batch size, in nodes, after the first batch yielded too few candidates."""


def candidates_wanted(args: DefaultPreemptionArgs, nodes: int) -> int:
    """Return how many candidates to find among `nodes` potential nodes (calculateNumCandidates)."""
    share = nodes * args.min_candidate_nodes_percentage // 100
    return min(max(share, args.min_candidate_nodes_absolute), nodes)


class DryRun:
    """Simulates evictions node by node.

    - `candidates`: the nodes where preemption succeeds, up to `wanted` with budget violations and `wanted` without.
    - `helped`: the number of nodes where it succeeds.
    - `tried`: the number of nodes where it fails, by status.
    - `errors`: the messages of the Error statuses.
    """

    def __init__(
        self, cycle: Cycle, rejections: Rejections, budgets: Budgets, now: float, orders: KnownOrders | None = None
    ) -> None:
        self._cycle = cycle
        self._filters = DryRunFilters(cycle, rejections)
        self._budgets = budgets
        self._now = now
        self._orders = orders if orders is not None and orders.state is cycle.state else KnownOrders(cycle.state)
        self._kept = [0, 0]
        """The number of candidates without and with budget violations."""
        self.candidates: list[Eviction] = []
        self.helped = 0
        self.tried: Counter[Status] = Counter()
        self.errors: list[str] = []

    def run(self, rows: Rows, wanted: int) -> None:
        """Try the rows in order until there are `wanted` candidates and at least one violates no budget.

        If `wanted` is 0, try every row and store no candidate.
        """
        start, step = 0, wanted or len(rows)
        while start < len(rows):
            if self._take(self._outcomes(rows[start : start + step]), wanted):
                return
            start += step
            step = max(2 * (wanted - len(self.candidates)), _AT_ONCE)

    def reported(self) -> Counter[Status]:
        """Return `tried` as the failure message lists it."""
        return self.tried

    def _outcomes(self, rows: Rows) -> Tried:
        cycle, filters, budgets, now = self._cycle, self._filters, self._budgets, self._now
        if filters.columns_only:
            orders = self._orders.of(cycle, rows, budgets, now)
            return orders.outcomes_of(cycle).of(cycle, filters, rows, orders)
        outcomes = []
        for row in rows.tolist():
            checkpoint()
            outcomes.append(select_victims(cycle, filters, row, budgets, now))
        return Tried.of(outcomes)

    def _take(self, tried: Tried, wanted: int) -> bool:
        """Record outcomes in order until there are enough candidates; return whether there are."""
        helping = (tried.kinds != REFUSED).nonzero()[0]
        if not wanted or np.count_nonzero(tried.kinds == BREAKING):
            taken, end = self._choose(tried, helping.tolist(), wanted)
        else:  # no budget is violated, so take the first ones
            missing = max(wanted - len(self.candidates), 0 if self._kept[False] else 1)
            taken = helping[:missing].tolist()
            end = taken[-1] + 1 if len(taken) == missing else len(tried.kinds)
            self._kept[False] += len(taken)
        self.candidates += tried.outcomes[taken].tolist()
        self.helped += int(np.count_nonzero(helping < end))
        refusals: list[Status] = tried.outcomes[:end][tried.kinds[:end] == REFUSED].tolist()
        self.tried.update(refusals)
        self.errors += [refusal.message for refusal in refusals if refusal.code is Code.ERROR]
        return self._kept[False] > 0 and len(self.candidates) >= wanted

    def _choose(self, tried: Tried, helping: list[int], wanted: int) -> tuple[list[int], int]:
        """Return the positions in `helping` that become candidates, and the number of outcomes examined."""
        kept, known = self._kept, len(self.candidates)
        taken: list[int] = []
        for place in helping:
            breaking = tried.kinds.item(place) == BREAKING
            if kept[breaking] < wanted:
                kept[breaking] += 1
                taken.append(place)
            if kept[False] and known + len(taken) >= wanted:
                return taken, place + 1
        return taken, len(tried.kinds)
