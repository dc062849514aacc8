"""Predicts the load of a pod that no measurement includes yet. Source: volcano pkg/scheduler/plugins/usage."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.api.quantity import milli_value, parse, value
from scheduler.api.requests import container_totals
from scheduler.api.resource_names import CPU, MEMORY
from scheduler.volcano.model.resource import MAX_AMOUNT
from scheduler.volcano.model.task import request_of

if TYPE_CHECKING:
    from scheduler.api.pod import PodSpec
    from scheduler.cache.pods import PodInfo
    from scheduler.config.volcano.types import Arguments

_MEMO: Final = "volcano/usage"


class Estimator:
    """The plugin's section `estimator`."""

    def __init__(self, arguments: Arguments) -> None:
        self._request_ratio = arguments.get_float("request_ratio", 0.7)
        self._burst_ratio = arguments.get_float("burst_ratio", 0)
        self._risk_threshold = arguments.get_float("risk_threshold", 0.6)
        self._risk_factor = arguments.get_float("risk_factor", 1.2)
        cpu, memory = arguments.get("be_cpu", 250), arguments.get("be_mem", 200)
        self._best_effort = (
            float(milli_value(cpu) if isinstance(cpu, str) else cpu),
            float(value(memory) if isinstance(memory, str) else memory << 20),
        )

    def estimate(self, pod: PodInfo, utilization: float) -> tuple[float, float]:
        """Return the milli-CPU and bytes that a pod adds to a node, whose `utilization` is from 0 to 1."""
        risk = self._risk_factor if utilization >= self._risk_threshold else 1.0
        request = request_of(pod)
        if request.is_empty():
            return min(self._best_effort[0] * risk, MAX_AMOUNT), min(self._best_effort[1] * risk, MAX_AMOUNT)
        memo = pod.shape.common
        if _MEMO not in memo:
            memo[_MEMO] = _limit(pod.shape.pod.spec, CPU) * 1000, _limit(pod.shape.pod.spec, MEMORY)
        cpu, memory = memo[_MEMO]
        return self._amount(request.get(CPU), cpu, risk), self._amount(request.get(MEMORY), memory, risk)

    def _amount(self, request: float, limit: float, risk: float) -> float:
        limit = max(limit, request)
        return min((request * self._request_ratio + (limit - request) * self._burst_ratio) * risk, limit)


def _limit(spec: PodSpec, name: str) -> float:
    """Return a pod's limit in cores or bytes, with its overhead, or 0 if it has none."""
    try:
        own = spec.resources.limits.get(name) if spec.resources else None
        limit = container_totals(spec)[1].get(name) if own is None else parse(own)
        amount = limit.approximate() if limit is not None else 0.0
        return amount and min(amount + parse(spec.overhead.get(name, "0")).approximate(), MAX_AMOUNT)
    except ValueError:  # One pod with an absurd limit must not fail the session.
        return MAX_AMOUNT
