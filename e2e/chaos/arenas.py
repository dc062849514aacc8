"""Gangs that compete for nodes: kube-scheduler's own kind, and Coscheduling's.

Each kind has an arena, which is a set of nodes that only its gangs use. An arena holds one and a half gangs, and three
gangs want it. Their members arrive in turns, so a scheduler that placed them one by one would never complete a gang.
"""

from __future__ import annotations

import asyncio
import itertools
import time
from typing import TYPE_CHECKING, Any

from e2e.chaos.gangs import retry
from e2e.chaos.history import Gang, Queue
from e2e.chaos.store import ARENA, GANG_LABEL
from e2e.chaos.workload import PODS, PRIORITY_CLASS
from e2e.controlplane.nodes import node

if TYPE_CHECKING:
    import random

    from e2e.chaos.history import History
    from e2e.chaos.store import Store
    from e2e.chaos.workload import Workload
    from e2e.controlplane.api import ApiClient

IN_TREE, COSCHEDULING = "in-tree", "coscheduling"
API_VERSIONS = {IN_TREE: "scheduling.k8s.io/v1beta1", COSCHEDULING: "scheduling.x-k8s.io/v1alpha1"}
GROUP_LABEL = "scheduling.x-k8s.io/pod-group"
_NODES, _NODE_CPU, _MEMBERS, _GANGS = 3, 2, 4, 3
_PERMIT_TIMEOUT = 10
_TICK = 0.25
_FINISH_CHANCE = 0.15


def pod_group(kind: str, name: str, namespace: str, members: int) -> dict[str, Any]:
    """Return the manifest of an urgent gang's PodGroup, of one of the kinds in `API_VERSIONS`."""
    if kind == IN_TREE:
        spec = {"schedulingPolicy": {"gang": {"minCount": members}}, "priorityClassName": PRIORITY_CLASS}
    else:
        spec = {"minMember": members, "scheduleTimeoutSeconds": _PERMIT_TIMEOUT}
    metadata = {"name": name, "namespace": namespace}
    return {"apiVersion": API_VERSIONS[kind], "kind": "PodGroup", "metadata": metadata, "spec": spec}


class Arena:
    """Creates and deletes the gangs of one kind. With `grouped=False` the members do not name their PodGroup."""

    members = _MEMBERS

    def __init__(
        self, kind: str, api: ApiClient, workload: Workload, store: Store, history: History, *, grouped: bool
    ) -> None:
        self._kind = kind
        self._api = api
        self._workload = workload
        self._store = store
        self._history = history
        self._grouped = grouped
        self._numbers = itertools.count()
        self._gangs: list[str] = []

    @property
    def api_version(self) -> str:
        """The API version of its PodGroups."""
        return API_VERSIONS[self._kind]

    async def set_up(self) -> None:
        """Create the nodes."""
        self._history.append(Queue(time.monotonic(), self._kind, {"cpu": 1000 * _NODES * _NODE_CPU}, arena=True))
        dedicated = {"labels": {ARENA: self._kind}, "taints": [{"key": ARENA, "effect": "NoSchedule"}]}
        for number in range(_NODES):
            await retry(self._api.create, node(f"{ARENA}-{self._kind}-{number}", cpu=str(_NODE_CPU), **dedicated))

    async def churn(self, stop: asyncio.Event, rng: random.Random) -> None:
        """Replace fully bound gangs until `stop` is set."""
        while not stop.is_set():
            await self._add([f"{self._kind}-{next(self._numbers)}" for _ in range(_GANGS - len(self._gangs))])
            if rng.random() < _FINISH_CHANCE:
                await self.finish_bound()
            await asyncio.sleep(_TICK)

    async def finish_bound(self) -> None:
        """Delete the fully bound gangs. The others stay, so that a partial, blocked or lost one is found."""
        for name in list(self._gangs):
            bound = [pod.name for pod in self._store.pods.values() if pod.gang == name and pod.node]
            if len(bound) == _MEMBERS and name in self._gangs:
                self._gangs.remove(name)
                await asyncio.gather(*(retry(self._api.delete, f"{PODS}/{pod}") for pod in bound))
                await retry(self._api.delete, f"/apis/{self.api_version}/namespaces/default/podgroups/{name}")

    async def _add(self, names: list[str]) -> None:
        for name in names:
            self._history.append(Gang(time.monotonic(), name, self._kind, _MEMBERS))
            await retry(self._api.create, self._group(name))
        for name in names * _MEMBERS:
            await retry(self._api.create, self._member(name))
        self._gangs += names

    def _group(self, name: str) -> dict[str, Any]:
        return pod_group(self._kind, name, "default", _MEMBERS)

    def _member(self, gang: str) -> dict[str, Any]:
        pod = self._workload.new_pod(
            gang,
            {"cpu": "1", "memory": "1Gi"},
            priorityClassName=PRIORITY_CLASS,
            nodeSelector={ARENA: self._kind},
            tolerations=[{"key": ARENA}],
        )
        pod["metadata"]["labels"][GANG_LABEL] = gang
        if self._grouped and self._kind == IN_TREE:
            pod["spec"]["schedulingGroup"] = {"podGroupName": gang}
        elif self._grouped:
            pod["metadata"]["labels"][GROUP_LABEL] = gang
        return pod
