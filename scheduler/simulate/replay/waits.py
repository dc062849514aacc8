"""Summarizes waiting times in bounded memory."""

from __future__ import annotations

import math
from collections import Counter
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.api.requests import incoming_requests
from scheduler.api.resource_names import is_extended

if TYPE_CHECKING:
    from scheduler.api.objects import Pod

_MAX_SIZES: Final = 30


class Waiting(msgspec.Struct, frozen=True, rename="camel"):
    """The waits of some pods in seconds, to three significant digits.

    A pod that never started counts as waiting forever, so a figure that falls on one is None.
    """

    pods: int
    never_started: int
    median: float | None
    p95: float | None
    max: float | None


class Waits:
    """Histograms of waiting times, by the pods' extended resources and claim templates."""

    def __init__(self) -> None:
        self._by_size: dict[str, Counter[float]] = {}
        self._of_template: dict[int, Counter[float]] = {}

    def add(self, template: Pod, seconds: float) -> None:
        """Count a pod's wait, which is infinite if it never started."""
        if (histogram := self._of_template.get(id(template))) is None:
            size = _size(template)
            size = size if size in self._by_size or len(self._by_size) < _MAX_SIZES else "other sizes"
            histogram = self._of_template[id(template)] = self._by_size.setdefault(size, Counter())
        histogram[seconds and float(f"{seconds:.3g}")] += 1

    def overall(self) -> Waiting:
        """Return the summary of all pods."""
        return _summary(sum(self._by_size.values(), Counter()))

    def by_size(self) -> dict[str, Waiting]:
        """Return the summary of each size."""
        return {size: _summary(self._by_size[size]) for size in sorted(self._by_size)}


def _size(pod: Pod) -> str:
    parts = [f"{amount} {name}" for name, amount in sorted(incoming_requests(pod).items()) if is_extended(name)]
    parts += [f"claim {each.resource_claim_template_name or 'by name'}" for each in pod.spec.resource_claims]
    return ", ".join(parts) or "no devices"


def _summary(histogram: Counter[float]) -> Waiting:
    total = histogram.total()

    def percentile(percent: int) -> float | None:
        left = math.ceil(total * percent / 100)
        for seconds in sorted(histogram):
            if (left := left - histogram[seconds]) <= 0:
                return seconds if seconds < math.inf else None
        return None

    return Waiting(total, histogram[math.inf], percentile(50), percentile(95), percentile(100))
