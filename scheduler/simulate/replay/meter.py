"""Measures a cluster during a replay: exact means and peaks, and a time series of bounded length."""

from __future__ import annotations

from collections import Counter
from functools import cached_property
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.api.conditions import is_terminal
from scheduler.api.requests import incoming_requests
from scheduler.cache.nodes import NodeView
from scheduler.client.kinds import DEVICE_CLASSES, PODS
from scheduler.simulate.devices.problems import backed_resources
from scheduler.simulate.replay.devices import Devices
from scheduler.simulate.replay.stranded import Stranded
from scheduler.simulate.whatif.pods import belongs_to_node

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.api.objects import Pod
    from scheduler.simulate.replay.trace import Trace
    from scheduler.simulate.simulation import Simulation

_SAMPLES: Final = 200
"""The samples within the trace's period. A series that grows to twice as many loses every other one."""
_NODES: Final = "nodes in use"
_PENDING: Final = "pending pods"


class Level(msgspec.Struct, frozen=True):
    """A quantity over time: its mean and peak within the trace's period, and its values at the sample times."""

    mean: float
    peak: float
    series: list[float]


class Measures(msgspec.Struct, frozen=True, rename="camel"):
    """The levels of one replay. `allocated` and `stranded` are fractions of the cluster's total, by resource."""

    times: list[float]
    nodes: int
    nodes_in_use: Level
    pending: Level
    allocated: dict[str, Level]
    stranded: dict[str, Level]


class Meter:
    """Follows the pods and claims of a simulation. Create it before the cluster syncs."""

    def __init__(self, simulation: Simulation, trace: Trace) -> None:
        self._state, self._trace = simulation.scheduler.state, trace
        self._devices = Devices(simulation.cluster)
        self._backed = backed_resources(simulation.cluster.list(DEVICE_CLASSES))
        requested = {name for arrival, _ in trace.mix for name in incoming_requests(arrival.template)}
        self._resources = ["cpu", "memory", *sorted(requested - {"cpu", "memory"})]
        self._levels: dict[str, float] = dict.fromkeys((*self._resources, _NODES, _PENDING), 0)
        self._bound: dict[str, tuple[Mapping[str, int], str]] = {}
        self._pods_on: Counter[str] = Counter()
        self._areas = dict.fromkeys((*self._levels, *self._devices.totals), 0.0)
        self._peaks = dict(self._areas)
        self._step = trace.period / _SAMPLES
        self._samples: list[tuple[float, dict[str, float], dict[str, float]]] = []
        self._stranded_samples: list[dict[str, float]] = []
        self._time = 0.0
        simulation.cluster.informer(PODS).add_handler(self._pod_changed)

    @cached_property
    def _stranded(self) -> Stranded:
        return Stranded(self._state.nodes, self._devices, self._trace, self._backed)

    def hold(self, until: float, pending: int) -> None:
        """Record that the present state, with this many pending pods, lasts until a later time."""
        levels, period, peaks = self._levels, self._trace.period, self._peaks
        levels[_PENDING] = pending
        levels |= self._devices.allocated
        if self._time < period or self._time == self._trace.arrivals[-1].time:  # The last arrival may end the period.
            share = (min(until, period) - self._time) / period if period else 1.0
            for name, value in levels.items():
                self._areas[name] += value * share
                if value > peaks[name]:
                    peaks[name] = value
        stranded = None
        while (time := len(self._samples) * self._step) < until and (self._step or not self._samples):
            stranded = self._stranded.amounts() if stranded is None else stranded
            self._samples.append((time, dict(levels), stranded))
            if len(self._stranded_samples) < _SAMPLES:
                self._stranded_samples.append(stranded)
            if len(self._samples) == 2 * _SAMPLES:
                self._samples, self._step = self._samples[::2], 2 * self._step
        self._time = until

    def result(self, pending: int) -> Measures:
        """Extend the final state to the end of the period, and return the measures."""
        self.hold(max(self._time, self._trace.period) + 1e-6, pending)
        nodes = NodeView(self._state.nodes)
        totals = {name: sum(nodes.allocatable(name).tolist()) for name in self._resources} | self._devices.totals
        totals = {name: total for name, total in totals.items() if total}

        def level(name: str, total: int = 1) -> Level:
            return _level(self._areas[name], self._peaks[name], [each[1][name] for each in self._samples], total)

        def stranded(name: str) -> Level:
            values = [each[name] for each in self._stranded_samples]
            series = [each[2][name] for each in self._samples]
            return _level(sum(values) / len(values), max(values), series, totals[name])

        return Measures(
            times=[round(each[0], 3) for each in self._samples],
            nodes=len(self._state.nodes),
            nodes_in_use=level(_NODES),
            pending=level(_PENDING),
            allocated={name: level(name, total) for name, total in totals.items()},
            stranded={name: stranded(name) for name in totals if name in self._stranded_samples[0]},
        )

    def _pod_changed(self, old: Pod | None, new: Pod | None) -> None:
        if new is None or is_terminal(new):
            if old is not None and (known := self._bound.pop(old.metadata.uid, None)) is not None:
                self._count(*known, -1)
            return
        node, uid = new.spec.node_name, new.metadata.uid
        if node in self._state.nodes and uid not in self._bound and (info := self._state.pods.get(uid)) is not None:
            known = self._bound[uid] = info.usage.requests, "" if belongs_to_node(new) else node
            self._count(*known, 1)

    def _count(self, requests: Mapping[str, int], node: str, sign: int) -> None:
        levels = self._levels
        for name in self._resources:
            levels[name] += sign * requests.get(name, 0)
        if node:
            before = self._pods_on[node]
            self._pods_on[node] = before + sign
            levels[_NODES] += bool(before + sign) - bool(before)


def _level(mean: float, peak: float, series: list[float], total: int) -> Level:
    return Level(round(mean / total, 4), round(peak / total, 4), [round(value / total, 4) for value in series])
