"""Runs a simulation for `berth demo`, and picks the decisions worth showing."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Any

import msgspec

from scheduler.api.topology_labels import ZONE_LABEL
from scheduler.client.kinds import NODES, PODS
from scheduler.explain.comparison import compare
from scheduler.simulate.decisions import (
    DELETED,
    GATED,
    SCHEDULED,
    UNSCHEDULABLE,
    PodDecision,
)
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.simulation import Simulation

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping, Sequence

    from scheduler.config.features import FeatureGates
    from scheduler.config.types import KubeSchedulerConfiguration
    from scheduler.framework.handle import Factory
    from scheduler.simulate.world import World


class DemoReport(msgspec.Struct, frozen=True):
    """The result of a demo: the decisions in the order they were made, and the elapsed seconds."""

    decisions: Sequence[PodDecision]
    gated: Sequence[PodDecision]
    seconds: float

    def with_status(self, status: str) -> list[PodDecision]:
        """Return the decisions with this status."""
        return [decision for decision in self.decisions if decision.status == status]

    @property
    def left(self) -> int:
        """The number of pods that do not run."""
        return len(self.gated) + sum(1 for decision in self.decisions if decision.status != SCHEDULED)

    @property
    def clearest(self) -> PodDecision | None:
        """The scheduled pod whose node has the largest lead over the runner-up, or None if no pod was scheduled."""
        leads = {decision.pod: _lead(decision) for decision in self.with_status(SCHEDULED)}
        return max(self.with_status(SCHEDULED), key=lambda decision: leads[decision.pod], default=None)

    @property
    def pending(self) -> PodDecision | None:
        """The unschedulable pod with the most distinct rejection reasons, or None if there is none."""
        return max(self.with_status(UNSCHEDULABLE), key=_reason_count, default=None)


class Demo:
    """A scheduler on a cluster of `objects`, which came from `world`. `bound` receives each placed pod."""

    def __init__(
        self,
        objects: Iterable[Any],
        config: KubeSchedulerConfiguration,
        *,
        registry: Mapping[str, Factory],
        gates: FeatureGates,
        bound: Callable[[PodDecision], None],
        seed: int | None = None,
        world: World | None = None,
    ) -> None:
        self._bound = bound
        self._simulation = Simulation(
            objects, config, registry=registry, gates=gates, details=True, seed=seed, world=world
        )
        self.cluster = self._simulation.cluster

    @property
    def summary(self) -> str:
        """A one-line description of the cluster's nodes, zones and pods."""
        nodes = self.cluster.list(NODES)
        zones = len({node.metadata.labels.get(ZONE_LABEL, "") for node in nodes} - {""})
        pods = self.cluster.list(PODS)
        running = sum(1 for pod in pods if pod.spec.node_name)
        parts = [_count(len(nodes), "node") + (f" in {_count(zones, 'zone')}" if zones else "")]
        parts += [f"{_count(running, 'pod')} running", f"{len(pods) - running} to schedule"]
        return ", ".join(parts)

    def findings(self) -> list[Finding]:
        """Return the findings of the run, and one for each scheduler whose pods it skipped."""
        simulation = self._simulation
        profiles = ", ".join(simulation.scheduler.profiles)
        advice = f"the demo schedules only pods with schedulerName {profiles}; use berth simulate"
        skipped = (
            Finding(FindingKind.NOT_SIMULATED, f"schedulerName {name}", advice, count)
            for name, count in simulation.foreign.items()
        )
        return [*simulation.all_findings, *skipped]

    async def run(self) -> DemoReport:
        """Run the simulation to its end, and return the report."""
        start = time.perf_counter()
        decisions = await self._simulation.run()
        seconds = time.perf_counter() - start
        for decision in decisions:
            if decision.status == SCHEDULED:
                self._bound(decision)
        gated = [decision for decision in decisions if decision.status == GATED]
        return DemoReport([each for each in decisions if each.status not in (GATED, DELETED)], gated, seconds)


def _lead(decision: PodDecision) -> int:
    comparison = compare(decision.record, decision.node or "")
    return -1 if comparison is None else comparison.lead


def _reason_count(decision: PodDecision) -> int:
    return len({(rejection.plugin, rejection.reasons) for rejection in decision.record.infeasible.values()})


def _count(number: int, noun: str) -> str:
    return f"{number} {noun}{'' if number == 1 else 's'}"
