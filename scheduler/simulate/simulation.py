"""Schedules all pending pods of an in-memory cluster with the production scheduling code."""

from __future__ import annotations

import asyncio
import random
from collections import Counter
from typing import TYPE_CHECKING, Any, Final, NamedTuple

from msgspec.structs import replace

from scheduler.api.objects import Pod
from scheduler.assembly.build import assemble, connect
from scheduler.assembly.errors import ManifestError
from scheduler.assembly.extenders import without_binding
from scheduler.client.kinds import NODES, PODS, REPLICA_SETS, UNFINISHED_PODS
from scheduler.client.memory import MemoryWriter
from scheduler.simulate.admission import admitted
from scheduler.simulate.decisions import ERROR, UNSCHEDULABLE, Decisions, PodDecision, gated_pods, unlogged
from scheduler.simulate.devices.problems import claim_findings
from scheduler.simulate.devices.stand_in import DeviceStandIn
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.outcomes import WorkloadOutcome, workload_outcomes
from scheduler.simulate.pending import with_reasons
from scheduler.simulate.rollout.budgets import blocked_drains
from scheduler.simulate.rollout.mirror import JournaledCluster
from scheduler.simulate.rollout.ordered import HeldPods
from scheduler.simulate.rollout.runner import RolloutRunner
from scheduler.simulate.volume_controller import VolumeControllerStandIn
from scheduler.simulate.world import World

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping, Sequence

    from scheduler.config.features import FeatureGates
    from scheduler.config.types import KubeSchedulerConfiguration
    from scheduler.cycle.algorithm import Decision
    from scheduler.cycle.outcome import Failure
    from scheduler.cycle.scheduler import DecisionHook, Scheduler
    from scheduler.framework.handle import Factory
    from scheduler.queue.entry import QueuedPod
    from scheduler.simulate.group_report import GroupReport

_START_TIME: Final = 1_767_225_600.0
_TICK: Final = 1e-6
_PERMIT_WAIT_SECONDS: Final = 0.2
"""How long pods may wait at Permit once nothing is left to schedule. No later attempt could release them."""
_BINDING_LOOP_TURNS: Final = 10
_MAX_ATTEMPTS_PER_POD: Final = 20
"""The average number of attempts per pod after which the run stops, in case pods keep requeueing each other."""


class _Clock:
    """A clock that advances one tick per reading, so that results do not depend on real time."""

    def __init__(self) -> None:
        self.time = _START_TIME

    def __call__(self) -> float:
        self.time += _TICK
        return self.time


class Attempt(NamedTuple):
    """A pod's latest attempt: its decision, if there is one, and its node, or "" if it was not placed."""

    uid: str
    decision: Decision | None
    node: str


class Simulation:
    """A scheduler on an in-memory cluster.

    With `takes_all`, the first profile schedules every pending pod regardless of its scheduler name; otherwise only
    pods of the configured profiles are scheduled. `details` records each node's verdict and each plugin's score, and
    computes suggestions for unschedulable pods. `observe` is called for every attempt before the state changes, with
    per-plugin scores if `scores` requests them. `world` is the World that `objects` came from: it supplies rollouts,
    drains and the order of StatefulSet pods, and is not modified.

    Raises AdmissionError for pods that an API server would reject, and ConfigError for invalid profiles.
    """

    def __init__(
        self,
        objects: Iterable[Any],
        config: KubeSchedulerConfiguration,
        *,
        registry: Mapping[str, Factory],
        gates: FeatureGates,
        source: str = "",
        takes_all: bool = False,
        details: bool = False,
        scores: bool = False,
        seed: int | None = None,
        checked: Callable[..., None] | None = None,
        observe: DecisionHook | None = None,
        world: World | None = None,
    ) -> None:
        self._decisions = Decisions(details=details)
        self._details = details
        self._observe = observe
        self._attempt: Attempt | None = None
        self._clock = _Clock()
        self._bound = -1
        self._retried_at: tuple[int, int] | None = None
        """The numbers of pending and placed pods when pod groups were last retried."""
        self._longest_backoff = config.pod_max_backoff_seconds
        self.cluster = JournaledCluster()
        self.findings: list[Finding] = []
        """The findings of `run`, in addition to the world's."""
        self._world = world or World(())
        self._held = HeldPods(self._world, self.cluster)
        self.volcano: GroupReport | None = None
        """The outcome of the Volcano profile after `run`, if there is one."""
        self.scheduler = self._assemble(
            without_binding(config),
            registry=registry,
            gates=gates,
            writer=MemoryWriter(self.cluster),
            source=source,
            random_source=random.Random(seed),
            details=details or scores,
            decided=self._decided,
            checked=checked,
            clock=self._clock,
            hostname="simulation",
        )
        if self.scheduler.pod_groups is not None:
            self.scheduler.pod_groups.on_preemption = self._decisions.add_group_preemption
        self._plugins = [plugin for each in self.scheduler.profiles.values() for plugin in each.plugins.values()]
        self._profile = next(iter(self.scheduler.profiles)) if takes_all else None
        for item in map(self.adopted, admitted(objects)):
            is_ours = isinstance(item, Pod) and item.spec.scheduler_name in self.scheduler.profiles
            if not (is_ours and self._held.hold(item)):
                self.cluster.put(item)
        VolumeControllerStandIn(self.cluster)
        connect(self.scheduler, self.cluster).errors.raise_as = ManifestError
        self.devices = DeviceStandIn(self.cluster)
        if self._held:
            self.cluster.informer(PODS).add_handler(self._held.pod_changed)

    @property
    def foreign(self) -> Counter[str]:
        """The number of pending pods that are skipped because they name another scheduler, by scheduler name."""
        unfinished = filter(UNFINISHED_PODS.matches, self.cluster.list(PODS))
        names = (pod.spec.scheduler_name for pod in unfinished if not pod.spec.node_name)
        return Counter(name for name in names if name not in self.scheduler.profiles)

    async def run(self, progress: Callable[[int, int], None] = lambda _done, _all: None) -> Sequence[PodDecision]:
        """Schedule until no more pods can be placed, and return the last decision on each pod, in decision order.

        `progress` receives the number of decided pods and the total. Raises ManifestError for an unreadable object,
        and AdmissionError if a rollout's template is invalid.
        """
        self.cluster.sync()
        for plugin in self._plugins:
            plugin.begin_simulation()
        if self.scheduler.handle is not None:
            for pod in self.cluster.list(PODS):
                self.scheduler.handle.pod_index.on_finished(None, pod)
        rollouts = None
        if self._world.rollouts:
            rollouts = RolloutRunner(self._world, self.cluster, self._decisions, self.scheduler.profiles, self.adopted)
        with unlogged():
            try:
                await self._schedule(progress)
                while rollouts is not None and rollouts.step():
                    await self._schedule(progress)
            finally:
                for extender in self.scheduler.extenders:
                    extender.close()
        self.findings = [*self._held.findings(), *(rollouts.findings() if rollouts else ())]
        self.findings += self._device_findings()
        notes = dict.fromkeys((plugin.name, note) for plugin in self._plugins for note in plugin.simulation_notes())
        self.findings += [Finding(FindingKind.NOT_SIMULATED, name, note) for name, note in notes]
        if self._world.evicted:
            self.findings += blocked_drains(self._world, self.cluster.list(PODS))
        last = self._decisions.last
        decisions = [*map(self._with_final_outcome, last.items()), *gated_pods(self.scheduler.queue, leaving_out=last)]
        return with_reasons(self.scheduler, decisions) if self._details else decisions

    def workloads(self) -> list[WorkloadOutcome]:
        """Return the desired and available pods of each workload. Call `run` first."""
        objects = (*self.cluster.list(NODES), *self.cluster.list(REPLICA_SETS), *self.cluster.list(PODS))
        return workload_outcomes(World(objects, self._world.workloads))

    def _device_findings(self) -> list[Finding]:
        return [*claim_findings(self.cluster, self.foreign), *self.devices.findings()]

    def _assemble(self, config: KubeSchedulerConfiguration, **options: Any) -> Scheduler:
        return assemble(config, **options)

    def _decided(self, entry: QueuedPod, decision: Decision | None, failure: Failure | None, node: str) -> None:
        self._decisions.add(entry, decision, failure, node)
        self._attempt = Attempt(entry.pod.uid, decision, node if failure is None else "")
        if self._observe is not None:
            self._observe(entry, decision, failure, node)

    async def attempt(self, pod: Pod) -> Attempt:
        """Add a pod and return its first attempt. Other pods that are ahead of it in the queue are scheduled too.

        Call `run` first. Raises ValueError if no profile matches the pod's scheduler name, or if the pod is gated.
        """
        stored = self.cluster.put(self.adopted(pod))
        if stored.spec.scheduler_name not in self.scheduler.profiles:
            raise ValueError(f"the configuration has no profile for schedulerName {stored.spec.scheduler_name}")
        while (attempt := self._attempt_for(stored.metadata.uid)) is None:
            if not self.scheduler.schedule_next():
                raise ValueError("the pod is gated by a PreEnqueue plugin or a scheduling gate")
            await self._finish_binding()
        return attempt

    def _attempt_for(self, uid: str) -> Attempt | None:
        last = self._attempt
        return last if last is not None and last.uid == uid else None

    async def _schedule(self, progress: Callable[[int, int], None]) -> None:
        scheduler = self.scheduler
        total = len(scheduler.unscheduled) + len(self._held)
        limit = self._decisions.attempts + _MAX_ATTEMPTS_PER_POD * (total + 1)
        self._retried_at = None
        # Past the limit, only a gang that is at Permit gets to finish its round.
        while self._decisions.attempts < limit + (total if scheduler.waiting else 0):
            if scheduler.schedule_next():
                await self._finish_binding()
                await scheduler.evicted()
                decided = len(self._decisions.last)
                progress(decided, max(decided, total))
                left = len(scheduler.unscheduled) + len(self._held)
                limit = min(limit, self._decisions.attempts + _MAX_ATTEMPTS_PER_POD * (left + 1))
            elif scheduler.binding:
                if not await self._resolve_waiting():
                    break
            elif not self._skip_backoff():
                break
        await self._reject_waiting()

    async def _finish_binding(self) -> None:
        """Yield to the event loop until the binding cycle ends. Give up after a few turns, as it may wait at Permit."""
        for _ in range(_BINDING_LOOP_TURNS):
            if not self.scheduler.binding:
                return
            await asyncio.sleep(0)

    async def _resolve_waiting(self) -> bool:
        """Reject the pods waiting at Permit, since no pod is left to schedule that could release them.

        Return False if this was done before and nothing was bound since, because the outcome would repeat.
        """
        scheduler = self.scheduler
        plugins = [plugin for profile in scheduler.profiles.values() for plugin in profile.permit]
        if scheduler.binding > len(scheduler.waiting) or any(plugin.out_of_tree for plugin in plugins):
            await scheduler.settle(within=_PERMIT_WAIT_SECONDS)  # Berth's own plugins allow pods only during attempts.
        if scheduler.queue.ready or not scheduler.binding:
            return True
        await self._reject_waiting()
        bound = sum(1 for pod in self.cluster.list(PODS) if pod.spec.node_name)
        before, self._bound = self._bound, bound
        return bound != before

    async def _reject_waiting(self) -> None:
        if not self.scheduler.waiting:
            return
        for waiting in self.scheduler.waiting:
            for plugin in waiting.pending_plugins[:1]:
                waiting.reject(plugin, "still waiting when nothing was left to schedule")
        await self.scheduler.settle(within=_PERMIT_WAIT_SECONDS)

    def _skip_backoff(self) -> bool:
        """Advance the clock past the backoff of rejected pods that were requeued.

        Return whether any will be retried.
        """
        queue = self.scheduler.queue
        rejected = [entry.pod for entry in queue.pending()["backoff"] if entry.rejectors]
        if not rejected:
            return False
        if self.scheduler.pod_groups is not None and all(pod.group for pod in rejected):
            # A group backs off whether or not anything has changed.
            before, self._retried_at = (
                self._retried_at,
                (len(self.scheduler.unscheduled), len(self.scheduler.state.pods)),
            )
            if before == self._retried_at:
                return False
        self._clock.time += self._longest_backoff + 1
        queue.flush_backoff()
        return True

    def adopted(self, item: Any) -> Any:
        """Return the object, with a pending pod assigned to the first profile if `takes_all` is set."""
        if self._profile is None or not isinstance(item, Pod) or item.spec.node_name:
            return item
        spec = replace(item.spec, scheduler_name=self._profile)
        return replace(item, spec=spec)

    def _with_final_outcome(self, item: tuple[tuple[str, str], PodDecision]) -> PodDecision:
        """Return a decision with its final outcome: a pod can be rejected at Permit after its node was selected."""
        name, decision = item
        pod = self.cluster.get(PODS, *name)
        if decision.node is None or pod is None or pod.spec.node_name:
            return decision
        entry = self.scheduler.queue.get(*name)
        message = entry.last_message if entry is not None else "the pod was not bound"
        status = UNSCHEDULABLE if entry is not None and entry.rejectors else ERROR
        detail = replace(
            decision.record,
            reason="Unschedulable" if status == UNSCHEDULABLE else "SchedulerError",
            message=message,
            unschedulable_plugins=tuple(sorted(entry.unschedulable_plugins)) if entry is not None else (),
        )
        return replace(decision, node=None, status=status, message=message, record=detail)
