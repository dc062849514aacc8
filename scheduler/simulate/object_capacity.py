"""Estimates how many more gangs, or objects of a described kind, fit. A copy counts only if all its pods are placed."""

from __future__ import annotations

from collections import Counter, defaultdict
from itertools import chain, islice
from types import MappingProxyType
from typing import TYPE_CHECKING, NamedTuple

import numpy as np
from msgspec.structs import replace

from scheduler.client.kinds import PODS
from scheduler.explain.groups import gang_explainers
from scheduler.explain.steps import in_one_go
from scheduler.framework import names
from scheduler.plugins.noderesources.fit import TOO_MANY_PODS
from scheduler.simulate.admission.errors import Rejection
from scheduler.simulate.capacity import (
    POD_SLOTS,
    Filling,
    FreeResources,
    Room,
    most_scheduled,
    probe_nodes,
    reasons_of,
    total_free,
)
from scheduler.simulate.cluster_world import ClusterWorld
from scheduler.simulate.devices.problems import missing_claim

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping, Sequence

    from scheduler.api.objects import Pod
    from scheduler.cycle.algorithm import Decision
    from scheduler.cycle.outcome import Failure
    from scheduler.explain.views import GroupExplanation
    from scheduler.queue.entry import QueuedPod
    from scheduler.simulate.capacity import Reason
    from scheduler.simulate.findings import Finding
    from scheduler.simulate.gang_copies import GangCopies
    from scheduler.simulate.object_copies import ObjectCopies
    from scheduler.simulate.progress import Progress
    from scheduler.simulate.simulation import Simulation


class _Failed(NamedTuple):
    """Why a pod was not placed. `short` has the rows of the nodes that lack a resource, by the filter's reason."""

    message: str
    reasons: tuple[Reason, ...] = ()
    short: Mapping[str, set[int]] = MappingProxyType({})

    def short_on(self, resource: str, rows: Iterable[int]) -> int:
        """Return how many of these nodes have too little of a resource for the pod."""
        reason = TOO_MANY_PODS if resource == POD_SLOTS else f"Insufficient {resource}"
        return len(self.short.get(reason, set()).intersection(rows))


class _Failures:
    """Each pod's first failed attempt, by UID. Later ones may only show a gang's backoff."""

    def __init__(self) -> None:
        self._first: dict[str, _Failed] = {}

    def add(self, entry: QueuedPod, decision: Decision | None, failure: Failure | None, _node: str) -> None:
        """Record an attempt."""
        if failure is None or entry.pod.uid in self._first:
            return
        if decision is None or len(decision.feasible) or not failure.rejected:
            self._first[entry.pod.uid] = _Failed(failure.message)
            return
        rejections, short = decision.rejections, defaultdict[str, set[int]](set)
        for status, rows in rejections.groups():
            for reason in status.reasons if status.plugin == names.NODE_RESOURCES_FIT else ():
                short[reason].update(rows.tolist())
        self._first[entry.pod.uid] = _Failed(rejections.message(), tuple(reasons_of(rejections)), short)

    def among(self, pods: Sequence[Pod], otherwise: str) -> _Failed:
        """Return these pods' earliest failure, preferring one with reasons, or else the message `otherwise`.

        Raises ValueError if there is neither.
        """
        uids = {pod.metadata.uid for pod in pods}
        if not (found := [failed for uid, failed in self._first.items() if uid in uids]):
            if otherwise and not any(pod.spec.scheduling_gates for pod in pods):
                return _Failed(otherwise)
            raise ValueError("its pods are gated by a PreEnqueue plugin or a scheduling gate, or wait for other pods")
        return next((failed for failed in found if failed.reasons), found[0])


async def fill_objects(
    simulation: Simulation,
    copies: ObjectCopies | GangCopies,
    progress: Progress,
    *,
    limit: int | None = None,
    findings: list[Finding] | None = None,
    at_least: int | None = None,
) -> Filling:
    """Schedule whole copies, one after another, until one is incomplete. The rest is as for `capacity.fill`."""
    world = ClusterWorld(simulation.cluster, f"fill-{len(simulation.cluster.list(PODS))}")
    if findings is not None:
        world.findings = findings
    created = copies.create(world)
    first = next(created)
    columns = _columns(simulation, [] if isinstance(first, Rejection) else first)
    before = after = columns.free()
    where: Counter[str] = Counter()
    placed, most = 0, most_scheduled(limit, at_least, copies.pods)
    failed, rejected, group = _Failed(""), False, None
    for pods in islice(chain([first], created), most):
        if isinstance(pods, Rejection):
            failed, rejected = _Failed(pods.message), True
            break
        failures = _Failures()
        stored = await simulation.attempt_all(pods, failures.add)
        if pending := [pod for pod in stored if not pod.spec.node_name]:
            group = _explained(simulation, pending)
            failed = failures.among(pending, "" if group is None else group.sentence)
            break
        where.update(pod.spec.node_name for pod in stored)
        placed, after = placed + 1, columns.free()
        progress("filling", placed, most)
    world.findings += [each for each in simulation.devices.findings() if each not in simulation.findings]
    room = []
    for name, amount in (columns.amounts | {POD_SLOTS: copies.pods}).items():
        free, short_on = total_free(before[name]), failed.short_on(name, columns.rows.tolist())
        room.append(Room(name, amount, free, total_free(after[name]), free // amount, short_on))
    shortest = max(room, key=lambda each: each.short_on)
    return Filling(
        pod="/".join(copies.key),
        copies=placed,
        ended=placed < most,
        binds=shortest.resource if shortest.short_on else "",
        nodes=len(simulation.scheduler.state.nodes),
        fitted_at_first=len(columns.rows),
        where=dict(sorted(where.items(), key=lambda item: (-item[1], item[0]))),
        room=tuple(room),
        reasons=failed.reasons,
        message=failed.message,
        rejected=rejected,
        pods_per_copy=copies.pods,
        group=group,
    )


def _explained(simulation: Simulation, pending: Sequence[Pod]) -> GroupExplanation | None:
    """Return why the gang of these pods waits, without suggestions. Return None if they are in none."""
    pod = simulation.scheduler.state.info(pending[0])
    for gangs in gang_explainers(simulation.scheduler):
        if (key := gangs.group_of(pod)) and (view := in_one_go(gangs.group(key, advise=False))) is not None:
            return replace(view, time="")
    return None


def _columns(simulation: Simulation, pods: Sequence[Pod]) -> FreeResources:
    """Return the total requests of the first copy's pods, and the nodes that any of them fits on.

    Raises ValueError for a missing ResourceClaim.
    """
    state = simulation.scheduler.state
    requests: Counter[str] = Counter()
    rows: set[int] = set()
    roles = {}
    for pod in pods:
        if problem := missing_claim(simulation.cluster, pod):
            raise ValueError(": ".join(problem))
        info = state.info(pod)
        requests.update(info.usage.requests)
        roles[info.shape.body] = pod
    for pod in pods:  # A gang's plugin rejects a pod whose group lacks members.
        simulation.cluster.put(simulation.adopted(pod))
    profiles = simulation.scheduler.profiles
    for pod in roles.values():
        if pod.spec.scheduler_name not in profiles:  # The Volcano profile has the same filters.
            pod = replace(pod, spec=replace(pod.spec, scheduler_name=next(iter(profiles))))
        if (probe := probe_nodes(simulation, pod)) is not None:
            rows.update(probe.feasible.tolist())
    return FreeResources(simulation, requests, np.array(sorted(rows), np.intp))
