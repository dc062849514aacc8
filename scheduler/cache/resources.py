"""Allocatable and requested amounts of each resource, by node row."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from scheduler.api.int64 import MAX_INT64, MIN_INT64

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    from scheduler.cache.shapes import Usage

Int64s = npt.NDArray[np.int64]
Columns = tuple[Int64s, Int64s, Int64s, Int64s, Int64s]

CPU: Final = 0
MEMORY: Final = 1
EPHEMERAL_STORAGE: Final = 2


class ResourceColumns:
    """The amounts in a node table.

    - `allocatable`, `requested`: int64[R, capacity] in milli-CPU, bytes or counts. `resources` has the index of each
      name. Indices without a name hold zeros, and the last index never has a name.
    - `nonzero`: int64[2, capacity], CPU and memory requests with the scoring defaults for missing requests.
    - `allowed_pods`, `pod_count`: int64[capacity]. A node that runs a pod of unknown usage allows no pods.

    A resource has an index while a node offers it, so pods cannot make the matrices grow. Sums saturate instead of
    wrapping. What the matrices do not hold for either reason is stored sparsely, so that removing a pod is exact.
    """

    def __init__(self, capacity: int) -> None:
        self.capacity = capacity
        self.resources: dict[str, int] = {"cpu": CPU, "memory": MEMORY, "ephemeral-storage": EPHEMERAL_STORAGE}
        self.resources_version = 0
        """Changes whenever `resources` does."""
        self.allocatable: Int64s = np.zeros((len(self.resources) + 1, capacity), np.int64)
        self.requested: Int64s = np.zeros_like(self.allocatable)
        self.nonzero: Int64s = np.zeros((2, capacity), np.int64)
        self.allowed_pods: Int64s = np.zeros(capacity, np.int64)
        self.pod_count: Int64s = np.zeros(capacity, np.int64)
        self._columns: Columns | None = None
        self._permanent = set(self.resources)
        self._offers: Counter[str] = Counter()
        self._remainders: dict[str | int, dict[int, int]] = {}
        """Amounts that are not in the matrices, by resource name (or index into `nonzero`) and row."""
        self._pod_limits: dict[int, int] = {}
        self._unknown: Counter[int] = Counter()

    @property
    def columns(self) -> Columns:
        """The current `allocatable`, `requested`, `nonzero`, `allowed_pods` and `pod_count`."""
        if self._columns is None:
            self._columns = (self.allocatable, self.requested, self.nonzero, self.allowed_pods, self.pod_count)
        return self._columns

    def resource(self, name: str) -> int:
        """Return an index for a resource that stays valid forever. For names taken from pods, use `lookup`."""
        if name not in self._permanent:
            self._permanent.add(name)
            self._add_resources([name])
        return self.resources[name]

    def lookup(self, name: str) -> int:
        """Return a resource's index, or an index of zeros if it has none. Valid until `resources_version` changes."""
        return self.resources.get(name, len(self.allocatable) - 1)

    def add_usage(self, row: int, usage: Usage, sign: int) -> None:
        """Add (sign 1) or subtract (-1) the amounts of one pod."""
        for name, amount in usage.requests.items():
            index = self.resources.get(name)
            if index is None:
                self._set_remainder(name, row, self._pop_remainder(name, row) + sign * amount)
            else:
                self._add(self.requested, index, name, row, sign * amount)
        self._add(self.nonzero, CPU, CPU, row, sign * usage.nonzero_cpu)
        self._add(self.nonzero, MEMORY, MEMORY, row, sign * usage.nonzero_memory)
        self.pod_count[row] += sign
        if usage.unknown:
            self._unknown[row] += sign
            self._set_pod_limit(row, self._pod_limits[row])

    def _add(self, matrix: Int64s, index: int, key: str | int, row: int, amount: int) -> None:
        total = matrix.item(index, row) + amount
        if key in self._remainders:
            total += self._pop_remainder(key, row)
        if not MIN_INT64 <= total <= MAX_INT64:
            limit = MAX_INT64 if total > 0 else MIN_INT64
            self._set_remainder(key, row, total - limit)
            total = limit
        matrix[index, row] = total

    def _pop_remainder(self, key: str | int, row: int) -> int:
        by_row = self._remainders.get(key, {})
        amount = by_row.pop(row, 0)
        if not by_row:
            self._remainders.pop(key, None)
        return amount

    def _set_remainder(self, key: str | int, row: int, amount: int) -> None:
        if amount:
            self._remainders.setdefault(key, {})[row] = amount

    def _set_pod_limit(self, row: int, limit: int) -> None:
        self._pod_limits[row] = limit
        self.allowed_pods[row] = 0 if self._unknown[row] else limit

    def _set_allocatable(self, row: int, old_names: Iterable[str], amounts: Mapping[str, int]) -> None:
        """Replace the allocatable amounts of a row that offered `old_names` until now."""
        names = [name for name in amounts if name != "pods"]
        self._add_resources(names)
        self.allocatable[:, row] = 0
        for name in names:
            self._offers[name] += 1
            self.allocatable[self.resources[name], row] = amounts[name]
        self._set_pod_limit(row, amounts.get("pods", 0))
        self._release_resources(name for name in old_names if name != "pods")

    def _add_resources(self, names: Iterable[str]) -> None:
        new = [name for name in names if name not in self.resources]
        if not new:
            return
        used = set(self.resources.values())
        free = (index for index in range(len(used) + len(new)) if index not in used)
        self.resources.update(zip(new, free, strict=False))
        # One name fits the spare index. Filling it before growing keeps `requested[resource(name)]` correct.
        if len(new) > 1:
            self._fit_matrices()
        for name in new:
            for row, amount in self._remainders.pop(name, {}).items():
                self._add(self.requested, self.resources[name], name, row, amount)
        self._fit_matrices()

    def _release_resources(self, names: Iterable[str]) -> None:
        count = len(self.resources)
        for name in names:
            self._offers[name] -= 1
            if self._offers[name] or name in self._permanent:
                continue
            del self._offers[name]
            requested = self.requested[self.resources.pop(name)]
            for row in np.flatnonzero(requested).tolist():
                self._set_remainder(name, row, self._pop_remainder(name, row) + requested.item(row))
                requested[row] = 0
        if len(self.resources) != count:
            self._fit_matrices()

    def _fit_matrices(self) -> None:
        """Grow or shrink the matrices after `resources` changed, with slack so that copies are rare."""
        self.resources_version += 1
        needed = max(self.resources.values()) + 2
        if needed <= len(self.allocatable) <= 2 * needed:
            return
        kept = min(needed, len(self.allocatable))
        allocatable, requested = np.zeros((2, needed + needed // 8, self.capacity), np.int64)
        allocatable[:kept], requested[:kept] = self.allocatable[:kept], self.requested[:kept]
        self.allocatable, self.requested, self._columns = allocatable, requested, None
