"""Faults that take a pod's room away while its bind waits.

Each has a node of its own, with room for one pod. It makes Berth's pod wait, takes the room, and lets the pod go on
once the checker can prove that a replica has seen that. Random churn does the same, but rarely with such a proof.
"""

from __future__ import annotations

from contextlib import AsyncExitStack
from functools import partial
from http import HTTPStatus
from typing import TYPE_CHECKING, Any

from e2e import devices
from e2e.chaos.arenas import API_VERSIONS, COSCHEDULING, GROUP_LABEL
from e2e.chaos.gangs import retry
from e2e.chaos.history import STAGED
from e2e.chaos.proxy import Rule
from e2e.chaos.store import MAINTENANCE, OVERFLOW
from e2e.chaos.tasks import eventually, installed
from e2e.chaos.workload import NODES, PODS, PRIORITY_CLASS, STAGE_DRIVER
from e2e.controlplane.nodes import node

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable
    from random import Random

    from e2e.chaos.connections import Request
    from e2e.chaos.room_checker import RoomReplay
    from e2e.chaos.world import World

    Release = Callable[[], Awaitable[object]]

_WHOLE_NODE = {"cpu": "1", "memory": "1Gi"}
_NOTHING = {"cpu": "0", "memory": "0"}
_TAINT = {"key": STAGED, "effect": "NoSchedule"}
_TURN = 30.0
"""Seconds that the pod may take to begin its wait."""
_PATIENCE = 10.0
"""Seconds for each later step. A watch is resumed within 5 s, and a request is retried ten times, 1 s apart."""
_WITNESSES = 5
_PERMIT_TIMEOUT = 60


class _Stage:
    """One node and the objects around it, which are deleted when `stack` closes."""

    def __init__(self, world: World, stack: AsyncExitStack) -> None:
        self._world = world
        self._stack = stack
        self._node = world.workload.new_name(STAGED)
        self._confined = {"nodeSelector": {"kubernetes.io/hostname": self._node}, "tolerations": [{"key": STAGED}]}
        self._pod = ""

    async def add_node(self) -> None:
        """Create the node."""
        await self._create(NODES, node(self._node, **_WHOLE_NODE, taints=[_TAINT]))

    # Ways to make the pod wait. Each returns the function that ends the wait, or None if the pod never got that far.

    async def wait_in_permit(self) -> Release | None:
        """Make the pod a member of a Coscheduling gang that needs one more.

        Coscheduling wants to see enough pods first, so the gang also has one that names an absent scheduler.
        """
        version, spec = API_VERSIONS[COSCHEDULING], {"minMember": 2, "scheduleTimeoutSeconds": _PERMIT_TIMEOUT}
        metadata = {"name": self._node, "namespace": "default"}
        group = {"apiVersion": version, "kind": "PodGroup", "metadata": metadata, "spec": spec}
        await self._create(f"/apis/{version}/namespaces/default/podgroups", group)
        idle, waiting, last = self._small_pod(scheduler="absent"), self._new_pod(), self._small_pod()
        for member in (idle, waiting, last):
            member["metadata"]["labels"][GROUP_LABEL] = self._node
        for member in (idle, waiting):
            await self._create(PODS, member)
        pods = self._world.store.pods
        waits = await eventually(lambda: self._pod in pods and pods[self._pod].nominated, _TURN)
        return partial(self._create, PODS, last) if waits else None

    async def wait_in_pre_bind(self) -> Release | None:
        """Give the pod a claim, and refuse the writes to it."""
        pod = self._new_pod(driver=STAGE_DRIVER, **devices.from_template(STAGE_DRIVER))
        return await self._refuse(pod, f"/resourceclaims/{self._pod}-")

    async def wait_in_retry(self) -> Release | None:
        """Refuse the pod's bind."""
        pod = self._new_pod()
        return await self._refuse(pod, f"/pods/{self._pod}/binding")

    # Ways to take the room. Each returns whether a replica has provably seen it go.

    async def fill(self) -> bool:
        """Have the rival bind a pod to the node."""
        pods = self._world.store.pods
        name = await self._create(PODS, self._world.rival.new_pod(_WHOLE_NODE, **self._confined))
        if not await eventually(lambda: name in pods and pods[name].node, _PATIENCE):
            return False
        return await self._until(lambda replay: pods[name].revision <= replay.proven.pods)

    async def cordon(self) -> bool:
        """Cordon the node."""
        await self._world.workload.edit_node(self._node, lambda spec: spec.update(unschedulable=True))
        return await self._until(self._seen_closed)

    async def taint(self) -> bool:
        """Give the node a taint that the pod does not tolerate."""
        taints = [_TAINT, {**_TAINT, "key": MAINTENANCE}]
        await self._world.workload.edit_node(self._node, lambda spec: spec.update(taints=taints))
        return await self._until(self._seen_closed)

    async def delete(self) -> bool:
        """Delete the node."""
        await retry(self._world.cluster.api.delete, f"{NODES}/{self._node}")
        return await self._until(self._seen_closed)

    async def settle(self) -> None:
        """Wait until the pod is bound or has been rejected."""
        pods = self._world.store.pods
        await eventually(lambda: pods[self._pod].node or pods[self._pod].unschedulable, _PATIENCE)

    def _new_pod(self, **spec: Any) -> dict[str, Any]:
        pod = self._world.workload.new_pod(STAGED, _WHOLE_NODE, role=STAGED, **self._confined, **spec)
        self._pod = pod["metadata"]["name"]
        return pod

    def _small_pod(self, **spec: Any) -> dict[str, Any]:
        """Return a pod that is scheduled at once, away from the other pods."""
        aside = {"nodeSelector": {"kubernetes.io/hostname": OVERFLOW}, "tolerations": [{"key": OVERFLOW}]}
        return self._world.workload.new_pod(
            STAGED, _NOTHING, role=STAGED, priorityClassName=PRIORITY_CLASS, **aside, **spec
        )

    async def _create(self, collection: str, manifest: dict[str, Any]) -> str:
        api, name = self._world.cluster.api, manifest["metadata"]["name"]
        await retry(api.create, manifest)
        self._stack.push_async_callback(retry, api.delete, f"{collection}/{name}")
        return name

    async def _refuse(self, pod: dict[str, Any], path: str) -> Release | None:
        """Create the pod, and respond with 429 to the writes whose path contains this text."""
        refusing = True

        async def refuse(request: Request) -> None:
            request.reject(HTTPStatus.TOO_MANY_REQUESTS)

        async def release() -> None:
            nonlocal refusing
            refusing = False

        rule = Rule(lambda request: refusing and request.is_write and path in request.path, refuse)
        self._stack.enter_context(installed(self._world.proxy.rules, rule))
        await self._create(PODS, pod)
        return release if await eventually(lambda: rule.hits, _TURN) else None

    async def _until(self, proven: Callable[[RoomReplay], bool]) -> bool:
        """Create witnesses until the checker's replay of the history has a proof. Return whether it came in time."""
        checker = self._world.checker

        def met() -> bool:
            checker.advance()
            return proven(checker.room)

        for _ in range(_WITNESSES):
            await self._create(PODS, self._small_pod())
            if await eventually(met, _PATIENCE / _WITNESSES):
                return True
        return False

    def _seen_closed(self, replay: RoomReplay) -> bool:
        found = replay.nodes.get(self._node)
        return found is not None and bool(found.closed) and found.revision <= replay.proven.nodes


async def _lose_room(
    wait: Callable[[_Stage], Awaitable[Release | None]],
    take: Callable[[_Stage], Awaitable[bool]],
    world: World,
    rng: Random,
) -> bool:
    async with AsyncExitStack() as stack:
        stage = _Stage(world, stack)
        await stage.add_node()
        release = await wait(stage)
        if release is None or not await take(stage):
            return False
        await release()
        await stage.settle()
    return True


_WAITS = {"permit": _Stage.wait_in_permit, "pre-bind": _Stage.wait_in_pre_bind, "retry": _Stage.wait_in_retry}
_LOSSES = {"filled": _Stage.fill, "cordoned": _Stage.cordon, "tainted": _Stage.taint, "deleted": _Stage.delete}
FAULTS = {f"{loss}-in-{wait}": partial(_lose_room, _WAITS[wait], _LOSSES[loss]) for wait in _WAITS for loss in _LOSSES}
"""The faults by name, such as "cordoned-in-permit"."""
