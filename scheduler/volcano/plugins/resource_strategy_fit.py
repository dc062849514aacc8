"""The resource-strategy-fit plugin. Source: volcano pkg/scheduler/plugins/resource-strategy-fit."""

from __future__ import annotations

from functools import lru_cache
from typing import TYPE_CHECKING, Any, Final, NamedTuple

import msgspec
import numpy as np

from scheduler.api.resource_names import CPU, MEMORY
from scheduler.api.volcano import STRATEGY_TYPE, STRATEGY_WEIGHT
from scheduler.config.volcano.catalog import RESOURCE_STRATEGY, listed_names
from scheduler.config.volcano.strategy import LEAST_ALLOCATED, MOST_ALLOCATED, WEIGHT, is_valid_pattern
from scheduler.framework.runtime.scoring import MAX_NODE_SCORE, view_of
from scheduler.framework.status import unresolvable
from scheduler.volcano.model.resource import scale_of
from scheduler.volcano.nodes.columns import demand
from scheduler.volcano.nodes.fit import Rejection
from scheduler.volcano.session import plugin

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.cache.nodes import Rows
    from scheduler.config.volcano.types import Arguments, PluginOption
    from scheduler.framework.cycle import Cycle
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.ranking import Scores

_DEFAULT_WEIGHT: Final = 10


class _Strategy(NamedTuple):
    type: str = LEAST_ALLOCATED
    weight: int = 1


class ResourceStrategyFit(plugin.Predicate, plugin.NodeOrder, plugin.NodeLocal):
    """Packs or spreads each resource. `sra` prefers nodes without scarce resources, and `proportional` guards them."""

    def __init__(self, option: PluginOption, session: plugin.SessionView) -> None:
        super().__init__(option, session)
        arguments = option.arguments
        self._weight = arguments.get_int(WEIGHT, _DEFAULT_WEIGHT)
        resources = arguments.get("resources") or {CPU: {}, MEMORY: {}}
        self._strategies = {name: _Strategy(**entry) for name, entry in resources.items() if is_valid_pattern(name)}
        self._patterns = sorted((name for name in self._strategies if name.endswith("*")), key=len, reverse=True)
        sra, proportional = arguments.section("sra"), arguments.section("proportional")
        self._sra_weight = max(sra.get_int("weight", 0), 0)
        self._scarce = {name: sra.section("resourceWeight").get_int(name, 1) for name in _listed(sra)}
        rates = proportional.section("resourceProportion")
        self._reserves = {
            name: (rates.get_float(f"{name}.cpu", 1), rates.get_float(f"{name}.memory", 1))
            for name in _listed(proportional)
            if name not in (CPU, MEMORY)
        }

    def predicate(self, task: Task, cycle: Cycle) -> list[Rejection]:
        """Reject the nodes where the pod would take the CPU or memory that is reserved for idle scarce resources."""
        del cycle
        if not self._must_leave_reserves(task):
            return []
        nodes, rejections = self.session.nodes, []
        rows = slice(0, nodes.table.size)
        cpu, memory = (nodes.allocatable(n, rows) - nodes.used(n, rows) - task.request.get(n) for n in (CPU, MEMORY))
        for name, (cores, gigabytes) in self._reserves.items():
            offered = nodes.allocatable(name, rows)
            idle = (offered - nodes.used(name, rows)) * float(scale_of(name))
            mask = (offered > 0) & ((cpu < idle * cores) | (memory < idle * gigabytes * 1000 * 1000))
            if mask.any():
                status = unresolvable(f"proportional of resource {name} check failed")
                rejections.append(Rejection(status.by(RESOURCE_STRATEGY), mask))
        return rejections

    def node_order(self, task: Task, cycle: Cycle) -> Scores | None:
        """Return the sum of the strategies' score and sra's."""
        view = view_of(cycle)
        scores: Scores = np.zeros(len(view)) + self._score(task, view.rows)
        return scores

    def is_node_local(self, cycle: Cycle) -> bool:
        """Return False if the pod has its own strategy, or if a replica could use up a node's unreserved room."""
        task = self.session.tasks[cycle.pod.uid]
        return not task.annotation(STRATEGY_TYPE) and not self._must_leave_reserves(task)

    def usage_score(self, cycle: Cycle, row: int) -> float:
        """Return one node's whole score."""
        return float(self._score(self.session.tasks[cycle.pod.uid], row))

    def _must_leave_reserves(self, task: Task) -> bool:
        return bool(self._reserves) and not any(task.request.get(name) > 0 for name in self._reserves)

    def _score(self, task: Task, rows: Rows | int) -> Any:
        requests = {name: float(amount) for name, amount in demand(task.pod.usage).items() if amount > 0}
        return self._fit_score(task, requests, rows) + self._sra_score(requests, rows)

    def _fit_score(self, task: Task, requests: Mapping[str, float], rows: Rows | int) -> Any:
        """Return the weighted mean. A resource that a node lacks adds nothing; one that would overflow makes it 0."""
        nodes = self.session.nodes
        total, weights, fits = 0.0, 0, True
        for name, amount in requests.items() if self._weight else ():
            kind, weight = self._strategy(task, name)
            if weight:
                capacity = nodes.allocatable(name, rows)
                used = (nodes.used(name, rows) + amount) * (capacity != 0)
                fits &= used <= capacity
                share = used if kind == MOST_ALLOCATED else capacity - used
                total += share * float(weight) / (capacity + (capacity == 0))
                weights += weight
        return total / float(max(weights, 1)) * float(MAX_NODE_SCORE * self._weight) * fits

    def _strategy(self, task: Task, name: str) -> _Strategy:
        """Return the pod's own strategy for a resource, or else the conf's by exact name or longest prefix."""
        if kind := task.annotation(STRATEGY_TYPE):
            weights = _weights(task.annotation(STRATEGY_WEIGHT)) if kind in (LEAST_ALLOCATED, MOST_ALLOCATED) else {}
            return _Strategy(kind, weights.get(name, 0))
        if name not in self._strategies:
            name = next((pattern for pattern in self._patterns if name.startswith(pattern[:-1])), "")
        return self._strategies.get(name, _Strategy(weight=0)) if name else _Strategy(weight=0)

    def _sra_score(self, requests: Mapping[str, float], rows: Rows | int) -> Any:
        """Return the weighted share of the scarce resources that a node lacks, or 0 if it lacks a requested one."""
        if not self._sra_weight or not (weights := sum(self._scarce.values())):
            return 0.0
        nodes = self.session.nodes
        present = sum((nodes.allocatable(name, rows) > 0) * float(weight) for name, weight in self._scarce.items())
        score = (1 - present / float(weights)) * float(MAX_NODE_SCORE * self._sra_weight)
        for name in requests:
            score = score * (nodes.allocatable(name, rows) != 0)
        return score


def _listed(policy: Arguments) -> list[str]:
    return listed_names(policy.get_str("resources")) if policy.get("enable") else []


@lru_cache(maxsize=32)
def _weights(text: str) -> dict[str, int]:
    """Return the weights in a pod's annotation, or none unless it is a JSON object of 64-bit integers."""
    try:
        parsed = msgspec.json.decode(text, type=dict[str, int | None])
    except (msgspec.DecodeError, ValueError):
        return {}
    weights = {name: weight or 0 for name, weight in parsed.items()}
    return weights if all(-(2**63) <= weight < 2**63 for weight in weights.values()) else {}
