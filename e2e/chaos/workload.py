"""Pod and node churn that keeps the cluster full, and its devices scarce, so that one double booking shows."""

from __future__ import annotations

import asyncio
import http.client
import itertools
from typing import TYPE_CHECKING, Any

from e2e import berth, devices
from e2e.chaos import extender
from e2e.chaos.store import DRIVER_LABEL, EDITS, EXTREME, MAINTENANCE, ROLE_LABEL
from e2e.controlplane.api import ApiError
from e2e.controlplane.nodes import node

if TYPE_CHECKING:
    import random
    from collections.abc import Callable

    from e2e.chaos.store import Store
    from e2e.controlplane.api import ApiClient

PODS, NODES = "/api/v1/namespaces/default/pods", "/api/v1/nodes"
_NODE_COUNT = 24
_POD_COUNT = 112
_SIZES = (("500m", "1Gi"), ("500m", "3Gi"), ("1", "1Gi"), ("1", "2Gi"), ("1500m", "2Gi"))
PRIORITY_CLASS = "urgent"
_TICK = 0.25
_DRIVER, _DEVICE_RESOURCE = "gpu.example.com", "example.com/gpu"
_DEVICE_COUNT = 8
STAGE_DRIVER = "stage.example.com"
"""The driver for the pods that a fault makes wait in PreBind. It has devices to spare."""
_DEVICE_POD_COUNT = 16
_DEVICE_POD_FINISH_CHANCE = 0.3
_SHARED_CLAIMS = ("shared-a", "shared-b")
_INVALID = (http.client.BAD_REQUEST, http.client.UNPROCESSABLE_ENTITY)
_CLOSURES = ({"unschedulable": True}, {"taints": [{"key": MAINTENANCE, "effect": "NoSchedule"}]})


class Workload:
    """Changes pods and nodes directly on the API server. Names are never reused."""

    def __init__(self, api: ApiClient, store: Store, rng: random.Random) -> None:
        self._api = api
        self._store = store
        self._rng = rng
        self._numbers = itertools.count()

    async def set_up(self) -> None:
        """Create the priority class, the nodes and the devices."""
        priority = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "value": 1000}
        await self.create({**priority, "metadata": {"name": PRIORITY_CLASS}})
        await self.create(node(EXTREME, taints=[{"key": EXTREME, "effect": "NoSchedule"}]))
        for _ in range(_NODE_COUNT):
            await self._add_node()
        await self.add_driver(_DRIVER, _DEVICE_COUNT, extendedResourceName=_DEVICE_RESOURCE)
        await self.add_driver(STAGE_DRIVER, 2 * _DEVICE_COUNT)
        for name in _SHARED_CLAIMS:
            await self.create(devices.claim(name, "default", devices.request(_DRIVER)))

    async def add_driver(self, driver: str, count: int, **class_spec: Any) -> None:
        """Create devices that all nodes can use, with a class and a claim template that are named after the driver."""
        await self.create(devices.device_class(driver, **class_spec))
        await self.create(devices.pool(driver, "shared", count))
        await self.create(devices.template(driver, "default", devices.request(driver)))

    async def churn(self, stop: asyncio.Event) -> None:
        """Replace pods and nodes until `stop` is set."""
        while not stop.is_set():
            pods = [pod for pod in self._store.pods.values() if not pod.gang and not pod.role]
            with_device = _DEVICE_POD_COUNT - sum(bool(pod.driver) for pod in pods)
            await asyncio.gather(*(self._add_pod(device=each < with_device) for each in range(_POD_COUNT - len(pods))))
            await self.finish_pods(2)
            using_devices = [pod.name for pod in pods if pod.driver and pod.node]
            if using_devices and self._rng.random() < _DEVICE_POD_FINISH_CHANCE:
                await self.delete_pod(self._rng.choice(using_devices))
            if self._rng.random() < 0.1:
                await self._change_node()
            await asyncio.sleep(_TICK)

    async def finish_pods(self, count: int) -> None:
        """Delete random bound pods; `churn` replaces them. Pending pods stay, so that a lost one is found."""
        bound = self.bound_pods()
        await asyncio.gather(*map(self.delete_pod, self._rng.sample(bound, min(count, len(bound)))))

    async def remove_extreme_pods(self) -> None:
        """Delete the extreme pods that an API server outage has left behind."""
        await asyncio.gather(*(self.delete_pod(name) for name in self._store.pods if name.startswith(EXTREME)))

    async def add_spare_node(self) -> None:
        """Create a node that has room and a device for every pod."""
        await self.create(devices.pool(_DRIVER, "spare", _POD_COUNT))
        await self.create(node("spare", cpu="999", memory="999Gi", pods="999"))

    def bound_pods(self) -> list[str]:
        """Return the names of the ordinary pods that have a node."""
        pods = self._store.pods.values()
        return [pod.name for pod in pods if pod.node and pod.requests and not pod.gang and not pod.role]

    def new_name(self, prefix: str) -> str:
        """Return a name that has not been used."""
        return f"{prefix}-{next(self._numbers)}"

    def new_pod(
        self, prefix: str, *requests: dict[str, str], driver: str = "", role: str = "", **spec: Any
    ) -> dict[str, Any]:
        """Return a pod manifest with one container for each of `requests`. `driver` and `role` only set labels."""
        containers = [
            {"name": f"app-{index}", "image": "app", "resources": {"requests": amounts, "limits": amounts}}
            for index, amounts in enumerate(requests)
        ]
        name = self.new_name(prefix)
        pod = berth.pod(name, "default", containers=containers, terminationGracePeriodSeconds=0, **spec)
        pod["metadata"]["labels"] |= {
            key: value for key, value in ((DRIVER_LABEL, driver), (ROLE_LABEL, role)) if value
        }
        return pod

    async def create(self, manifest: dict[str, Any]) -> None:
        """Create an object if the API server is up."""
        await attempt(self._api.create, manifest)

    async def patch(self, path: str, patch: dict[str, Any]) -> None:
        """Patch an object if it exists and the API server is up."""
        await attempt(self._api.patch, path, patch)

    async def edit_node(self, name: str, change: Callable[[dict[str, Any]], object]) -> bool:
        """Update a node with `change`, which modifies its spec. Return False if it is gone or the API server is down.

        Every update of a node must come this way, because the checker attributes all others to Berth.
        """
        try:
            await asyncio.to_thread(self._edit_node, name, change)
        except (OSError, http.client.HTTPException, ApiError) as exc:
            if isinstance(exc, ApiError) and exc.code in _INVALID:
                raise
            return False
        return True

    async def delete_pod(self, name: str) -> None:
        """Delete a pod if it exists and the API server is up."""
        await attempt(self._api.delete, f"{PODS}/{name}", grace=0)

    def _edit_node(self, name: str, change: Callable[[dict[str, Any]], object]) -> None:
        while True:
            current = self._api.get(f"{NODES}/{name}")
            change(current["spec"])
            annotations = current["metadata"].setdefault("annotations", {})
            annotations[EDITS] = str(int(annotations.get(EDITS, 0)) + 1)
            try:
                self._api.replace(current)
                return
            except ApiError as exc:
                if exc.code != http.client.CONFLICT:
                    raise

    async def _add_pod(self, *, device: bool) -> None:
        cpu, memory = ("0", "0") if device else self._rng.choice(_SIZES)  # Devices, not nodes, must be what is scarce.
        extended = {extender.RESOURCE: "1"} if self._rng.random() < 0.15 else {}
        priority = PRIORITY_CLASS if self._rng.random() < 0.05 else ""
        requests, claims = {"cpu": cpu, "memory": memory, **extended}, {}
        match device and self._rng.choice(("template", "template", "shared", "extended")):
            case "template":
                claims = devices.from_template(_DRIVER)
            case "shared":
                claims = devices.using(self._rng.choice(_SHARED_CLAIMS))
            case "extended":
                # As in kube-scheduler, DynamicResources would reject the extender's resource, which no node has.
                requests = {"cpu": cpu, "memory": memory, _DEVICE_RESOURCE: "1"}
        driver = _DRIVER if device else ""
        await self.create(self.new_pod("pod", requests, driver=driver, priorityClassName=priority, **claims))

    async def _add_node(self) -> None:
        await self.create(node(self.new_name("node"), cpu="3500m", memory="8Gi", pods="5"))

    async def _change_node(self) -> None:
        """Take the next step of a node replacement: cordon or taint, then undo that or delete, then add.

        Like a careless `kubectl patch`, it replaces the whole list of taints, and so can remove a reservation.
        """
        nodes = [one for one in self._store.nodes.values() if not one.dedicated]
        target = next((one for one in nodes if one.closed), self._rng.choice(nodes))
        if len(nodes) < _NODE_COUNT:
            await self._add_node()
        elif not target.closed:
            closure = self._rng.choice(_CLOSURES)
            await self.edit_node(target.name, lambda spec: spec.update(closure))
        elif self._rng.random() < 0.7:
            await attempt(self._api.delete, f"{NODES}/{target.name}")
        else:
            await self.edit_node(target.name, lambda spec: spec.update(unschedulable=False, taints=None))


async def attempt(call: Callable[..., object], *args: Any, **kwargs: Any) -> bool:
    """Make an API call and return whether it took effect, now or earlier.

    Outages and races with the scheduler are expected; an invalid manifest is not.
    """
    try:
        await asyncio.to_thread(call, *args, **kwargs)
    except (OSError, http.client.HTTPException):
        return False
    except ApiError as exc:
        if exc.code in _INVALID:
            raise
        return exc.code == (http.client.NOT_FOUND if call.__name__ == "delete" else http.client.CONFLICT)
    return True
