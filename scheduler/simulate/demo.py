"""Runs the full scheduler (loop, queue, binding cycles and events) on an in-process cluster."""

from __future__ import annotations

import asyncio
import random
import time
from collections import Counter
from typing import TYPE_CHECKING, Any, Final

import msgspec

from scheduler.api.conditions import is_terminal
from scheduler.api.objects import Pod
from scheduler.api.topology_labels import ZONE_LABEL
from scheduler.assembly.build import assemble, connect
from scheduler.client.kinds import NODES, PODS
from scheduler.client.memory import MemoryCluster, MemoryWriter
from scheduler.explain.comparison import compare
from scheduler.simulate.admission import admitted
from scheduler.simulate.decisions import SCHEDULED, UNSCHEDULABLE, Decisions, PodDecision, gated_pods, unlogged
from scheduler.simulate.devices.problems import claim_findings
from scheduler.simulate.devices.stand_in import DeviceStandIn
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.pending import with_reasons
from scheduler.simulate.rollout.ordered import HeldPods
from scheduler.simulate.volume_controller import VolumeControllerStandIn
from scheduler.simulate.world import World

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping, Sequence

    from scheduler.config.features import FeatureGates
    from scheduler.config.types import KubeSchedulerConfiguration
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.framework.handle import Factory

_POLL_SECONDS: Final = 0.01
_TIMEOUT_SECONDS: Final = 1.5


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
        """The number of pods without a node."""
        return len(self.gated) + sum(1 for decision in self.decisions if decision.node is None)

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
    """A scheduler on a cluster of `objects`, which came from `world`. `bound` is called for each bound pod."""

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
        self._last = 0.0
        self._decisions = Decisions(details=True)
        self.cluster = MemoryCluster()
        self._world = World(()) if world is None else world
        self._held = HeldPods(self._world, self.cluster)
        self._scheduler: Scheduler = assemble(
            config,
            registry=registry,
            gates=gates,
            writer=MemoryWriter(self.cluster),
            random_source=random.Random(seed),
            details=True,
            decided=self._decisions.add,
            hostname="demo",
        )
        for item in admitted(objects):
            if not (isinstance(item, Pod) and self._held.hold(item)):
                self.cluster.put(item)
        VolumeControllerStandIn(self.cluster)
        connect(self._scheduler, self.cluster)
        self._devices = DeviceStandIn(self.cluster)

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
        """Return the findings about objects that the run did not create or simulate."""
        message = "the demo does not roll out changes; use berth simulate"
        subjects = (f"{one.kind} {one.namespace}/{one.name}" for one in self._world.rollouts.values())
        rollouts = (Finding(FindingKind.NOT_SIMULATED, subject, message) for subject in subjects)
        profiles = self._scheduler.profiles
        unbound = (pod for pod in self.cluster.list(PODS) if not (pod.spec.node_name or is_terminal(pod)))
        foreign = Counter(pod.spec.scheduler_name for pod in unbound if pod.spec.scheduler_name not in profiles)
        advice = f"the demo schedules only pods with schedulerName {', '.join(profiles)}; use berth simulate"
        skipped = (
            Finding(FindingKind.NOT_SIMULATED, f"schedulerName {name}", advice, n) for name, n in foreign.items()
        )
        devices = [*claim_findings(self.cluster, foreign), *self._devices.findings()]
        return [*self._world.findings, *self._held.findings(), *rollouts, *skipped, *devices]

    async def run(self) -> DemoReport:
        """Run the scheduler until it is idle or the demo times out, and return the report."""
        self.cluster.informer(PODS).add_handler(self._changed)
        self.cluster.informer(PODS).add_handler(self._held.pod_changed)
        self.cluster.sync()
        start = self._last = time.perf_counter()
        loop = asyncio.create_task(self._scheduler.run())
        try:
            with unlogged():
                await self._wait_until_idle(start + _TIMEOUT_SECONDS)
        finally:
            self._scheduler.stop()
            await loop
        last = self._decisions.last
        return DemoReport(
            with_reasons(self._scheduler, last.values()),
            with_reasons(self._scheduler, gated_pods(self._scheduler.queue, leaving_out=last)),
            self._last - start,
        )

    def _changed(self, _old: Pod | None, new: Pod | None) -> None:
        self._last = time.perf_counter()
        if new is not None and new.spec.node_name:
            decision = self._decisions.last.get((new.metadata.namespace, new.metadata.name))
            if decision is not None:
                self._bound(decision)

    async def _wait_until_idle(self, deadline: float) -> None:
        """Wait until two consecutive polls find no pod ready or binding, or until the deadline."""
        idle_polls = 0
        while idle_polls < 2 and time.perf_counter() < deadline:
            await asyncio.sleep(_POLL_SECONDS)
            idle_polls = 0 if self._scheduler.queue.ready or self._scheduler.binding else idle_polls + 1


def _lead(decision: PodDecision) -> int:
    comparison = compare(decision.record, decision.node or "")
    return -1 if comparison is None else comparison.lead


def _reason_count(decision: PodDecision) -> int:
    return len({(rejection.plugin, rejection.reasons) for rejection in decision.record.infeasible.values()})


def _count(number: int, noun: str) -> str:
    return f"{number} {noun}{'' if number == 1 else 's'}"
