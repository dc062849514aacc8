"""Runs a Volcano profile beside the ordinary profiles until the cluster stops changing."""

from __future__ import annotations

import math
import time
from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from scheduler.api.conditions import is_terminal, is_terminating
from scheduler.api.hypernodes import HARD
from scheduler.api.objects import Pod
from scheduler.api.times import format_time
from scheduler.assembly.build import assemble
from scheduler.assembly.errors import ManifestError
from scheduler.client.kinds import PODS, resource_for_kind
from scheduler.config.volcano.catalog import NETWORK_TOPOLOGY
from scheduler.simulate.admission import admitted
from scheduler.simulate.decisions import EVICTED, LOST
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.group_report import EvictedPod, GroupReport, RoomLimits
from scheduler.simulate.simulation import Simulation
from scheduler.simulate.volcano import report
from scheduler.simulate.volcano.job_controller import JobController
from scheduler.simulate.volcano.objects import (
    group_bare_pods,
    note_namespace_queues,
    objects_of,
    open_queues,
    to_stored,
    vendor_findings,
    with_identity,
)
from scheduler.simulate.world import World, key_of
from scheduler.volcano.explain.explainer import GroupExplainer
from scheduler.volcano.kinds import POD_GROUPS, QUEUES
from scheduler.volcano.model.result import SessionResult
from scheduler.volcano.model.task import job_key
from scheduler.volcano.reasons import pods_to_ungate
from scheduler.volcano.runner import VolcanoRunner, runner_of
from scheduler.volcano.session.nominations import new_nomination

if TYPE_CHECKING:
    from collections import Counter
    from collections.abc import Iterable, Iterator, Sequence

    from scheduler.config.types import KubeSchedulerConfiguration
    from scheduler.config.volcano.types import VolcanoConf
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.simulate.decisions import PodDecision
    from scheduler.simulate.loop.runner import Step
    from scheduler.simulate.workloads import Workload
    from scheduler.simulate.world import Key

_MAX_IDLE_SESSIONS: Final = 10
"""The number of consecutive sessions that may only change phases or retry failed binds."""


class VolcanoSimulation(Simulation):
    """A simulation in which pods of the scheduler `name` follow `conf`. `options` are those of `Simulation`.

    Evicted pods vanish at once. Each session is one turn of the simulation loop.
    """

    runner: VolcanoRunner

    def __init__(
        self,
        objects: Iterable[Any],
        config: KubeSchedulerConfiguration,
        *,
        conf: VolcanoConf,
        name: str,
        workloads: Iterable[Workload] = (),
        **options: Any,
    ) -> None:
        self._conf, self._name = conf, name
        self._created = format_time(time.time())
        given: World | None = options.get("world")
        world = World((), workloads) if given is None else given.copy()
        for item in admitted(objects):
            world.put(item)
        self._identify(world, world.pods.values())
        open_queues(world)
        self.jobs = JobController(world, name, self._created)
        group_bare_pods(world, name)
        note_namespace_queues(world)
        for kind in (QUEUES, POD_GROUPS):
            self._identify(world, objects_of(world, kind).values())
        self._members: dict[Key, None] = {key: None for key, pod in world.pods.items() if self._is_ours(pod)}
        self._idle_sessions, self._changes_seen = 0, -1
        self._evictions: dict[str, EvictedPod] = {}
        self._last = SessionResult()
        self._warnings: dict[tuple[str, str], str] = {}
        self._top_scores: dict[str, dict[str, dict[str, float]]] = {}
        self._original_nodes = world.original_nodes
        self._job_findings_from = len(given.findings) if given is not None else 0
        super().__init__(world.objects(), config, **(options | {"world": None if given is None else world}))

    @property
    def foreign(self) -> Counter[str]:
        """The number of pending pods that no profile schedules, by scheduler name."""
        found = super().foreign
        del found[self._name]
        return found

    def adopted(self, item: Any) -> Any:
        """Keep the pods of the Volcano profile out of the ordinary profile that takes all others."""
        return item if isinstance(item, Pod) and item.spec.scheduler_name == self._name else super().adopted(item)

    @property
    def _scheduler_names(self) -> set[str]:
        return {*super()._scheduler_names, self._name}

    def prepare(self) -> None:
        """Also create the pods of Jobs, which would otherwise wait until their groups are enqueued."""
        super().prepare()
        self.create_job_pods(before_enqueue=True)

    def room_limits(self, pods: Sequence[Pod]) -> RoomLimits:
        """Return the HyperNodes that the pods' gang must stay in, and what else the Volcano plugins require of them."""
        engine, keys = self.runner.engine, set(map(job_key, pods))
        jobs = [job for key in keys if key and (job := self.runner.cache.jobs.get(key))]
        domains, unsearched = None, []
        if jobs and self._conf.plugin(NETWORK_TOPOLOGY):
            from scheduler.simulate.volcano.network import job_domains

            domains = job_domains(engine, self.scheduler.state.nodes, jobs[0]) if len(keys) == 1 else None
            policies = (policy for job in jobs if job.sub_groups for policy in job.sub_groups.policies)
            if any(policy.network_topology for policy in policies):
                unsearched.append("the network topology of sub-groups")
            elif domains is None and any(each.mode == HARD for job in jobs for each in job.topologies()):
                unsearched.append("network topology")
        allocator: Any = engine.profile.plugins.get("deviceshare")
        if allocator and any(allocator.asks(task.pod) for job in jobs for task in job.tasks.values()):
            unsearched.append("the shares on single vGPU cards")
        return RoomLimits(domains, tuple(unsearched))

    def _group_steps(self) -> list[Step]:
        return [self._run_controllers, self._run_session]

    def next_session(self) -> float:
        """Return when a failed bind is retried, or when a plugin such as sla changes its answer."""
        return min(self.runner.retries.next_due, self._last.wake_at or math.inf)

    def _pod_count(self) -> int:
        return super()._pod_count() + sum(1 for _ in self.jobs.uncreated(self.cluster))

    def _finish_groups(self) -> list[PodDecision]:
        self.findings += self.jobs.findings[self._job_findings_from :]
        self.findings += self.jobs.policy_findings(self._view.latest.removed)
        if self._idle_sessions >= _MAX_IDLE_SESSIONS and self.runner.retries.next_due == math.inf:
            message = f"the phases of its PodGroups still changed after the limit of {_MAX_IDLE_SESSIONS} idle sessions"
            self.findings.append(Finding(FindingKind.UNSETTLED, f"schedulerName {self._name}", message))
        if self._conf.plugin(NETWORK_TOPOLOGY):
            from scheduler.simulate.volcano.network import network_findings

            self.findings += network_findings(self.runner.engine, self._original_nodes)
        self.findings += [
            Finding(FindingKind.NOTE, f"PodGroup {key}", text) for (key, _), text in self._warnings.items()
        ]
        uncreated = list(self.jobs.uncreated(self.cluster))
        pods = [pod for pod in self.cluster.list(PODS) if not (is_terminal(pod) or is_terminating(pod))]
        members = (pod for pod in pods if key_of(pod) in self._members)
        self.findings += vendor_findings(self._conf, [*members, *(pod for pod, _ in uncreated)])
        self.volcano = GroupReport(
            groups=report.group_outcomes(self._last, [*pods, *(pod for pod, _ in uncreated)]),
            queues=GroupExplainer(self.scheduler, self.runner).queues().queues,
            evictions=tuple(self._evictions.values()),
            scores=self._top_scores,
        )
        return [*self._member_decisions(), *report.uncreated_decisions(uncreated, self._last)]

    def _assemble(self, config: KubeSchedulerConfiguration, **options: Any) -> Scheduler:
        scheduler = assemble(config, volcano=self._conf, volcano_name=self._name, volcano_clock=self._clock, **options)
        runner = runner_of(scheduler)
        assert runner is not None
        self.runner = runner
        self.runner.engine.keep_scores = self._details
        return scheduler

    def _identify(self, world: World, items: Iterable[Any]) -> None:
        for item in list(items):
            world.put(with_identity(item, self._created))

    def _is_ours(self, pod: Pod) -> bool:
        """Return whether the Volcano profile has to place the pod."""
        unplaced = not (pod.spec.node_name or is_terminal(pod) or is_terminating(pod))
        return unplaced and pod.spec.scheduler_name == self._name

    async def _run_session(self) -> bool:
        """Run a session, and return whether it changed a pod or a phase, or has a failed bind to retry."""
        if self._changes_seen != self.cluster.changes:
            self._idle_sessions = 0
        elif self._idle_sessions >= _MAX_IDLE_SESSIONS:
            return False
        self._changes_seen = self.cluster.changes
        if self.timeline is not None:
            self.runner.engine.clock = self._clock
        self._last = await self.runner.step()
        await self.scheduler.settle()
        if self._last.errors:
            raise ManifestError(f"a Volcano session failed: {self._last.errors[0]}")
        self._warnings |= {(one.job, one.reason): one.message for one in self._last.events if one.type == "Warning"}
        self._top_scores |= {key: bind.top for key, bind in self._last.binds.items() if bind.top}
        if self.timeline is None:  # It counts the victims itself.
            self._record_evictions()
        unfinished = self._write_status()
        self._remove_queue_gates()
        if self.timeline is None and self.runner.retries.next_due < math.inf:
            self._clock.time = max(self._clock.time, self.runner.retries.next_due) + self._longest_backoff
            unfinished = True
        self._idle_sessions += unfinished
        return unfinished or self._changes_seen != self.cluster.changes

    def _write_status(self) -> bool:
        """Store the phases and nominations, which the next session reads.

        Return whether a phase changed or a nomination was cleared.
        """
        changed = False
        for job in self._last.jobs.values():
            meta = job.group.metadata
            group = POD_GROUPS.read(self.cluster.get(resource_for_kind(POD_GROUPS), meta.namespace, meta.name))
            if group.status.phase != job.phase:
                self.cluster.put(to_stored(POD_GROUPS, replace(group, status=replace(group.status, phase=job.phase))))
                changed = True
            for task in job.waiting:
                if (node := new_nomination(job, task)) is not None:
                    self.cluster.patch_pod_status(meta.namespace, task.pod.name, task.pod.uid, nominated_node_name=node)
                    changed = changed or not node
        return changed

    def _remove_queue_gates(self) -> None:
        for gated in pods_to_ungate(self._last):
            if (pod := self.cluster.get(PODS, gated.namespace, gated.name)) is not None:
                self.cluster.put(replace(pod, spec=replace(pod.spec, scheduling_gates=())))

    def _record_evictions(self) -> None:
        for key, victim in self._last.evictions.items():
            if self.cluster.get(PODS, victim.pod.namespace, victim.pod.name) is None:
                self._evictions[key] = EvictedPod(key, victim.pod.node_name, victim.job, victim.reason)

    def _run_controllers(self) -> bool:
        """Group new pods, mark started members as running, and create the pods of Jobs. Return whether pods changed."""
        pods = self.cluster.list(PODS)
        ours = list(filter(self._is_ours, pods))
        if self.timeline is not None:  # Finished pods must leave no trace.
            self._members.clear()
        self._members |= dict.fromkeys(map(key_of, ours))
        if self._has_controllers and not all(map(job_key, ours)):
            self._group_new_pods(self._view.world())
        bound = (pod for pod in pods if pod.spec.node_name and pod.status.phase in ("", "Pending"))
        starting = [pod for pod in bound if job_key(pod) and key_of(pod) not in self._kubelets.blocked]
        for pod in starting:
            self.cluster.put(replace(pod, status=replace(pod.status, phase="Running")))
        return self.create_job_pods() or bool(starting)

    def _group_new_pods(self, world: World) -> None:
        known = set(objects_of(world, POD_GROUPS))
        group_bare_pods(world, self._name)
        note_namespace_queues(world)
        self._identify(world, [group for key, group in objects_of(world, POD_GROUPS).items() if key not in known])

    def create_job_pods(self, *, before_enqueue: bool = False) -> bool:
        """Create the pods that the Job controller releases. Return whether there were any."""
        world = self._view.world if self._has_controllers else None
        created = self.jobs.release(self.cluster, before_enqueue=before_enqueue, world=world)
        for pod in created:
            self.cluster.put(self.adopted(pod))
        self._members |= dict.fromkeys(map(key_of, filter(self._is_ours, created)))
        return bool(created)

    def _member_decisions(self) -> Iterator[PodDecision]:
        pods = {key: self.cluster.get(PODS, *key) for key in self._members}
        yield from report.pod_decisions(filter(None, pods.values()), self._last, self.runner.retries.reason)
        removed = self._view.latest.removed
        for key in (key for key, pod in pods.items() if pod is None):
            if not self._has_controllers:
                yield report.decision("/".join(key), EVICTED, "placed and then evicted")
            elif key in removed and removed[key].lost:
                yield report.decision("/".join(key), LOST, str(removed[key]))
