"""The resources of each domain during a session, and how full a request would make it."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np
import numpy.typing as npt

from scheduler.api.resource_names import CPU, MEMORY, PODS
from scheduler.volcano.model.resource import TOLERANCE, Resource, scale_of

if TYPE_CHECKING:
    from scheduler.config.volcano.types import Arguments
    from scheduler.volcano.nodes.columns import NodeColumns
    from scheduler.volcano.nodes.fit import Mask
    from scheduler.volcano.topology.tree import Tree

Amounts = npt.NDArray[np.float64]


class DomainUsage:
    """Sums over the nodes of each domain, in Volcano's units. Create it before the first action."""

    def __init__(self, tree: Tree, nodes: NodeColumns, arguments: Arguments) -> None:
        self._tree, self._nodes = tree, nodes
        self._all = slice(0, nodes.table.size)
        prefix = "hypernode.binpack"
        listed = filter(None, map(str.strip, arguments.get_str(f"{prefix}.resources").split(",")))
        keys = {name: f"resources.{name}" for name in listed} | {CPU: CPU, MEMORY: MEMORY}
        self._weights = {name: arguments.get_int(f"{prefix}.{key}", 1) for name, key in keys.items()}
        self._free_at_start = {name: self._free(name) for name in (*nodes.table.resources, PODS)}
        self._allocatable: dict[str, Amounts] = {}
        self._used: dict[str, Amounts] = {}
        self._log_end = -1

    def had_room(self, request: Resource) -> Mask:
        """Return the domains whose free and releasing resources covered a request when the session opened."""
        covered = np.ones(len(self._tree.names), np.bool_)
        for name in request.names():
            covered &= request.get(name) - self._free_at_start.get(name, 0.0) < TOLERANCE
        return covered

    def could_hold(self, request: Resource) -> Mask:
        """Return the domains whose allocatable resources cover a request."""
        covered = np.ones(len(self._tree.names), np.bool_)
        for name in request.names():
            covered &= request.get(name) - self._capacity(name) < TOLERANCE
        return covered

    def shortage(self, request: Resource, domain: int) -> Resource:
        """Return the part of a request that a domain's free and releasing resources do not cover now."""
        return request.excess(Resource({name: max(self._free(name).item(domain), 0.0) for name in request.names()}))

    def missing_share(self, request: Resource) -> Amounts:
        """Return for each domain the sum of the fractions of a request's resources that it lacks now."""
        shares = [(1 - self._free(name) / request.get(name)).clip(0, 1) for name in request.names()]
        return sum(shares, np.zeros(len(self._tree.names)))

    def fullness(self, request: Resource, earlier: Resource | None = None) -> Amounts:
        """Return each domain's weighted utilization with the request, from 0 to 1. It is 0 where that overflows.

        With `earlier`, return an upper bound that holds after any part of that is placed in the domain.
        """
        size = len(self._tree.names)
        total, weights, fits = np.zeros(size), 0, np.ones(size, np.bool_)
        for name in request.names():
            if (weight := self._weights.get(name)) is not None:
                capacity, used = self._capacity(name), self._in_use(name) + request.get(name)
                fits &= used <= capacity
                if earlier is not None:
                    used = np.minimum(used + earlier.get(name), capacity)
                total += weight * (used / np.maximum(capacity, TOLERANCE))
                weights += weight
        return total / weights * fits if weights else total

    def _capacity(self, name: str) -> Amounts:
        if name not in self._allocatable:
            self._allocatable[name] = self._sum(name, self._nodes.allocatable(name, self._all))
        return self._allocatable[name]

    def _in_use(self, name: str) -> Amounts:
        """Return the requests of each domain's pods, with the pipelined ones and without the evicted ones."""
        table = self._nodes.table
        if self._log_end != table.log.end:
            self._log_end = table.log.end
            self._used.clear()
        if name not in self._used:
            column = table.pod_count if name == PODS else table.requested[table.lookup(name)]
            self._used[name] = self._sum(name, column[self._all])
        return self._used[name]

    def _free(self, name: str) -> Amounts:
        return self._sum(name, self._nodes.future_idle(name, self._all).clip(min=0))

    def _sum(self, name: str, column: npt.NDArray[Any]) -> Amounts:
        return self._tree.total(column) * (1 if name == CPU else scale_of(name))
