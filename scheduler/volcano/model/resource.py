"""Volcano's resource arithmetic, on immutable values.

Memory is in bytes and `pods` is a count. Everything else, including GPUs and ephemeral storage, is in thousandths.
Source: volcano pkg/scheduler/api/resource_info.go.
"""

from __future__ import annotations

import math
import sys
from typing import TYPE_CHECKING, Final

from scheduler.api.quantity import milli_value, parse, value
from scheduler.api.resource_names import CPU, EPHEMERAL_STORAGE, MEMORY, PODS, is_scalar

if TYPE_CHECKING:
    from collections.abc import ItemsView, Iterable, Mapping

TOLERANCE: Final = 0.1
UNLIMITED: Final = sys.float_info.max
MAX_AMOUNT: Final = 2.0**63
"""Parsed amounts saturate here, where Volcano's overflow."""
_NO_LIMIT: Final = 2**62


def scale_of(name: str) -> int:
    """Return how many of Volcano's units make one whole unit of the resource (a core, a byte, a device)."""
    return 1 if name in (MEMORY, PODS) else 1000


def _is_counted(name: str) -> bool:
    return name in (CPU, MEMORY, PODS, EPHEMERAL_STORAGE) or (is_scalar(name) and not name.startswith("count/"))


def _parse_amount(name: str, text: str) -> float:
    approximate = parse(text).approximate() * scale_of(name)
    if abs(approximate) >= MAX_AMOUNT:
        return math.copysign(MAX_AMOUNT, approximate)
    return float(value(text) if scale_of(name) == 1 else milli_value(text))


class Resource:
    """Amounts by resource name. CPU and memory are always present; a missing amount reads as zero."""

    __slots__ = ("_amounts",)

    def __init__(self, amounts: Mapping[str, float]) -> None:
        """Wrap amounts that are already in Volcano's units."""
        self._amounts = {CPU: 0.0, MEMORY: 0.0, **amounts}

    @classmethod
    def parse(cls, quantities: Mapping[str, str]) -> Resource:
        """Convert a Kubernetes resource list, without the names that Volcano ignores. Raises QuantityError."""
        return cls({name: _parse_amount(name, text) for name, text in quantities.items() if _is_counted(name)})

    @classmethod
    def from_counts(cls, counts: Mapping[str, float]) -> Resource:
        """Convert amounts in the cache's units: millicores for CPU, whole units for everything else."""
        return cls({n: float(c if n == CPU else c * scale_of(n)) for n, c in counts.items() if _is_counted(n)})

    @classmethod
    def total(cls, resources: Iterable[Resource]) -> Resource:
        """Return the sum."""
        amounts: dict[str, float] = {}
        for resource in resources:
            for name, amount in resource.items():
                amounts[name] = amounts.get(name, 0.0) + amount
        return cls(amounts)

    def items(self) -> ItemsView[str, float]:
        """Return the (name, amount) pairs, CPU and memory first."""
        return self._amounts.items()

    def get(self, name: str, default: float = 0.0) -> float:
        """Return the amount of one resource."""
        return self._amounts.get(name, default)

    def names(self) -> list[str]:
        """Return the names whose amount is not negligible."""
        return [name for name, amount in self.items() if amount >= TOLERANCE]

    def requested(self) -> list[str]:
        """Return the names that queue limits apply to: those with a positive amount, except `pods`."""
        return [name for name, amount in self.items() if amount > 0 and name != PODS]

    def is_empty(self) -> bool:
        """Return whether every amount except `pods` is negligible."""
        return all(amount < TOLERANCE or name == PODS for name, amount in self.items())

    def exceeding(self, limit: Resource) -> list[str]:
        """Return the names whose amount is above the limit by at least the tolerance."""
        return [name for name, amount in self.items() if amount - limit.get(name) >= TOLERANCE]

    def fits(self, limit: Resource) -> bool:
        """Return whether every amount is within the limit, with tolerance (Volcano's LessEqual)."""
        return not self.exceeding(limit)

    def excess(self, other: Resource) -> Resource:
        """Return the amounts above `other`. Names with no excess are left out (Volcano's ExceededPart)."""
        return Resource({name: amount for name, amount in (self - other).items() if amount > 0})

    def capped(self, limit: Resource, *, missing: float = UNLIMITED) -> Resource:
        """Return these amounts cut to the limit, which is `missing` for the names that it lacks."""
        return Resource({name: min(amount, limit.get(name, missing)) for name, amount in self.items()})

    def at_least(self, floor: Resource) -> Resource:
        """Return the larger amount for every name in either value."""
        return Resource(self._amounts | {name: max(amount, self.get(name)) for name, amount in floor.items()})

    def share_of(self, whole: Resource) -> float:
        """Return the dominant share: the largest fraction of any resource that `whole` has."""
        return max([0.0] + [self.get(name) / amount for name, amount in whole.items() if amount >= TOLERANCE])

    def __contains__(self, name: str) -> bool:
        """Return whether the name is present, even with a zero amount."""
        return name in self._amounts

    def __add__(self, other: Resource) -> Resource:
        """Return the sum."""
        result = Resource(self._amounts)
        amounts = result._amounts
        for name, amount in other._amounts.items():
            amounts[name] = amounts.get(name, 0.0) + amount
        return result

    def __sub__(self, other: Resource) -> Resource:
        """Return the difference, which may be negative."""
        return self + other * -1.0

    def __mul__(self, factor: float) -> Resource:
        """Return every amount times the factor."""
        return Resource({name: amount * factor for name, amount in self._amounts.items()})

    def __eq__(self, other: object) -> bool:
        """Compare exactly. A missing name differs from a zero amount."""
        return isinstance(other, Resource) and self._amounts == other._amounts

    def __hash__(self) -> int:
        """Hash the amounts."""
        return hash(frozenset(self.items()))

    def __repr__(self) -> str:
        """Show the amounts."""
        return f"Resource({self._amounts})"


EMPTY: Final = Resource({})


def api_amounts(resource: Resource) -> dict[str, int]:
    """Convert to the API's units, without `pods` and without zero or unlimited amounts."""
    return {
        name: round(amount if name == CPU else amount / scale_of(name))
        for name, amount in resource.items()
        if name != PODS and 0 < amount < _NO_LIMIT
    }
