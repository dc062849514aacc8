"""Picks the preemption candidate with the lowest cost (preemption.go, pickOneNodeForPreemption)."""

from __future__ import annotations

import math
from functools import lru_cache
from typing import TYPE_CHECKING, Final, NamedTuple

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.framework.interface import Eviction

_MEMO_KEY: Final = "static_cost"
_OFFSET: Final = 2**31
"""Added to each priority in a sum, so that negative priorities cannot make more victims look cheaper."""


class Cost(NamedTuple):
    """The cost of a candidate. Costs compare field by field, and lower is better.

    - `violations`: the number of budget violations.
    - `highest`: the first victim's priority, which is the highest unless an extender chose the victims.
    - `total`: the sum of the priorities, each relative to the lowest possible priority.
    - `victims`: the number of victims.
    - `age`: the earliest start time among the highest-priority victims, in Unix seconds, negated.
    """

    violations: int
    highest: int
    total: int
    victims: int
    age: float


def best(candidates: Sequence[Eviction], now: float) -> list[Eviction]:
    """Return the candidates that tie for the lowest cost."""
    costs: list[_StaticCost] = [candidate.memo.get(_MEMO_KEY) or _static_cost(candidate) for candidate in candidates]
    distinct = dict(zip(map(id, costs), costs, strict=True))
    if len(distinct) == 1:  # the common case
        return list(candidates)
    least = min(static.price for static in distinct.values())
    ages = {one: _age(static, now) for one, static in distinct.items() if static.price == least}
    youngest = min(ages.values())
    return [candidate for candidate, static in zip(candidates, costs, strict=True) if ages.get(id(static)) == youngest]


def cost_of(candidate: Eviction, now: float) -> Cost:
    """Return the cost of a candidate."""
    static: _StaticCost = candidate.memo.get(_MEMO_KEY) or _static_cost(candidate)
    return Cost(*static.price, _age(static, now))


class _StaticCost(NamedTuple):
    """The time-independent part of a `Cost`.

    `price` is every field but the age. `oldest` is the earliest start time among the highest-priority victims (infinite
    if none has started), and `idle` is whether any of them has not started.
    """

    price: tuple[int, int, int, int]
    oldest: float
    idle: bool


def _static_cost(candidate: Eviction) -> _StaticCost:
    """Compute the time-independent cost and cache it on the candidate."""
    victims = candidate.victims
    highest = max(pod.priority for pod in victims)
    starts = [pod.start_time for pod in victims if pod.priority == highest]
    oldest = min((start for start in starts if start is not None), default=math.inf)
    total = sum(pod.priority + _OFFSET for pod in victims)
    static = _StaticCost((candidate.violations, victims[0].priority, total, len(victims)), oldest, None in starts)
    candidate.memo[_MEMO_KEY] = static = _intern(static)
    return static


@lru_cache(maxsize=1024)
def _intern(static: _StaticCost) -> _StaticCost:
    """Intern a value, so that equal values can be compared by identity."""
    return static


def _age(static: _StaticCost, now: float) -> float:
    return -min(static.oldest, now) if static.idle else -static.oldest
