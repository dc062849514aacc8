"""A pool of full nodes, where Berth's pods and gangs must preempt while the rival has a backlog.

The rival's pods are of low priority, take time to end, and are replaced. It retries its backlog as soon as a victim is
gone, so only a reservation keeps the room for the preemptor.
"""

from __future__ import annotations

import asyncio
import time
from contextlib import asynccontextmanager
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from e2e.chaos.arenas import API_VERSIONS, COSCHEDULING, GROUP_LABEL, IN_TREE, pod_group
from e2e.chaos.gangs import retry
from e2e.chaos.history import PREEMPTOR, RIVAL
from e2e.chaos.store import FOREIGN, RESERVATION
from e2e.chaos.tasks import eventually, installed
from e2e.chaos.workload import PRIORITY_CLASS, attempt
from e2e.controlplane.nodes import node

if TYPE_CHECKING:
    import random
    from collections.abc import AsyncIterator

    from e2e.chaos.history import Pod
    from e2e.chaos.store import Store
    from e2e.chaos.workload import Workload
    from e2e.controlplane import ControlPlane

FULL = "full"
"""The pool's namespace, label and taint, and the prefix of the names of its nodes and the rival's pods there."""
PODS = f"/api/v1/namespaces/{FULL}/pods"
_NODES, _NODE_CPU, _BACKLOG = 6, 2, 4
_JOBS, _MEMBERS = 2, 2
_KINDS = ("", "", IN_TREE, COSCHEDULING)
_CONFINED = {"nodeSelector": {FULL: "true"}, "tolerations": [{"key": FULL}]}
_SHORTEST_END, _LONGEST_END = 0.3, 2.5
_TICK = 0.25
_FINISH_CHANCE = 0.3
_SETTLED = 2.0
"""Seconds after a job's end before the next one arrives, so that the backlog has taken its room."""
_PATIENCE = 10.0


@dataclass(eq=False)
class _Job:
    """One preemptor, or a gang of them with the path of its PodGroup."""

    pods: list[str]
    group: str = ""


class FullPool:
    """Keeps the pool full, sends preemptors into it, and plays its kubelets and another writer of its taints."""

    def __init__(self, cluster: ControlPlane, workload: Workload, store: Store, rng: random.Random) -> None:
        self._cluster = cluster
        self._api = cluster.api
        self._workload = workload
        self._store = store
        self._rng = rng
        self._fillers: set[str] = set()
        self._jobs: list[_Job] = []
        self._stalled: list[str] = []

    async def set_up(self) -> None:
        """Create the namespace, the nodes and the rival's pods."""
        await asyncio.to_thread(self._cluster.create_namespace, FULL)
        dedicated = {"labels": {FULL: "true"}, "taints": [{"key": FULL, "effect": "NoSchedule"}]}
        for number in range(_NODES):
            await retry(self._api.create, node(f"{FULL}-node-{number}", cpu=str(_NODE_CPU), **dedicated))
        for _ in range(_NODES * _NODE_CPU + _BACKLOG):
            await self._add_filler()

    async def end_victims(self) -> None:
        """Until cancelled, replace each of the rival's pods when it begins to end, and remove it some time later."""
        due: dict[str, float] = {}
        while True:
            await asyncio.sleep(_TICK / 2)
            pods = self._store.pods
            for name in [name for name in self._fillers if name in pods and pods[name].terminating]:
                self._fillers.remove(name)
                due[name] = time.monotonic() + self._rng.uniform(_SHORTEST_END, _LONGEST_END)
                await self._add_filler()
            for name in [name for name in due if due[name] < time.monotonic()]:
                if name not in pods:
                    del due[name]
                elif pods[name].node not in self._stalled:
                    await attempt(self._api.delete, f"{PODS}/{name}", grace=0)

    async def churn(self, stop: asyncio.Event) -> None:
        """Replace bound preemptors until `stop` is set. Pending ones stay, so that one that is never bound is found."""
        inherited: list[_Job | None] = [*self._jobs, *[None] * (_JOBS - len(self._jobs))]
        await asyncio.gather(*(self._churn_slot(job, stop) for job in inherited))

    async def next_holder(self) -> Pod | None:
        """Wait for a preemptor that waits for a victim on a reserved node. Return None if none comes in time."""
        await eventually(self._holders, _PATIENCE)
        return next(iter(self._holders()), None)

    @asynccontextmanager
    async def stalled_preemption(self) -> AsyncIterator[Pod | None]:
        """Yield the `next_holder`, and keep its victims from ending meanwhile."""
        holder = await self.next_holder()
        with installed(self._stalled, holder.nominated if holder else ""):
            yield holder

    async def withdraw(self, name: str) -> bool:
        """Delete a preemptor, with its gang if it has one. Return False if that is under way already."""
        job = next((job for job in self._jobs if name in job.pods), None)
        if job is not None:
            await self._finish(job)
        return job is not None

    async def toggle_foreign_taint(self, name: str) -> bool:
        """Add another writer's taint to any node, or remove it. Return whether that worked."""
        value, now = self._workload.new_name("value"), time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())

        def toggle(spec: dict[str, Any]) -> None:
            if not _remove_taint(spec, FOREIGN):
                spec["taints"].append({"key": FOREIGN, "value": value, "effect": "PreferNoSchedule", "timeAdded": now})

        return await self._workload.edit_node(name, toggle)

    async def remove_reservation(self, name: str) -> bool:
        """Remove Berth's taint from a node, as an operator would. Return whether that worked."""
        return await self._workload.edit_node(name, lambda spec: _remove_taint(spec, RESERVATION))

    def _holders(self) -> list[Pod]:
        pods, nodes = self._store.pods.values(), self._store.nodes
        ending = {pod.node for pod in pods if pod.terminating and pod.node in nodes and nodes[pod.node].reservation}
        return [pod for pod in pods if pod.role == PREEMPTOR and not pod.node and pod.nominated in ending]

    async def _churn_slot(self, job: _Job | None, stop: asyncio.Event) -> None:
        pods = self._store.pods
        while not stop.is_set():
            if job not in self._jobs:
                job = await self._add_job()
            elif all(name in pods and pods[name].node for name in job.pods) and self._rng.random() < _FINISH_CHANCE:
                await self._finish(job)
                await asyncio.sleep(self._rng.uniform(0, _SETTLED))
            await asyncio.sleep(_TICK)

    async def _add_job(self) -> _Job:
        kind, cpu, job = self._rng.choice(_KINDS), self._rng.randint(1, _NODE_CPU), _Job([])
        gang = self._workload.new_name(PREEMPTOR)
        if kind:
            await retry(self._api.create, pod_group(kind, gang, FULL, _MEMBERS))
            job.group = f"/apis/{API_VERSIONS[kind]}/namespaces/{FULL}/podgroups/{gang}"
        for _ in range(_MEMBERS if kind else 1):
            pod = self._new_pod(gang, cpu, role=PREEMPTOR, priorityClassName=PRIORITY_CLASS)
            if kind == IN_TREE:
                pod["spec"]["schedulingGroup"] = {"podGroupName": gang}
            elif kind:
                pod["metadata"]["labels"][GROUP_LABEL] = gang
            await retry(self._api.create, pod)
            job.pods.append(pod["metadata"]["name"])
        self._jobs.append(job)
        return job

    async def _finish(self, job: _Job) -> None:
        self._jobs.remove(job)
        await asyncio.gather(*(retry(self._api.delete, f"{PODS}/{name}") for name in job.pods))
        if job.group:
            await retry(self._api.delete, job.group)

    async def _add_filler(self) -> None:
        pod = self._new_pod(FULL, 1, role=RIVAL, scheduler="default-scheduler")
        pod["spec"]["terminationGracePeriodSeconds"] = 30
        await retry(self._api.create, pod)
        self._fillers.add(pod["metadata"]["name"])

    def _new_pod(self, prefix: str, cpu: int, **spec: Any) -> dict[str, Any]:
        pod = self._workload.new_pod(prefix, {"cpu": str(cpu), "memory": "1Gi"}, **_CONFINED, **spec)
        pod["metadata"]["namespace"] = FULL
        return pod


def _remove_taint(spec: dict[str, Any], key: str) -> bool:
    """Remove a taint from a node's spec, and return whether it was there."""
    old = spec.get("taints", [])
    spec["taints"] = [taint for taint in old if taint["key"] != key]
    return spec["taints"] != old
