"""TargetLoadPacking (scheduler-plugins, pkg/trimaran/targetloadpacking)."""

from __future__ import annotations

from typing import TYPE_CHECKING, ClassVar

import numpy as np

from scheduler.contrib.trimaran.base import LoadPlugin, rounded
from scheduler.contrib.trimaran.columns import ratio
from scheduler.sdk.resources import milli_value

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler import sdk
    from scheduler.contrib.trimaran.args import TargetLoadPackingArgs
    from scheduler.contrib.trimaran.columns import Floats, LoadColumns


class TargetLoadPacking(LoadPlugin):
    """Packs nodes up to a target CPU utilization, and spreads pods among the nodes above it."""

    name = "TargetLoadPacking"
    needs: ClassVar[list[int]] = [0]

    def __init__(self, args: TargetLoadPackingArgs, handle: sdk.Handle) -> None:
        super().__init__(args, handle)
        self._target = float(args.target_utilization)
        self._default = milli_value(str(args.default_requests.get("cpu", 0)))
        self._multiplier = float(args.default_requests_multiplier)
        self._memo_key = f"{self.name} {self._default} {self._multiplier}"

    def demand(self, shape: sdk.PodShape) -> tuple[float, float]:
        """Sum the predictions for the containers, and the overhead. Init containers and sidecars do not count."""
        cpu: float | None = shape.common.get(self._memo_key)
        if cpu is None:
            spec = shape.pod.spec
            cpu = sum(self._predict(one.resources.limits, one.resources.requests) for one in spec.containers)
            cpu = shape.common[self._memo_key] = float(cpu + milli_value(spec.overhead.get("cpu", "0")))
        return cpu, 0.0

    def rate(self, columns: LoadColumns, nodes: sdk.NodeView, added: Floats) -> Floats:
        """Rise from the target's value at 0% to 100 at the target. Then fall from the target's value to 0 at 100%."""
        target, predicted = self._target, _predicted(columns, nodes, added)
        below = (100 - target) * predicted / target + target
        above = target * (100 - predicted) / (100 - target) if target < 100 else 0.0
        return np.where(np.isnan(columns.load[0, nodes.rows]), np.nan, np.where(predicted > target, above, below))

    def describe(self, columns: LoadColumns, node: sdk.NodeView, added: Floats) -> str:
        """Give the measured and the predicted utilization."""
        measured, predicted = columns.load[0, node.rows][0], _predicted(columns, node, added)[0]
        side = "above" if predicted > self._target else "within"
        return f"would go from {measured:.0f}% to {predicted:.0f}% CPU, {side} the target of {self._target:.0f}%"

    def _predict(self, limits: Mapping[str, str], requests: Mapping[str, str]) -> float:
        if "cpu" in limits:
            return milli_value(limits["cpu"])
        if "cpu" in requests:
            return float(rounded(np.array([min(milli_value(requests["cpu"]) * self._multiplier, 2.0**63)]))[0])
        return self._default


def _predicted(columns: LoadColumns, nodes: sdk.NodeView, added: Floats) -> Floats:
    """Return the CPU utilization in percent of capacity. The order of operations decides roundings; keep it."""
    capacity = columns.capacity[0, nodes.rows]
    return ratio(100 * (columns.load[0, nodes.rows] / 100 * capacity + added[0]), capacity)
