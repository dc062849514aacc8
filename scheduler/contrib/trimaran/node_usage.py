"""Measured load for Volcano's usage plugin, which keeps this part between sessions."""

from __future__ import annotations

import logging
import math
from functools import partial
from typing import TYPE_CHECKING, Final

import numpy as np

from scheduler import sdk
from scheduler.contrib.trimaran.endpoint import Endpoint
from scheduler.contrib.trimaran.report import MAX_AGE, Load
from scheduler.contrib.trimaran.source import LoadSource
from scheduler.contrib.trimaran.usage_feeds import CustomMetrics, NodeExporter

if TYPE_CHECKING:
    from scheduler.contrib.trimaran.columns import Floats
    from scheduler.sdk.background import Secret

log = logging.getLogger(__name__)

_MEANS: Final = [Load._fields.index("cpu_mean"), Load._fields.index("memory_mean")]


class NodeUsage(sdk.Plugin):
    """Polls the Prometheus at `address`, or without one the custom metrics API, every `interval` seconds."""

    name = "usage"
    sees_labels = False

    def __init__(self, handle: sdk.Handle, address: Secret | None, interval: float, *, verify: bool = True) -> None:
        feed: NodeExporter | CustomMetrics
        if address is None:
            feed = CustomMetrics(interval)
            self.writes = feed.permissions
        else:
            feed = NodeExporter(interval, Endpoint("metrics.address", address, verify=verify))
        self._source = LoadSource(handle, feed, _MEANS, lambda _shape: (0.0, 0.0))
        self.polls = (self._source.poll,)
        self._interval = interval
        self._state: sdk.ClusterState | None = None
        self._nodes: set[str] = set()
        """The names of the nodes that may have unmeasured pods."""

    def measured(self, state: sdk.ClusterState, now: float, profile: str) -> tuple[Floats, Floats, float]:
        """Return the load in percent and the capacity, each float[2, rows], and when the load becomes stale.

        A missing or stale load is NaN. The input of a simulation is never stale.
        """
        columns, report, size = self._source.columns(state), self._source.report(), state.nodes.size
        self._source.count_unmeasured(columns, self.name, profile, log)
        load = columns.load[_MEANS, :size]
        stale_at = report.end + MAX_AGE if report is not None and self._source.poll.live else math.inf
        if now >= stale_at:
            load, stale_at = np.full_like(load, math.nan), math.inf
        return load, columns.capacity[:, :size], stale_at

    def unmeasured_pods(self, state: sdk.ClusterState, now: float) -> list[sdk.PodInfo]:
        """Return the assigned pods that have run for less than one interval, by node and age."""
        if state is not self._state:
            self._state, self._nodes = state, state.pods.follow()
            self._nodes.update(state.nodes.rows)
        # The load of a simulation is never measured again, so there a pod stays new once it is placed.
        is_new = partial(self._is_new, now) if self._source.poll.live else self._source.columns(state).is_unseen
        found = {
            name: [pod for pod in state.pods.on_node(name) if not pod.terminating and is_new(pod)]
            for name in self._nodes
        }
        self._nodes.difference_update(name for name, pods in found.items() if not pods)
        pods = [pod for name, on_node in found.items() if name in state.nodes for pod in on_node]
        return sorted(pods, key=lambda pod: (pod.row, pod.created, pod.key))

    def simulation_notes(self) -> list[str]:
        """Name the nodes that a simulation had no load for."""
        return self._source.simulation_notes()

    def _is_new(self, now: float, pod: sdk.PodInfo) -> bool:
        if pod.phase == "Running":
            return pod.start_time is None or now - pod.start_time < self._interval
        return pod.phase in ("", "Pending")
