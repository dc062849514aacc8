"""Each node's idle, future idle and used resources during a session.

The cluster state counts pipelined pods and hides evicted ones, which is what filters and scores must see. Volcano's
amounts are derived from it with two offsets, so opening a session copies nothing. Units are the cache's.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

import numpy as np
import numpy.typing as npt

from scheduler.api.resource_names import CPU, MEMORY, PODS
from scheduler.framework.arithmetic import some
from scheduler.framework.group import OperationKind, Participant
from scheduler.framework.names import NODE_RESOURCES_FIT
from scheduler.framework.status import unschedulable
from scheduler.volcano.model.resource import Resource
from scheduler.volcano.nodes.fit import Rejection

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.shapes import Usage
    from scheduler.cache.state import ClusterState
    from scheduler.framework.group import Operation
    from scheduler.volcano.nodes.fit import Rows

_Offsets = dict[str, npt.NDArray[np.float64]]
_ROUNDING: Final = 1 + 1e-12
"""Keeps a quotient of amounts above 2^53 from being rounded below a whole number."""


def demand(usage: Usage) -> dict[str, int]:
    """Return the amounts that must fit. CPU and memory are checked even if zero, which excludes overcommitted nodes."""
    return {CPU: 0, MEMORY: 0, **usage.requests, PODS: 1}


def _at(column: npt.NDArray[Any], rows: Rows | slice | int) -> Any:
    """Index a column. One row gives a Python number, whose arithmetic is faster than a NumPy scalar's."""
    return column.item(rows) if isinstance(rows, int) else column[rows]


class NodeColumns(Participant):
    """Answers whether a pod fits now (idle), or once releasing pods are gone and pipelined ones run (future idle).

    Room held for the nominated pods of other profiles is neither idle nor future idle.
    """

    def __init__(self, state: ClusterState, releasing: Iterable[PodInfo]) -> None:
        self.state = state
        self.table = state.nodes
        self._all = slice(0, self.table.size)
        self._idle_offsets: _Offsets = {}
        """Pipelined minus evicted amounts."""
        self._future_offsets: _Offsets = {}
        """The amounts of releasing pods that the state still counts."""
        self._nominated: dict[tuple[int, int], _Offsets] = {}
        self._releasing = {pod.uid: pod for pod in releasing}
        for pod in self._releasing.values():
            self._add_pod(self._future_offsets, pod, 1)

    def apply(self, operation: Operation) -> None:
        """Account for a pipelined or evicted pod."""
        self._account(operation, 1)

    def revert(self, operation: Operation) -> None:
        """Undo `apply`."""
        self._account(operation, -1)

    def total(self) -> Resource:
        """Return the allocatable resources of all nodes."""
        sums = {name: self.allocatable(name, self._all).sum(dtype=float) for name in (*self.table.resources, PODS)}
        return Resource.from_counts({name: amount for name, amount in sums.items() if amount})

    def allocatable(self, name: str, rows: Rows | slice | int) -> Any:
        """Return the allocatable amount of a resource: an array for several rows, a number for one."""
        table = self.table
        return _at(table.allowed_pods if name == PODS else table.allocatable[table.lookup(name)], rows)

    def used(self, name: str, rows: Rows | slice | int) -> Any:
        """Like `allocatable`, for the amount in use. It includes releasing pods, but not pipelined ones."""
        return self._requested(name, rows, self._idle_offsets)

    def future_idle(self, name: str, rows: Rows | slice | int) -> Any:
        """Like `allocatable`, for what is free once releasing pods are gone and pipelined ones run."""
        return self.allocatable(name, rows) - self._requested(name, rows, self._future_offsets)

    def insufficient(self, pod: PodInfo) -> list[Rejection]:
        """Return the nodes whose future idle resources are too small, each under the first resource that it lacks."""
        rejections: list[Rejection] = []
        for name, amount in demand(pod.usage).items():
            mask = self._free(pod, name, self._all, self._future_offsets) < amount
            for earlier in rejections:
                mask &= ~earlier.mask
            if some(mask):
                rejections.append(Rejection(unschedulable(f"Insufficient {name}").by(NODE_RESOURCES_FIT), mask))
        return rejections

    def slots(self, pod: PodInfo) -> npt.NDArray[np.float64]:
        """Return an upper bound on the number of such pods that each node's future idle resources can hold."""
        slots = np.full(self.table.size, np.inf)
        for name, amount in demand(pod.usage).items():
            if amount > 0:
                np.minimum(slots, self._free(pod, name, self._all, self._future_offsets) / float(amount), out=slots)
        return np.floor(slots.clip(min=0) * _ROUNDING)

    def candidates(self, pod: PodInfo, rows: Rows) -> tuple[Rows, bool]:
        """Narrow rows that passed `insufficient` to those where the pod fits now, and return whether there are any.

        If there are none, the rows are returned unchanged.
        """
        idle = rows
        if self._idle_offsets or self._future_offsets:
            fits = np.ones(self.table.size, np.bool_)
            for name, amount in demand(pod.usage).items():
                fits &= self._free(pod, name, self._all, self._idle_offsets) >= amount
            idle = rows[fits[rows]]
        return (idle, True) if len(idle) else (rows, False)

    def fits_idle(self, pod: PodInfo, row: int) -> bool:
        """Return whether the pod fits on a node now."""
        needs = demand(pod.usage).items()
        return all(self._free(pod, name, row, self._idle_offsets) >= amount for name, amount in needs)

    def has_room(self, pod: PodInfo, row: int) -> bool:
        """Return whether the pod fits on a node now and later, and within the pod limit that filters see."""
        if not self.fits_idle(pod, row) or self.table.pod_count.item(row) >= self.table.allowed_pods.item(row):
            return False
        return not self._idle_offsets or self.fits_future_idle(pod, row)

    def fits_future_idle(self, pod: PodInfo, row: int, freed: Iterable[PodInfo] = ()) -> bool:
        """Return whether the pod fits on a node once its releasing pods and the `freed` ones are gone."""
        gains = [self._counted(victim.usage) for victim in freed]
        return all(
            self._free(pod, name, row, self._future_offsets) + sum(gain.get(name, 0) for gain in gains) >= amount
            for name, amount in demand(pod.usage).items()
        )

    def _requested(self, name: str, rows: Rows | slice | int, offsets: _Offsets) -> Any:
        table = self.table
        requested = _at(table.pod_count if name == PODS else table.requested[table.lookup(name)], rows)
        return requested - _at(offsets[name], rows) if name in offsets else requested

    def _free(self, pod: PodInfo, name: str, rows: slice | int, offsets: _Offsets) -> Any:
        free = self.allocatable(name, rows) - self._requested(name, rows, offsets)
        if len(self.state.nominations) and (held := self._held_against(pod).get(name)) is not None:
            return free - _at(held, rows)
        return free

    def _held_against(self, pod: PodInfo) -> _Offsets:
        """Return the amounts of nominated pods with at least this pod's priority."""
        nominations = self.state.nominations
        key = nominations.version, pod.priority
        held = self._nominated.get(key)
        if held is None:
            held = self._nominated[key] = {}
            competing = nominations.competing(pod, self.table, self.state.pods)
            for row, index in zip(competing.rows.tolist(), competing.taken.tolist(), strict=True):
                self._add(held, competing.usages[index], row, 1)
        return held

    def _account(self, operation: Operation, sign: int) -> None:
        if operation.kind is OperationKind.PIPELINE:
            self._add_pod(self._idle_offsets, operation.pod, sign)
        elif operation.kind is OperationKind.EVICT:
            self._add_pod(self._idle_offsets, operation.pod, -sign)
            if operation.pod.uid in self._releasing:
                self._add_pod(self._future_offsets, operation.pod, -sign)

    def _add_pod(self, offsets: _Offsets, pod: PodInfo, sign: int) -> None:
        row = self.table.rows.get(pod.node_name)
        if row is not None:
            self._add(offsets, pod.usage, row, sign)

    def _add(self, offsets: _Offsets, usage: Usage, row: int, sign: int) -> None:
        for name, amount in self._counted(usage).items():
            if name not in offsets:
                offsets[name] = np.zeros(self.table.size)
            offsets[name][row] += sign * amount

    def _counted(self, usage: Usage) -> dict[str, int]:
        """Return the amounts that the table counts, which leaves out resources that no node offers."""
        return {name: amount for name, amount in usage.requests.items() if name in self.table.resources} | {PODS: 1}
