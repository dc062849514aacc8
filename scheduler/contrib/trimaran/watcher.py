"""Reads load from a load-watcher service (load-watcher, pkg/watcher/watcher.go)."""

from __future__ import annotations

import asyncio
import math
import time
from dataclasses import dataclass
from typing import TYPE_CHECKING

import msgspec

from scheduler.contrib.trimaran.metrics_api import NODE_METRICS
from scheduler.contrib.trimaran.report import Load, LoadFeed, Report
from scheduler.sdk.background import FeedError

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from scheduler.contrib.trimaran.endpoint import Endpoint
    from scheduler.sdk.background import ApiReader


class Metric(msgspec.Struct):
    """A percentage. The operator is AVG, STD or Latest, or is empty in old versions."""

    type: str = ""
    operator: str = ""
    value: float = 0.0


class _Node(msgspec.Struct):
    metrics: list[Metric] | None = None


class _Data(msgspec.Struct):
    nodes: dict[str, _Node] | None = msgspec.field(default=None, name="NodeMetricsMap")


class _Window(msgspec.Struct):
    end: float = 0.0


class _Response(msgspec.Struct):
    data: _Data
    window: _Window = msgspec.field(default_factory=_Window)


@dataclass(frozen=True)
class Watcher(LoadFeed):
    """The service at `watcherAddress`."""

    endpoint: Endpoint

    inputs = (NODE_METRICS,)

    @property
    def name(self) -> str:
        """The service and its address."""
        return f"load-watcher at {self.endpoint.address}"

    async def fetch(self, api: ApiReader) -> Report:
        """Get the service's latest window."""
        del api
        now = time.time()
        response = await self.endpoint.get("/watcher", _Response)
        if not response.data.nodes:
            raise FeedError("it reports no nodes: check its log")
        return Report(await asyncio.to_thread(_loads, response.data.nodes), min(response.window.end or now, now))


def _loads(nodes: Mapping[str, _Node]) -> dict[str, Load]:
    return {name: load_of(node.metrics or ()) for name, node in nodes.items()}


def load_of(metrics: Sequence[Metric]) -> Load:
    """Select the values that each plugin reads (scheduler-plugins, GetResourceData and TargetLoadPacking.Score)."""
    cpu = [metric for metric in metrics if metric.type == "CPU"]
    memory = [metric for metric in metrics if metric.type == "Memory"]
    level = _last(cpu, ("AVG", "Latest"), math.nan)
    return Load(level, _mean(cpu), _mean(memory), _last(cpu, ("STD",), 0.0), _last(memory, ("STD",), 0.0))


def _mean(metrics: Sequence[Metric]) -> float:
    return _last(metrics, ("AVG",), _last(metrics, ("Latest", ""), 0.0)) if metrics else math.nan


def _last(metrics: Sequence[Metric], operators: tuple[str, ...], default: float) -> float:
    return next((metric.value for metric in reversed(metrics) if metric.operator in operators), default)
