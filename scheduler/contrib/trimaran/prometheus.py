"""Reads load from Prometheus (load-watcher, pkg/watcher/internal/metricsprovider/prometheus.go)."""

from __future__ import annotations

import asyncio
import math
import time
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final, Literal

import msgspec

from scheduler.contrib.trimaran.metrics_api import NODE_METRICS
from scheduler.contrib.trimaran.report import Load, LoadFeed, Report
from scheduler.sdk.background import FeedError

if TYPE_CHECKING:
    from scheduler.contrib.trimaran.endpoint import Endpoint
    from scheduler.sdk.background import ApiReader

DEFAULT_ADDRESS: Final = "http://prometheus-k8s:9090"
CPU_SERIES: Final = "instance:node_cpu:ratio"
MEMORY_SERIES: Final = "instance:node_memory_utilisation:ratio"
QUERIES: Final = tuple(
    f"{function}_over_time({series}[15m])" for function in ("avg", "stddev") for series in (CPU_SERIES, MEMORY_SERIES)
)
"""In the order of the fields of `Load`, from `cpu_mean`."""


class _Labels(msgspec.Struct):
    instance: str = ""


class _Sample(msgspec.Struct):
    metric: _Labels
    value: tuple[float, str]


class _Vector(msgspec.Struct):
    result: list[_Sample]


class _Response(msgspec.Struct):
    status: Literal["success"]
    data: _Vector


@dataclass(frozen=True)
class Prometheus(LoadFeed):
    """The provider Prometheus. The label `instance` must be the node's name."""

    endpoint: Endpoint

    inputs = (NODE_METRICS,)

    @property
    def name(self) -> str:
        """The provider and its address."""
        return f"Prometheus at {self.endpoint.address}"

    async def fetch(self, api: ApiReader) -> Report:
        """Query the mean and standard deviation of the last 15 minutes."""
        del api
        now = time.time()
        problems: list[str] = []
        results = [await query_ratios(self.endpoint, query, problems) for query in QUERIES]
        nodes = await asyncio.to_thread(_loads, results)
        self.log_skipped(problems)
        if not nodes:
            raise FeedError(f"it has no usable samples: add recording rules for {CPU_SERIES} and {MEMORY_SERIES}")
        return Report(nodes, now)


async def query_ratios(endpoint: Endpoint, query: str, problems: list[str]) -> dict[str, float]:
    """Return the ratios that a query yields, as percentages by instance. Raises FeedError."""
    response = await endpoint.get("/api/v1/query", _Response, query=query)
    return await asyncio.to_thread(_percentages, response, problems)


def _loads(results: list[dict[str, float]]) -> dict[str, Load]:
    cpu, memory, cpu_deviation, memory_deviation = results
    return {
        name: Load(
            cpu.get(name, math.nan),
            cpu.get(name, math.nan),
            memory.get(name, math.nan),
            cpu_deviation.get(name, 0.0),
            memory_deviation.get(name, 0.0),
        )
        for name in cpu.keys() | memory.keys()
    }


def _percentages(response: _Response, problems: list[str]) -> dict[str, float]:
    """Return the finite values by instance. If several series have the same instance, the last one wins."""
    found = {}
    for sample in response.data.result:
        try:
            value = float(sample.value[1]) * 100
        except ValueError:
            value = math.nan
        if math.isfinite(value):
            found[sample.metric.instance] = value
        else:
            problems.append(f"the value for {sample.metric.instance!r} is not a finite number")
    return found
