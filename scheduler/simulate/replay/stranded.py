"""Measures stranded capacity: what is free, but of no use to a pod that is drawn at random from the workload.

This follows the fragmentation measure of Weng et al., "Beware of Fragmentation" (USENIX ATC 2023). No plugin is asked.
"""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Final, NamedTuple

import msgspec
import numpy as np
import numpy.typing as npt

from scheduler.api.requests import incoming_requests
from scheduler.cache.nodes import NodeView
from scheduler.framework.vector.eligible import EligibleNodes

if TYPE_CHECKING:
    from scheduler.api.objects import Pod
    from scheduler.cache.nodes import NodeTable
    from scheduler.simulate.replay.devices import DeviceNeed, Devices
    from scheduler.simulate.replay.trace import Trace

_MAX_SHAPES: Final = 300
_ROUNDING: Final = 1e-6


class _Shape(NamedTuple):
    weight: int
    requests: dict[str, int]
    devices: list[DeviceNeed]
    allowed: npt.NDArray[np.bool_]


class Stranded:
    """The measure for one workload on one cluster. Requests for the `backed` extended resources are left out."""

    def __init__(self, table: NodeTable, devices: Devices, trace: Trace, backed: set[str]) -> None:
        self._table, self._devices = table, devices
        self._rows = np.array([table.rows.get(name, table.size) for name in devices.nodes], np.intp)
        """The row of each device's node. The row after the last stands for all nodes."""
        self._shapes = [
            _Shape(
                weight,
                {name: amount for name, amount in incoming_requests(pod).items() if amount and name not in backed},
                devices.needs(pod),
                EligibleNodes(pod).mask(NodeView(table)),
            )
            for pod, weight in _sample(trace)
        ]

    def amounts(self) -> dict[str, float]:
        """Return the stranded amount of each resource and kind of device, averaged over the pods that request it."""
        nodes = NodeView(self._table)
        names = {name for shape in self._shapes for name in shape.requests}
        free = {name: np.maximum(nodes.allocatable(name) - nodes.requested(name), 0) for name in names}
        has_slot, room = nodes.pod_count < nodes.allowed_pods, np.maximum(1 - self._devices.used, 0)
        sums: dict[str, float] = {}
        weights: Counter[str] = Counter()
        for shape in self._shapes:
            fits = shape.allowed & has_slot
            for name, amount in shape.requests.items():
                fits &= free[name] >= amount
            lost = self._lost_devices(shape, fits, room) if shape.devices else {}
            lost |= {name: float(free[name][~fits].sum(dtype=np.float64)) for name in shape.requests}
            for name, unusable in lost.items():
                sums[name] = sums.get(name, 0.0) + shape.weight * unusable
                weights[name] += shape.weight
        return {name: total / weights[name] for name, total in sums.items()}

    def _lost_devices(
        self, shape: _Shape, fits: npt.NDArray[np.bool_], room: npt.NDArray[np.float64]
    ) -> dict[str, float]:
        """Narrow `fits` to the nodes with enough devices, and return the free shares that the pod cannot use."""
        usable, selected = np.zeros((2, len(room)), np.bool_)
        for need in shape.devices:
            large_enough = need.shares <= room + _ROUNDING
            counts = np.bincount(self._rows[large_enough], minlength=len(fits) + 1)
            fits &= counts[:-1] + counts[-1] >= need.devices
            usable |= large_enough
            selected |= need.shares < np.inf
        usable &= np.append(fits, fits.any())[self._rows]
        masks = self._devices.masks.items()
        return {name: float(room[mask & ~usable].sum()) for name, mask in masks if (mask & selected).any()}


def _sample(trace: Trace) -> list[tuple[Pod, int]]:
    """Return the distinct shapes with their numbers of pods, or an evenly spaced sample if there are many."""
    pods: dict[bytes, Pod] = {}
    counts: Counter[bytes] = Counter()
    for arrival, count in trace.mix:
        pod, spec = arrival.template, arrival.template.spec
        claims = (pod.metadata.namespace, spec.resource_claims) if spec.resource_claims else None
        key = msgspec.msgpack.encode(
            (incoming_requests(pod), spec.node_selector, spec.affinity, spec.tolerations, claims)
        )
        pods.setdefault(key, pod)
        counts[key] += count
    keys = sorted(counts)
    if len(keys) > _MAX_SHAPES:
        points = (np.arange(_MAX_SHAPES) + 0.5) * trace.pods / _MAX_SHAPES
        counts = Counter(keys[at] for at in np.searchsorted(np.cumsum([counts[key] for key in keys]), points))
    return [(pods[key], count) for key, count in counts.items()]
