"""The load sources of Volcano's usage plugin (volcano, pkg/scheduler/metrics/source)."""

from __future__ import annotations

import asyncio
import math
import time
from dataclasses import dataclass
from datetime import datetime
from typing import TYPE_CHECKING, ClassVar, Final

import msgspec

from scheduler import sdk
from scheduler.contrib.trimaran.metrics_api import NODE_METRICS
from scheduler.contrib.trimaran.prometheus import query_ratios
from scheduler.contrib.trimaran.report import MAX_AGE, Load, LoadFeed, Report
from scheduler.sdk.background import FeedError
from scheduler.sdk.resources import parse_quantity

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.contrib.trimaran.endpoint import Endpoint
    from scheduler.sdk.background import ApiReader

QUERIES: Final = (
    'avg_over_time(clamp_min(1 - avg by (instance) (rate(node_cpu_seconds_total{mode="idle"}[5m])), 0)[10m:30s])',
    "avg_over_time((1 - node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes)[10m:30s])",
)
"""Volcano's queries for CPU and memory, as ratios and for all nodes at once."""
GROUP: Final = "custom.metrics.k8s.io"
METRICS: Final = ("node_cpu_usage_avg", "node_memory_usage_avg")


@dataclass(frozen=True)
class _UsageFeed(LoadFeed):
    interval: float

    inputs = (NODE_METRICS,)
    timeout = 60.0

    @property
    def period(self) -> float:  # type: ignore[override]  # The conf sets it.
        """The interval, but at least a second."""
        return max(self.interval, 1.0)


@dataclass(frozen=True)
class NodeExporter(_UsageFeed):
    """The type `prometheus`: node-exporter's series, whose label `instance` must be the node's name."""

    endpoint: Endpoint

    @property
    def name(self) -> str:
        """The server's address."""
        return f"node-exporter's series at {self.endpoint.address}"

    async def fetch(self, api: ApiReader) -> Report:
        """Query the means of the last 10 minutes."""
        del api
        now = time.time()
        problems: list[str] = []
        cpu, memory = [await query_ratios(self.endpoint, query, problems) for query in QUERIES]
        self.log_skipped(problems)
        if not cpu and not memory:
            raise FeedError("it has no usable samples: let Prometheus scrape node-exporter")
        return Report(_loads(cpu, memory), now)


class _Name(msgspec.Struct):
    name: str


class _MetricValue(msgspec.Struct, rename="camel"):
    described_object: _Name
    timestamp: str
    value: str | int | float


class _MetricValues(msgspec.Struct):
    items: list[msgspec.Raw] | None = None


@dataclass(frozen=True)
class CustomMetrics(_UsageFeed):
    """The type `prometheus_adaptor`: two ratios for each node, from the custom metrics API."""

    permissions: ClassVar = tuple(sdk.Permission(GROUP, f"nodes/{metric}", ("get",)) for metric in METRICS)

    @property
    def name(self) -> str:
        """The API group."""
        return GROUP

    async def fetch(self, api: ApiReader) -> Report:
        """Get both metrics for all nodes. The report ends at the newest timestamp."""
        problems: list[str] = []
        times: list[float] = []
        bodies = [await _get(api, metric) for metric in METRICS]
        cpu, memory = [await asyncio.to_thread(_percentages, body, times, problems) for body in bodies]
        self.log_skipped(problems)
        if not times:
            raise FeedError(f"it has no usable values: check the adapter's rules for {' and '.join(METRICS)}")
        return Report(_loads(cpu, memory), min(max(times), time.time()))


async def _get(api: ApiReader, metric: str) -> bytes:
    for version in ("v1beta1", "v1beta2"):
        try:
            return await api.get(f"/apis/{GROUP}/{version}/nodes/*/{metric}")
        except sdk.ApiError as exc:
            if not exc.is_not_found:
                raise
    raise FeedError(f"the cluster does not serve {metric}: install prometheus-adapter with a rule for it")


def _percentages(body: bytes, times: list[float], problems: list[str]) -> dict[str, float]:
    """Return the current, finite values by node, and add their timestamps to `times`."""
    try:
        items = msgspec.json.decode(body, type=_MetricValues).items or ()
    except (msgspec.DecodeError, RecursionError, UnicodeDecodeError):
        raise FeedError("the response is malformed") from None
    found, now = {}, time.time()
    for raw in items:
        try:
            item = msgspec.json.decode(raw, type=_MetricValue)
            taken = datetime.fromisoformat(item.timestamp).timestamp()
            percent = parse_quantity(str(item.value)).approximate() * 100
        except (msgspec.DecodeError, ValueError, OverflowError) as exc:
            problems.append(f"a value is invalid: {exc}")
            continue
        if now - taken > MAX_AGE or not math.isfinite(percent):
            problems.append(f"the value for {item.described_object.name!r} is out of date or out of range")
        else:
            found[item.described_object.name] = percent
            times.append(taken)
    return found


def _loads(cpu: Mapping[str, float], memory: Mapping[str, float]) -> dict[str, Load]:
    return {
        name: Load(cpu_mean=cpu.get(name, math.nan), memory_mean=memory.get(name, math.nan))
        for name in cpu.keys() | memory.keys()
    }
