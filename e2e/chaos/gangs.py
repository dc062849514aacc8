"""Gang churn that keeps two queues at their capability.

Gangs compete with ordinary pods for the nodes, but can also use an overflow node and are never preempted. Only its
queue can therefore hold a gang back, and a partial gang has no excuse. The gangs of one queue need devices, of which
there are exactly enough for the gangs that the queue admits.
"""

from __future__ import annotations

import asyncio
import itertools
import time
from typing import TYPE_CHECKING, Any, NamedTuple

from e2e import devices
from e2e.chaos.history import Gang, Queue
from e2e.chaos.store import GROUP_ANNOTATION, OVERFLOW
from e2e.chaos.workload import PODS, PRIORITY_CLASS, attempt
from e2e.controlplane.nodes import node

if TYPE_CHECKING:
    import random
    from collections.abc import Callable

    from e2e.chaos.history import History
    from e2e.chaos.store import Store
    from e2e.chaos.workload import Workload
    from e2e.controlplane.api import ApiClient

_API_VERSION = "scheduling.volcano.sh/v1beta1"
_GROUPS = f"/apis/{_API_VERSION}/namespaces/default/podgroups"
_GANGS_PER_QUEUE = 3
_TICK = 0.25
_FINISH_CHANCE = 0.04
_LONGEST_OUTAGE = 300.0


class _QueueSpec(NamedTuple):
    """A queue and its identical gangs, with CPU in millicores. The capability leaves room for part of another gang."""

    name: str
    capability: int
    members: int
    cpu: int
    min_resources: bool
    driver: str = ""


_QUEUES = (
    _QueueSpec("train", 6500, 5, 500, min_resources=True, driver="link.example.com"),
    _QueueSpec("batch", 8000, 3, 1000, min_resources=False),
)


class Gangs:
    """Creates and deletes whole gangs. A call that fails in an API server outage is repeated."""

    def __init__(self, api: ApiClient, workload: Workload, store: Store, history: History, rng: random.Random) -> None:
        self._api = api
        self._workload = workload
        self._store = store
        self._history = history
        self._rng = rng
        self._numbers = itertools.count()
        self._finish_before = 0.0
        self._slots: list[tuple[_QueueSpec, str]] = []

    async def set_up(self) -> None:
        """Create the overflow node, the queues and their devices."""
        taints = [{"key": OVERFLOW, "effect": "NoSchedule"}]
        await retry(self._api.create, node(OVERFLOW, cpu="999", memory="999Gi", pods="999", taints=taints))
        for queue in _QUEUES:
            self._history.append(Queue(time.monotonic(), queue.name, {"cpu": queue.capability}))
            await self._create("Queue", {"name": queue.name}, {"capability": {"cpu": f"{queue.capability}m"}})
            if queue.driver:
                admitted = queue.capability // (queue.members * queue.cpu)
                await self._workload.add_driver(queue.driver, admitted * queue.members)
        self._slots = [(queue, await self._add(queue)) for queue in _QUEUES for _ in range(_GANGS_PER_QUEUE)]

    async def churn(self, stop: asyncio.Event) -> None:
        """Replace fully bound gangs until `stop` is set. The others stay, so that a partial or lost one is found."""
        self._slots = await asyncio.gather(*(self._churn_slot(queue, name, stop) for queue, name in self._slots))

    def finish_all(self) -> None:
        """Have `churn` replace every bound gang now, so that the leader is busy with gangs."""
        self._finish_before = time.monotonic() + 2 * _TICK

    async def _churn_slot(self, queue: _QueueSpec, name: str, stop: asyncio.Event) -> tuple[_QueueSpec, str]:
        while not stop.is_set():
            bound = [pod.name for pod in self._store.pods.values() if pod.gang == name and pod.node]
            due = self._rng.random() < _FINISH_CHANCE or time.monotonic() < self._finish_before
            if due and len(bound) == queue.members:
                await asyncio.gather(*(retry(self._api.delete, f"{PODS}/{pod}") for pod in bound))
                await retry(self._api.delete, f"{_GROUPS}/{name}")
                name = await self._add(queue)
            await asyncio.sleep(_TICK)
        return queue, name

    async def _add(self, queue: _QueueSpec) -> str:
        name = f"{queue.name}-{next(self._numbers)}"
        self._history.append(Gang(time.monotonic(), name, queue.name, queue.members))
        spec: dict[str, Any] = {"queue": queue.name, "minMember": queue.members}
        if queue.min_resources:
            spec["minResources"] = {"cpu": f"{queue.members * queue.cpu}m"}
        await self._create("PodGroup", {"name": name, "namespace": "default"}, spec)
        for _ in range(queue.members):
            pod = self._workload.new_pod(
                name,
                {"cpu": f"{queue.cpu}m", "memory": "1Gi"},
                scheduler="volcano",
                priorityClassName=PRIORITY_CLASS,
                tolerations=[{"key": OVERFLOW}],
                driver=queue.driver,
                **(devices.from_template(queue.driver) if queue.driver else {}),
            )
            pod["metadata"]["annotations"] = {GROUP_ANNOTATION: name}
            await retry(self._api.create, pod)
        return name

    async def _create(self, kind: str, metadata: dict[str, str], spec: dict[str, Any]) -> None:
        await retry(self._api.create, {"apiVersion": _API_VERSION, "kind": kind, "metadata": metadata, "spec": spec})


async def retry(call: Callable[..., object], argument: object) -> None:
    """Repeat an API call until it takes effect."""
    async with asyncio.timeout(_LONGEST_OUTAGE):
        while True:
            if await attempt(call, argument):
                return
            await asyncio.sleep(_TICK)
