"""Reads load from NodeMetrics (load-watcher, pkg/watcher/internal/metricsprovider/k8s.go)."""

from __future__ import annotations

import asyncio
import math
import time
from dataclasses import dataclass
from datetime import datetime
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler import sdk
from scheduler.contrib.trimaran.report import MAX_AGE, Load, LoadFeed, Report
from scheduler.sdk.background import FeedError
from scheduler.sdk.resources import milli_value, quantity_value

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from scheduler.sdk.background import ApiReader


class _Name(msgspec.Struct):
    name: str


class NodeMetrics(msgspec.Struct):
    """metrics.k8s.io/v1beta1 NodeMetrics."""

    metadata: _Name
    timestamp: str | None = None
    usage: dict[str, str | int | float] = {}


NODE_METRICS: Final = sdk.Kind(
    "metrics.k8s.io/v1beta1", "NodeMetrics", "nodes", namespaced=False, optional=True, type=NodeMetrics
)


@dataclass(frozen=True)
class MetricsApi(LoadFeed):
    """The provider KubernetesMetricsServer. It has the latest usage, and no deviation."""

    lists = inputs = (NODE_METRICS,)

    @property
    def name(self) -> str:
        """The API group."""
        return "metrics.k8s.io"

    async def fetch(self, api: ApiReader) -> Report:
        """List the NodeMetrics."""
        now = time.time()
        problems: list[str] = []
        try:
            items = await api.list(NODE_METRICS, on_invalid=problems.append)
        except sdk.ApiError as exc:
            if exc.is_not_found:
                raise FeedError("the cluster does not serve it: install metrics-server, or set metricProvider") from exc
            if exc.status >= 500:
                raise FeedError(f"{exc}: check metrics-server and the APIService v1beta1.metrics.k8s.io") from exc
            raise
        report = await asyncio.to_thread(report_of, items, problems.append, now=now, max_age=MAX_AGE)
        self.log_skipped(problems)
        if not report.nodes:
            raise FeedError("it has no usable NodeMetrics: check the log of metrics-server")
        return report._replace(end=now)


def report_of(
    items: Iterable[NodeMetrics], on_invalid: Callable[[str], object], *, now: float, max_age: float = math.inf
) -> Report:
    """Convert NodeMetrics, except invalid and old ones. The report ends at the newest timestamp, or else `now`."""
    nodes, times = {}, []
    for item in items:
        name, usage = item.metadata.name, item.usage
        try:
            taken = datetime.fromisoformat(item.timestamp).timestamp() if item.timestamp else now
            cpu = float(milli_value(str(usage["cpu"]))) if "cpu" in usage else math.nan
            memory = float(quantity_value(str(usage["memory"]))) if "memory" in usage else math.nan
        except (ValueError, OverflowError) as exc:
            on_invalid(f"NodeMetrics {name} is invalid: {exc}")
            continue
        if now - taken > max_age:
            on_invalid(f"NodeMetrics {name} is out of date")
            continue
        nodes[name] = Load(cpu, cpu, memory)
        times.append(taken)
    return Report(nodes, min(max(times, default=now), now), absolute=True)
