"""Runs an in-memory cluster to its end state, with the production scheduling code."""

from __future__ import annotations

import math
import random
from collections import Counter
from typing import TYPE_CHECKING, Any, NamedTuple

from msgspec.structs import replace

from scheduler.api.objects import Pod
from scheduler.assembly.build import assemble, connect
from scheduler.assembly.declarations import active_profiles
from scheduler.assembly.errors import ManifestError
from scheduler.assembly.extenders import without_binding
from scheduler.client.kinds import NODES, PODS, REPLICA_SETS, UNFINISHED_PODS
from scheduler.devices.rules import rules_of
from scheduler.simulate.admission import admitted
from scheduler.simulate.controllers.ownership import Ownership
from scheduler.simulate.decisions import Decisions, PodDecision, unlogged
from scheduler.simulate.devices.problems import claim_findings, field_findings
from scheduler.simulate.devices.stand_in import DeviceStandIn
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.group_report import RoomLimits
from scheduler.simulate.inputs.device_checks import check_list_attributes
from scheduler.simulate.loop.controller_view import ControllerView
from scheduler.simulate.loop.drains import Drains
from scheduler.simulate.loop.fates import Fates
from scheduler.simulate.loop.job_failures import JobFailures
from scheduler.simulate.loop.kubelet import Kubelets
from scheduler.simulate.loop.quota_retries import QuotaRetries
from scheduler.simulate.loop.replacements import Replacements
from scheduler.simulate.loop.runner import Step, run_until_settled
from scheduler.simulate.loop.scheduling import Clock, Scheduling
from scheduler.simulate.outcomes import WorkloadOutcome, workload_outcomes
from scheduler.simulate.pending import with_reasons
from scheduler.simulate.release_findings import release_findings
from scheduler.simulate.rollout.budgets import blocked_drains
from scheduler.simulate.rollout.mirror import JournaledCluster
from scheduler.simulate.rollout.ordered import HeldPods
from scheduler.simulate.rollout.runner import RolloutRunner
from scheduler.simulate.tuning import ImmediateWriter
from scheduler.simulate.unsupported_findings import unsupported_findings
from scheduler.simulate.volume_controller import VolumeControllerStandIn
from scheduler.simulate.workloads import DAEMON_SET
from scheduler.simulate.world import World, key_of

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence

    from scheduler.config.features import FeatureGates
    from scheduler.config.types import KubeSchedulerConfiguration
    from scheduler.cycle.algorithm import Decision
    from scheduler.cycle.outcome import Failure
    from scheduler.cycle.scheduler import DecisionHook, Scheduler
    from scheduler.framework.handle import Factory
    from scheduler.queue.entry import QueuedPod
    from scheduler.simulate.advice.reruns import Reruns
    from scheduler.simulate.group_report import GroupReport
    from scheduler.simulate.loop.timeline import Timeline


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
    per-plugin scores if `scores` requests them. `world` is the World that `objects` came from: it supplies the
    controllers, rollouts and drains, and is not modified. Without it, evicted pods are not recreated.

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
        self._clock = Clock()
        self._longest_backoff = config.pod_max_backoff_seconds
        self.cluster = JournaledCluster()
        self.findings: list[Finding] = []
        """The findings of `run`, in addition to the world's."""
        self.all_findings: list[Finding] = []
        """The findings of the end state: those of the world that still hold, and `findings`."""
        self._has_controllers = world is not None
        self._world = world or World(())
        self._held = HeldPods(self._world, self.cluster)
        self.reruns: Reruns | None = None
        """Set it before `run` to have each suggestion verified by another simulation."""
        self.timeline: Timeline | None = None
        """Set it before `run` to let time pass, and pods arrive and finish."""
        self.volcano: GroupReport | None = None
        """The outcome of the Volcano profile after `run`, if there is one."""
        self.scheduler = self._assemble(
            without_binding(config),
            registry=registry,
            gates=gates,
            writer=ImmediateWriter(self.cluster),
            source=source,
            random_source=random.Random(seed),
            details=details or scores,
            decided=self._decided,
            checked=checked,
            clock=self._clock,
            hostname="simulation",
        )
        for groups in self.scheduler.group_schedulers.values():
            groups.on_preemption = self._decisions.add_group_preemption
        self._plugins = [plugin for each in active_profiles(self.scheduler) for plugin in each.plugins.values()]
        self._profile = next(iter(self.scheduler.profiles)) if takes_all else None
        names = self._scheduler_names
        self._device_rules = rules_of(gates.enabled, gates.release)
        objects = admitted(objects, gates.release)
        check_list_attributes(objects, self._device_rules)
        for item in map(self.adopted, objects):
            is_ours = isinstance(item, Pod) and item.spec.scheduler_name in names
            if not (is_ours and self._held.hold(item)):
                self.cluster.put(item)
        VolumeControllerStandIn(self.cluster)
        self._errors = connect(self.scheduler, self.cluster).errors
        self._errors.raise_as = ManifestError
        self.devices = DeviceStandIn(self.cluster)
        self._view = ControllerView(self._world, self.cluster, self.adopted)
        self._kubelets = Kubelets(self.cluster, _assigned_by_templates(self._world), self._started)
        self._scheduling = Scheduling(self.scheduler, self.cluster, self._clock, self._longest_backoff)

    @property
    def foreign(self) -> Counter[str]:
        """The number of pending pods that are skipped because they name another scheduler, by scheduler name."""
        unfinished = filter(UNFINISHED_PODS.matches, self.cluster.list(PODS))
        names = (pod.spec.scheduler_name for pod in unfinished if not pod.spec.node_name)
        return Counter(name for name in names if name not in self.scheduler.profiles)

    @property
    def controller_view(self) -> ControllerView:
        """The controllers' view of the cluster, through which a plan changes it after `run`."""
        return self._view

    @property
    def _scheduler_names(self) -> set[str]:
        return set(self.scheduler.profiles)

    async def run(self, progress: Callable[[int, int], None] = lambda _done, _all: None) -> Sequence[PodDecision]:
        """Run until nothing changes, and return the fate of each pod that was pending, new or removed.

        Attempted pods come first, in the order of their last attempts. `progress` receives the number of decided pods
        and the total. Raises ManifestError for an unreadable object, and AdmissionError for an invalid template.
        """
        if (timeline := self.timeline) is not None:
            timeline.begin(self, self._clock, self._view, self._scheduling)
        self._begin(progress)
        view, cluster, scheduling = self._view, self.cluster, self._scheduling
        replacements = Replacements(view, cluster, self._decisions)
        replacements.rollouts = rollouts = self._rollouts()
        drains, retries = Drains(view, cluster, replacements), QuotaRetries(view, cluster)
        controllers = [replacements.step, JobFailures(view, self._decisions, replacements).step, drains.step]
        steps: list[Step] = [
            self._kubelets.step,
            *(controllers if self._has_controllers else []),
            lambda: scheduling.step(until=lambda: self._has_controllers and cluster.removed),
            replacements.retry,
            *self._group_steps(),
            *([rollouts.step] if rollouts is not None else []),
            retries.step,
            scheduling.time_out,
        ]
        with unlogged():
            try:
                unsettled = await (run_until_settled if timeline is None else timeline.run)(steps, self._pod_count())
            finally:
                self._kubelets.stop()
                for extender in self.scheduler.extenders:
                    extender.close()
        fates = Fates(self.scheduler, cluster, self._kubelets, view.latest)
        self.findings = [
            *self._held.findings(),
            *(rollouts.findings() if rollouts is not None else view.new_findings()),
            *filter(None, retries.superseded.values()),
            *replacements.findings(),
            *fates.findings(self._scheduler_names, self._decisions.outdated),
            *self._device_findings(),
            *self._plugin_findings(),
            *release_findings(self.scheduler.state.release, cluster.list(PODS), self._errors.resizes),
            *unsupported_findings(self.scheduler),
            *drains.findings(),
            *(blocked_drains(self._world, cluster.list(PODS)) if self._world.evicted else ()),
            *scheduling.findings(),
            *unsettled,
        ]
        others = self._finish_groups()
        initial = (finding for finding in self._world.findings if finding not in retries.superseded)
        self.all_findings = list(dict.fromkeys([*initial, *self.findings]))
        failed = {finding.subject for finding in self.all_findings if finding.is_failure}
        decisions = fates.decisions(self._decisions, others, failed)
        return with_reasons(self.scheduler, decisions, self.reruns, cluster) if self._details else decisions

    def workloads(self) -> list[WorkloadOutcome]:
        """Return the desired and available pods of each workload. Call `run` first."""
        objects = (*self.cluster.list(NODES), *self.cluster.list(REPLICA_SETS), *self.cluster.list(PODS))
        return workload_outcomes(World(objects, self._world.workloads))

    def prepare(self) -> None:
        """Give the scheduler its objects, so that they can be explained without `run`. Do not call `run` afterwards."""
        self._sync()

    def _sync(self) -> None:
        self.cluster.sync()
        for plugin in self._plugins:
            plugin.begin_simulation()
        if self.scheduler.handle is not None:
            for pod in self.cluster.list(PODS):
                self.scheduler.handle.pod_index.on_finished(None, pod)

    def _begin(self, progress: Callable[[int, int], None]) -> None:
        self._sync()
        self._kubelets.start()
        total, decided = len(self.scheduler.unscheduled) + len(self._held), self._decisions.last
        self._scheduling.on_attempt = lambda: progress(len(decided), max(len(decided), total))

    def _rollouts(self) -> RolloutRunner | None:
        if not self._world.rollouts:
            return None
        names, blocked = self._scheduler_names, self._kubelets.blocked
        runner = RolloutRunner(
            self._world, self.cluster, self._decisions, names, self.adopted, mirror=self._view.mirror
        )
        runner.blocked = lambda key: blocked[key].reason if key in blocked else ""
        return runner

    def _pod_count(self) -> int:
        """Return the number of pods that exist or that rollouts create."""
        new = sum(workload.replicas for workload in self._world.rollouts.values())
        return len(self.cluster.list(PODS)) + len(self._held) + new

    def _group_steps(self) -> list[Step]:
        """Return the turns of a scheduler of groups that does not use the queue."""
        return []

    def next_session(self) -> float:
        """Return the time at which that scheduler needs a turn although nothing has changed, or infinity."""
        return math.inf

    def _finish_groups(self) -> list[PodDecision]:
        """Record the results of that scheduler, and return the decisions on its pods."""
        return []

    def _started(self, pod: Pod) -> None:
        self._held.pod_changed(None, pod)
        if self.timeline is not None:
            self.timeline.started(pod)

    def _plugin_findings(self) -> list[Finding]:
        notes = dict.fromkeys((plugin.name, note) for plugin in self._plugins for note in plugin.simulation_notes())
        return [Finding(FindingKind.NOT_SIMULATED, name, note) for name, note in notes]

    def room_limits(self, pods: Sequence[Pod]) -> RoomLimits:
        """Return what a Volcano profile requires of the room for pending pods."""
        del pods
        return RoomLimits()

    def _device_findings(self) -> list[Finding]:
        fields = field_findings(self.cluster, self._device_rules)
        return [*claim_findings(self.cluster, self.foreign), *fields, *self.devices.findings()]

    def _assemble(self, config: KubeSchedulerConfiguration, **options: Any) -> Scheduler:
        return assemble(config, **options)

    def _decided(self, entry: QueuedPod, decision: Decision | None, failure: Failure | None, node: str) -> None:
        if self.timeline is None or not self.timeline.owns(entry.pod.uid):
            self._decisions.add(entry, decision, failure, node)
        self._attempt = Attempt(entry.pod.uid, decision, node if failure is None else "")
        if self._observe is not None:
            self._observe(entry, decision, failure, node)

    async def attempt(self, pod: Pod) -> Attempt:
        """Add a pod and return its first attempt. Other pods that are ahead of it in the queue are scheduled too.

        Call `run` first. Raises ValueError if no profile matches the pod's scheduler name, or if the pod is gated.
        """
        uid = self._add(pod).metadata.uid
        while (attempt := self._attempt_for(uid)) is None:
            if not await self._scheduling.step(until=lambda: self._attempt_for(uid)):
                raise ValueError("the pod is gated by a PreEnqueue plugin or a scheduling gate")
        return attempt

    async def attempt_all(self, pods: Sequence[Pod], observe: DecisionHook) -> list[Pod]:
        """Add pods together, schedule until nothing changes, and return them as they are then. See `attempt`.

        `observe` is called for every attempt, in place of the simulation's own observer.
        """
        keys = [key_of(self._add(pod)) for pod in pods]
        own, self._observe = self._observe, observe
        try:
            await run_until_settled([self._scheduling.step, *self._group_steps(), self._scheduling.time_out], len(keys))
        finally:
            self._observe = own
        return [self.cluster.get(PODS, *key) or pod for key, pod in zip(keys, pods, strict=True)]

    def _add(self, pod: Pod) -> Pod:
        stored: Pod = self.cluster.put(self.adopted(pod))
        if stored.spec.scheduler_name not in self._scheduler_names:
            raise ValueError(f"the configuration has no profile for schedulerName {stored.spec.scheduler_name}")
        self._scheduling.on_attempt = lambda: None
        return stored

    def _attempt_for(self, uid: str) -> Attempt | None:
        last = self._attempt
        return last if last is not None and last.uid == uid else None

    def adopted(self, item: Any) -> Any:
        """Return the object, with a pending pod assigned to the first profile if `takes_all` is set."""
        if self._profile is None or not isinstance(item, Pod) or item.spec.node_name:
            return item
        spec = replace(item.spec, scheduler_name=self._profile)
        return replace(item, spec=spec)


def _assigned_by_templates(world: World) -> Iterator[Pod]:
    """Yield the new pods whose template has a nodeName."""
    for workload in world.workloads:
        if workload.template.spec.node_name and workload.kind != DAEMON_SET:
            yield from filter(world.is_generated, world.index(Ownership).pods(workload.key))
