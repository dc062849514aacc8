"""The scoring input of both plugins: each node's allocatable and requested amount of each resource.

Source: pkg/scheduler/framework/plugins/noderesources/resource_allocation.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, cast

import numpy as np
import numpy.typing as npt

from scheduler.api.int64 import MAX_INT64
from scheduler.api.requests import incoming_requests
from scheduler.api.resource_names import CPU, EPHEMERAL_STORAGE, MEMORY, is_scalar
from scheduler.devices.classes import may_be_backed
from scheduler.kernels.formula import formula as compiled_formula

if TYPE_CHECKING:
    from collections.abc import Hashable, Mapping, Sequence

    from scheduler.cache.nodes import NodeTable, NodeView, Rows
    from scheduler.cache.shapes import PodShape
    from scheduler.config.args.scoring import ResourceSpec
    from scheduler.kernels.formula import Kind

Int64s = npt.NDArray[np.int64]

_REQUESTS: Final = "noderesources/requests"
_NONZERO_ROWS: Final = 2
"""CPU and memory, the table's first two resources, have extra columns that apply defaults to missing requests."""


_LARGEST: Final = 1 << 53


def is_exact(amount: int) -> bool:
    """Return whether Python's arithmetic on this amount matches Go's, without overflow or rounding."""
    return 0 <= amount < _LARGEST


def saturating_add(requested: Int64s, amounts: Int64s) -> Int64s:
    """Return the sums, with the largest int64 where they would overflow and make a full node look empty."""
    total: Int64s = np.minimum(requested, MAX_INT64 - np.maximum(amounts, 0)) + amounts
    return total


def requests_of(shape: PodShape) -> Mapping[str, int]:
    """Return the shape's requests by resource name: milli-CPU, bytes or counts."""
    known: Mapping[str, int] | None = shape.common.get(_REQUESTS)
    if known is None:
        known = shape.common[_REQUESTS] = incoming_requests(shape.pod)
    return known


class Resources:
    """Selects a subset of resources from the node table's matrices. In array shapes, A is their number."""

    __slots__ = ("_select", "indices")

    def __init__(self, indices: Sequence[int]) -> None:
        self.indices = tuple(indices)
        self._select = _selection(indices)

    def of(self, nodes: NodeView, matrix: str) -> Int64s:
        """Return int64[A, n] of `allocatable`, `requested` or `nonzero`. Read-only: it may be a view of the table."""
        kept = nodes.kept
        if kept is None:
            return _taken(getattr(nodes.table, matrix), self._select, nodes.rows)
        key = matrix, self.indices
        found: Int64s | None = kept.get(key)
        if found is None:
            found = kept[key] = _taken(getattr(nodes.table, matrix), self._select, nodes.rows)
        return found


class ScoredResources:
    """The resources that are scored for a shape. In array shapes, A is their number.

    Unrequested extended resources and names that the scheduler does not track are omitted. `plain_amounts` and
    `plain_weights` hold Python integers. With the same plugin arguments, equal keys give equal scores. `nonzero`
    applies defaults to missing CPU and memory requests. `formula` names the compiled scoring formula, if any.
    """

    __slots__ = (
        "_formula",
        "_matrices",
        "_nonzero",
        "_only_nonzero",
        "_resources",
        "extended",
        "key",
        "plain_amounts",
        "plain_weights",
    )

    def __init__(
        self,
        table: NodeTable,
        resources: Sequence[ResourceSpec],
        requests: Mapping[str, int],
        *,
        nonzero: bool = False,
        formula: Kind | None = None,
    ) -> None:
        resources = [resource for resource in resources if _is_counted(resource.name, requests)]
        counted = [(table.resource(each.name), requests.get(each.name, 0), each.weight) for each in resources]
        self.extended = tuple([(index, each.name) for index, each in enumerate(resources) if may_be_backed(each.name)])
        """The position and name of each resource that a DeviceClass could back."""
        self._resources = Resources([index for index, _, _ in counted])
        self.plain_amounts = [amount for _, amount, _ in counted]
        self.plain_weights = [weight for _, _, weight in counted]
        self.key: Hashable = self._resources.indices, tuple(self.plain_amounts)
        self._only_nonzero = all(index < _NONZERO_ROWS for index in self._resources.indices)
        self._nonzero = nonzero
        self._matrices: tuple[Int64s, Int64s, Int64s] | None = None
        self._formula = None
        if formula is not None:
            self._formula = compiled_formula(
                formula, self._resources.indices, self.plain_amounts, weights=self.plain_weights, nonzero=nonzero
            )

    def __len__(self) -> int:
        return len(self._resources.indices)

    @property
    def amounts(self) -> Int64s:
        """The pod's requests, int64[A, 1]."""
        return self._made()[0]

    @property
    def weights(self) -> Int64s:
        """The resource weights, int64[A, 1]."""
        return self._made()[1]

    @property
    def with_and_without(self) -> Int64s:
        """The pod's requests stacked on zeros, int64[2, A, 1]."""
        return self._made()[2]

    def _made(self) -> tuple[Int64s, Int64s, Int64s]:
        """Build the matrices on first use; the compiled formula does not need them."""
        matrices = self._matrices
        if matrices is None:
            amounts = np.array(self.plain_amounts, np.int64).reshape(-1, 1)
            weights = np.array(self.plain_weights, np.int64).reshape(-1, 1)
            matrices = self._matrices = amounts, weights, np.stack((amounts, np.zeros_like(amounts)))
        return matrices

    def compiled(self, nodes: NodeView) -> Int64s | None:
        """Return the compiled formula's scores, or None if there is no formula or the values are out of its range."""
        if self._formula is None:
            return None
        return cast("Int64s | None", self._formula.of(nodes.table.columns, nodes.chosen))

    def compiled_at(self, table: NodeTable, row: int) -> int | None:
        """Compute `compiled` for one node."""
        return None if self._formula is None else self._formula.at(table.columns, row)

    def allocatable(self, nodes: NodeView) -> Int64s:
        """Return the nodes' allocatable amounts, as read-only int64[A, n]."""
        return self._resources.of(nodes, "allocatable")

    def requested(self, nodes: NodeView) -> Int64s:
        """Return the nodes' requested amounts, as read-only int64[A, n]."""
        return self._resources.of(nodes, "requested")

    def of_one(self, table: NodeTable, row: int) -> tuple[list[int], list[int]] | None:
        """Return one node's requested (including the pod) and allocatable amounts, or None if any is not exact."""
        requested, allocatable = [], []
        for index, amount in zip(self._resources.indices, self.plain_amounts, strict=True):
            by_default = self._nonzero and index < _NONZERO_ROWS
            there = (table.nonzero if by_default else table.requested).item(index, row) + amount
            has = table.allocatable.item(index, row)
            if not (is_exact(there) and is_exact(has)):
                return None
            requested.append(there)
            allocatable.append(has)
        return requested, allocatable

    def nonzero_requested(self, nodes: NodeView) -> Int64s:
        """Return `requested` with defaults for missing CPU and memory requests."""
        table, rows = nodes.table, nodes.rows
        if self._only_nonzero:
            return self._resources.of(nodes, "nonzero")
        requested = self.requested(nodes).copy()
        for position, index in enumerate(self._resources.indices):
            if index < _NONZERO_ROWS:
                requested[position] = table.nonzero[index][rows]
        return requested


def _is_counted(name: str, requests: Mapping[str, int]) -> bool:
    return name in (CPU, MEMORY, EPHEMERAL_STORAGE) or (is_scalar(name) and requests.get(name, 0) != 0)


def _selection(indices: Sequence[int]) -> slice | npt.NDArray[np.intp]:
    """Return the indices as a slice if they are consecutive, which avoids a copy."""
    if indices and list(indices) == list(range(indices[0], indices[0] + len(indices))):
        return slice(indices[0], indices[0] + len(indices))
    return np.array(indices, np.intp)


def _taken(matrix: Int64s, select: slice | npt.NDArray[np.intp], rows: Rows) -> Int64s:
    if isinstance(rows, slice):
        return matrix[select, rows]
    if isinstance(select, slice):
        return matrix[select].take(rows, axis=1)
    return matrix[select[:, np.newaxis], rows]
