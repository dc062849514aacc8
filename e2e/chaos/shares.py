"""Volcano gangs that compete for shares of GPUs, in an arena whose cards are all that limits them."""

from __future__ import annotations

import asyncio
import time
from typing import TYPE_CHECKING, Any

from e2e import vgpu
from e2e.chaos.arenas import Arena
from e2e.chaos.gangs import retry
from e2e.chaos.history import Queue
from e2e.chaos.store import ARENA, GROUP_ANNOTATION
from e2e.chaos.workload import NODES, PODS

if TYPE_CHECKING:
    from e2e.chaos.history import Node

VGPU = "vgpu"
_CARDS = (2, 1)
_PODS_PER_CARD = 2
_MEMORY = 400
_SERVED = {vgpu.TO_ALLOCATE: "", vgpu.TIME: str(vgpu.NEVER), vgpu.PHASE: "success"}
_TICK = 0.1
_LOCK_EXPIRY = 5.0
"""Replaces the five minutes after which the lock of a leader that died before its bind expires."""


class ShareArena(Arena):
    """Each member takes one CPU and 40% of a card, so the recorded CPU capacity stands for the shares."""

    api_version = "scheduling.volcano.sh/v1beta1"

    async def set_up(self) -> None:
        """Create the nodes."""
        self._history.append(Queue(time.monotonic(), VGPU, {"cpu": 1000 * _PODS_PER_CARD * sum(_CARDS)}, arena=True))
        dedicated = {"labels": {ARENA: VGPU}, "taints": [{"key": ARENA, "effect": "NoSchedule"}]}
        for number, cards in enumerate(_CARDS):
            await retry(self._api.create, vgpu.gpu_node(f"{ARENA}-{VGPU}-{number}", cards, **dedicated))

    async def release_locks(self) -> None:
        """Play the device plugin until cancelled: serve each new pod, and release its node's lock."""
        served: set[str] = set()
        while True:
            await asyncio.sleep(_TICK)
            bound = {pod.name: pod.node for pod in self._store.pods.values() if pod.vgpu_memory and pod.node}
            for node in [node for node in self._store.nodes.values() if node.locked]:
                new = {name for name, host in bound.items() if host == node.name} - served
                if new or time.monotonic() - node.time > _LOCK_EXPIRY:
                    served |= new
                    for name in new:
                        await self._workload.patch(f"{PODS}/{name}", {"metadata": {"annotations": _SERVED}})
                    await self._release(node)

    async def _release(self, node: Node) -> None:
        patch = {"metadata": {"resourceVersion": str(node.revision), "annotations": {vgpu.LOCK: None}}}
        await self._workload.patch(f"{NODES}/{node.name}", patch)

    def _group(self, name: str) -> dict[str, Any]:
        group = {"apiVersion": self.api_version, "kind": "PodGroup", "metadata": {"name": name, "namespace": "default"}}
        return {**group, "spec": {"minMember": self.members}}

    def _member(self, gang: str) -> dict[str, Any]:
        amounts = {"cpu": "1", "memory": "1Gi", vgpu.NUMBER: "1", vgpu.MEMORY: str(_MEMORY)}
        placement = {"nodeSelector": {ARENA: VGPU}, "tolerations": [{"key": ARENA}]}
        pod = self._workload.new_pod(gang, amounts, scheduler="volcano", **placement)
        pod["metadata"]["annotations"] = {GROUP_ANNOTATION: gang}
        return pod
