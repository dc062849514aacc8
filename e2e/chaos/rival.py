"""The pods of the rival, a real kube-scheduler that shares the ordinary nodes with Berth."""

from __future__ import annotations

import asyncio
from collections import deque
from typing import TYPE_CHECKING, Any

from e2e.chaos.gangs import retry
from e2e.chaos.history import RIVAL
from e2e.chaos.workload import PODS

if TYPE_CHECKING:
    import random

    from e2e.chaos.workload import Workload
    from e2e.controlplane.api import ApiClient

_POD_COUNT = 10
_SIZES = (("500m", "1Gi"), ("1", "1Gi"), ("1", "2Gi"))
_MEAN_GAP = 0.5


class Rival:
    """Keeps replacing the rival's oldest pod, so that both schedulers go for the room that becomes free."""

    def __init__(self, api: ApiClient, workload: Workload) -> None:
        self._api = api
        self._workload = workload
        self._pods: deque[str] = deque()

    async def churn(self, stop: asyncio.Event, rng: random.Random) -> None:
        """Replace pods until `stop` is set."""
        while not stop.is_set():
            cpu, memory = rng.choice(_SIZES)
            pod = self.new_pod({"cpu": cpu, "memory": memory})
            await retry(self._api.create, pod)
            self._pods.append(pod["metadata"]["name"])
            if len(self._pods) > _POD_COUNT:
                await retry(self._api.delete, f"{PODS}/{self._pods.popleft()}")
                await asyncio.sleep(rng.uniform(0, 2 * _MEAN_GAP))

    def new_pod(self, requests: dict[str, str], **spec: Any) -> dict[str, Any]:
        """Return the manifest of a pod for kube-scheduler."""
        return self._workload.new_pod(RIVAL, requests, role=RIVAL, scheduler="default-scheduler", **spec)
