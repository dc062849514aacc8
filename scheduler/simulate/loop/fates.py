"""Derives each pod's final fate from the end state of a simulation."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.client.kinds import PODS
from scheduler.explain.record import DecisionRecord
from scheduler.framework.names import GANG_SCHEDULING
from scheduler.simulate.controllers.removal import Owners
from scheduler.simulate.decisions import (
    DELETED,
    ERROR,
    EVICTED,
    LOST,
    NOT_CREATED,
    NOT_STARTED,
    SCHEDULED,
    UNSCHEDULABLE,
    PodDecision,
    gated_pods,
)
from scheduler.simulate.findings import Finding, FindingKind, abbreviated, counted

if TYPE_CHECKING:
    from collections.abc import Container, Iterable, Iterator

    from scheduler.client.memory import MemoryCluster
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.simulate.decisions import Decisions
    from scheduler.simulate.loop.kubelet import Kubelets
    from scheduler.simulate.world import Key, World


class Fates:
    """The end state of a simulation. `world` is the controllers' latest view."""

    def __init__(self, scheduler: Scheduler, cluster: MemoryCluster, kubelets: Kubelets, world: World) -> None:
        self._scheduler, self._cluster, self._kubelets, self._world = scheduler, cluster, kubelets, world

    def decisions(
        self, decisions: Decisions, others: Iterable[PodDecision], short: Container[str]
    ) -> list[PodDecision]:
        """Return one decision for each pod that was pending, new or removed, starting with the attempted ones.

        A running pod that is lost to preemption has none: it is among its preemptor's victims, and has a finding.
        `others` are the final decisions of another scheduler. `short` are the workloads that lack pods.
        """
        last, outdated = decisions.last, decisions.outdated
        rows = {key: self._after_binding(key, each) for key, each in last.items() if key not in outdated}
        for each in (*self._gated(rows), *others):
            namespace, _, name = each.pod.partition("/")
            rows[namespace, name] = each
        removed = (key for key, each in self._world.removed.items() if not (each.lost and each.preempted))
        unattempted = ((pod.namespace, pod.name) for pod in self._scheduler.unscheduled if not pod.terminating)
        for key in (*last, *self._kubelets.unscheduled, *removed, *unattempted):
            if key not in rows:
                rows[key] = self._without_attempt(key, short)
        for key in outdated & last.keys():  # An earlier pod of this name may have preempted others.
            rows[key] = replace(rows[key], victims=last[key].victims)
        for key, (pod, reason) in self._kubelets.blocked.items():
            rows[key] = replace(rows[key], node=pod.spec.node_name, status=NOT_STARTED, message=reason)
        return list(rows.values())

    def findings(self, schedulers: Container[str], preempted: Iterable[Key]) -> Iterator[Finding]:
        """Yield the pods that are lost, cannot start or stay gated, and the `preempted` ones of other `schedulers`."""
        owners = Owners(self._world)
        for removal, count in Counter(each for each in self._world.removed.values() if each.lost).items():
            pods_lost = "" if removal.owner.startswith("Pod ") else f"{counted(count, 'pod')} "
            yield Finding(FindingKind.LOST_POD, removal.owner, f"{pods_lost}{removal}", count)
        blocked: dict[tuple[str, str], list[str]] = {}
        for pod, reason in self._kubelets.blocked.values():
            blocked.setdefault((owners.title_of(pod), reason), []).append(pod.metadata.name)
        for (subject, reason), names in blocked.items():
            yield Finding(FindingKind.NOT_STARTED, subject, f"{abbreviated(names)} cannot start: {reason}", len(names))
        replacements = filter(None, (self._cluster.get(PODS, *key) for key in self._world.removed))
        gated = (pod for pod in replacements if pod.spec.scheduling_gates and not pod.spec.node_name)
        for subject, count in Counter(map(owners.title_of, gated)).items():
            message = "the replacements of its evicted pods have a scheduling gate, whose removal is not simulated"
            yield Finding(FindingKind.NOT_SIMULATED, subject, message, count, hides_pods=True)
        pods = filter(None, (self._cluster.get(PODS, *key) for key in sorted(preempted)))
        foreign = (pod for pod in pods if not pod.spec.node_name and pod.spec.scheduler_name not in schedulers)
        by_scheduler = Counter((owners.title_of(pod), pod.spec.scheduler_name) for pod in foreign)
        for (subject, name), count in by_scheduler.items():
            message = f"no profile has the schedulerName {name}, so {count:,} of its evicted pods stay without a node"
            yield Finding(FindingKind.NO_SCHEDULER, subject, message, count)

    def _gated(self, attempted: Container[Key]) -> Iterator[PodDecision]:
        """Yield the gated pods. A gang that still lacks members or its PodGroup never starts, so it is pending."""
        for decision in gated_pods(self._scheduler.queue, leaving_out=attempted):
            status = decision.record.prefilter_status
            is_gang = status is not None and status.plugin == GANG_SCHEDULING
            yield replace(decision, status=UNSCHEDULABLE) if is_gang else decision

    def _after_binding(self, key: Key, decision: PodDecision) -> PodDecision:
        """Return an attempt's decision with its outcome: a pod can be rejected or evicted after it got a node."""
        pod = self._cluster.get(PODS, *key)
        if pod is None:
            return replace(decision, node=None, status=EVICTED, message="placed and then evicted")
        if decision.node is None or pod.spec.node_name:
            return decision
        entry = self._scheduler.queue.get(*key)
        message = entry.last_message if entry is not None else "the pod was not bound"
        status = UNSCHEDULABLE if entry is not None and entry.rejectors else ERROR
        detail = replace(
            decision.record,
            reason="Unschedulable" if status == UNSCHEDULABLE else "SchedulerError",
            message=message,
            unschedulable_plugins=tuple(sorted(entry.unschedulable_plugins)) if entry is not None else (),
        )
        return replace(decision, node=None, status=status, message=message, record=detail)

    def _without_attempt(self, key: Key, short: Container[str]) -> PodDecision:
        pod, removal = self._cluster.get(PODS, *key), self._world.removed.get(key)
        node = pod.spec.node_name if pod is not None else ""
        if node:
            status, message = SCHEDULED, f"assigned to {node} by its nodeName, without the scheduler"
        elif pod is not None and (removal is None or pod.spec.scheduler_name in self._scheduler.profiles):
            status, message = UNSCHEDULABLE, "the simulation ended before its first attempt"
        elif removal is None:
            status, message = DELETED, "deleted by its controller"
        elif pod is not None:
            status, message = EVICTED, f"{removal.cause}; no profile schedules its replacement"
        elif removal.lost:
            status, message = LOST, str(removal)
        elif removal.owner in short:
            status, message = NOT_CREATED, str(removal)
        else:
            status, message = DELETED, f"{removal.cause}; its controller no longer needs a pod of this name"
        return PodDecision(
            pod="/".join(key), node=node or None, status=status, message=message, record=DecisionRecord()
        )
