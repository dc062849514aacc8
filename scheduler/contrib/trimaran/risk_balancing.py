"""LoadVariationRiskBalancing (scheduler-plugins, pkg/trimaran/loadvariationriskbalancing and resourcestats.go)."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, ClassVar

import numpy as np

from scheduler import sdk
from scheduler.contrib.trimaran.base import LoadPlugin
from scheduler.contrib.trimaran.columns import ratio
from scheduler.sdk.resources import milli_value, quantity_value

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.contrib.trimaran.args import LoadVariationRiskBalancingArgs
    from scheduler.contrib.trimaran.columns import Floats, LoadColumns


class LoadVariationRiskBalancing(LoadPlugin):
    """Prefers the nodes with the lowest sum of mean load and variation, by the worse of CPU and memory."""

    name = "LoadVariationRiskBalancing"
    needs: ClassVar[list[int]] = [1, 2]

    def __init__(self, args: LoadVariationRiskBalancingArgs, handle: sdk.Handle) -> None:
        super().__init__(args, handle)
        self._margin = args.safe_variance_margin
        self._power = 1 / args.safe_variance_sensitivity if args.safe_variance_sensitivity else math.inf

    def demand(self, shape: sdk.PodShape) -> tuple[float, float]:
        """Return the pod's requests. Sidecars count as plain init containers, and pod-level requests do not count."""
        known: tuple[float, float] | None = shape.common.get(self.name)
        if known is None:
            pod = shape.pod
            known = shape.common[self.name] = _request(pod, "cpu", milli_value), _request(pod, "memory", quantity_value)
        return known

    def rate(self, columns: LoadColumns, nodes: sdk.NodeView, added: Floats) -> Floats:
        """Return the lower score of the resources that are measured."""
        cpu, memory = (1 - self._risks(columns, nodes, added)) * sdk.MAX_NODE_SCORE
        lower: Floats = np.fmin(cpu, memory)
        return lower

    def describe(self, columns: LoadColumns, node: sdk.NodeView, added: Floats) -> str:
        """Give the risk of the resource that decides."""
        risks = self._risks(columns, node, added)[:, 0]
        worse = int(np.nanargmax(risks))
        mean, deviation = columns.load[1 + worse :: 2, node.rows][:, 0]
        resource = ("CPU", "memory")[worse]
        return f"has a {resource} risk of {risks[worse]:.0%}, from a load of {mean:.0f}% ± {deviation:.0f}%"

    def _risks(self, columns: LoadColumns, nodes: sdk.NodeView, added: Floats) -> Floats:
        """Return float[2, nodes] from 0 to 1 for CPU and memory, or NaN without a measurement.

        The order of operations decides roundings; keep it.
        """
        total = np.array([nodes.allocatable("cpu"), nodes.allocatable("memory")], np.float64)
        load = columns.load[:, nodes.rows]
        used = np.clip(load[1:3] * total / 100, 0, total)
        variation = np.clip(load[3:5] * total / 100, 0, total)
        mean = np.clip(ratio(used + added, total), 0, 1)
        spread = np.clip(ratio(variation, total) ** self._power * self._margin, 0, 1)
        return np.where(np.isnan(load[1:3]), np.nan, np.where(total > 0, (mean + spread) / 2, 1.0))


def _request(pod: sdk.Pod, resource: str, parse: Callable[[str], int]) -> float:
    spec = pod.spec
    running = sum(parse(one.resources.requests.get(resource, "0")) for one in spec.containers)
    starting = (parse(one.resources.requests.get(resource, "0")) for one in spec.init_containers)
    return float(max([running, *starting]) + parse(spec.overhead.get(resource, "0")))
