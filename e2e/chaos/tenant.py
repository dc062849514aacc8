"""A tenant that misbehaves, in a namespace and on a node of its own.

Its faults last until the other tenants' pods have passed an audit.
"""

from __future__ import annotations

import asyncio
from contextlib import asynccontextmanager, closing
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from e2e import berth, devices
from e2e.chaos.gangs import retry
from e2e.chaos.history import TENANT, Write
from e2e.chaos.tasks import eventually
from e2e.chaos.workload import PRIORITY_CLASS
from e2e.controlplane.nodes import node

if TYPE_CHECKING:
    from collections.abc import AsyncIterator

    from e2e.chaos.history import History
    from e2e.chaos.store import Store
    from e2e.chaos.workload import Workload
    from e2e.controlplane import ControlPlane

_PODS = f"/api/v1/namespaces/{TENANT}/pods"
_ADMISSION = "admissionregistration.k8s.io/v1"
_NAMESPACE = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": TENANT}}}
_CONFINED = {"nodeSelector": {"kubernetes.io/hostname": TENANT}, "tolerations": [{"key": TENANT}]}
_SMALL, _WHOLE_NODE = {"cpu": "1m", "memory": "0"}, {"cpu": "0", "memory": "1Gi"}
_HUNG_PODS, _COSTLY_PODS = 40, 3
_DRIVER, _DEVICE_COUNT = "costly.example.com", 128
_NUMBERS = list(range(50))
_COSTLY_FALSE = f'{_NUMBERS}.exists(a, {_NUMBERS}.exists(b, quantity("1Gi").isLessThan(quantity("1Mi"))))'
_PATIENCE = 15.0


@dataclass
class Webhook:
    """A loopback port that accepts connections and never responds."""

    port: int = 0
    calls: list[asyncio.BaseTransport] = field(default_factory=list)


@asynccontextmanager
async def hanging_webhook() -> AsyncIterator[Webhook]:
    """Listen for the API server's calls."""
    webhook = Webhook()

    class Silence(asyncio.Protocol):
        def connection_made(self, transport: asyncio.BaseTransport) -> None:
            webhook.calls.append(transport)

    with closing(await asyncio.get_running_loop().create_server(Silence, "127.0.0.1", 0)) as server:
        webhook.port = server.sockets[0].getsockname()[1]
        try:
            yield webhook
        finally:
            for transport in webhook.calls:
                transport.close()


class Tenant:
    """Starts and ends the tenant's faults. `misbehavior` names those that have been started."""

    def __init__(
        self, cluster: ControlPlane, workload: Workload, store: Store, history: History, webhook: Webhook
    ) -> None:
        self.misbehavior: list[str] = []
        self._cluster = cluster
        self._workload = workload
        self._store = store
        self._history = history
        self._webhook = webhook
        self._pods: list[str] = []

    async def set_up(self) -> None:
        """Create the namespace, its node, its devices and its admission rules."""
        await asyncio.to_thread(self._cluster.create_namespace, TENANT)
        pool = devices.pool(_DRIVER, TENANT, _DEVICE_COUNT, node=TENANT)
        for device in pool["spec"]["devices"]:  # A selector is evaluated once for devices that are alike.
            device["attributes"] = {"id": {"string": device["name"]}}
        own_node = node(TENANT, cpu="1", memory="1Gi", taints=[{"key": TENANT, "effect": "NoSchedule"}])
        for manifest in (own_node, devices.device_class(_DRIVER), pool, *_admission(self._webhook.port)):
            await retry(self._cluster.api.create, manifest)

    async def misbehave(self, name: str) -> bool:
        """Start one of `FAULTS` unless it is in effect already, and return whether it took effect."""
        if name in self.misbehavior:
            return False
        self.misbehavior.append(name)
        return await FAULTS[name](self)

    async def stop(self) -> None:
        """Delete the tenant's pods. The garbage collector deletes their claims and PodGroups."""
        await asyncio.gather(*(retry(self._cluster.api.delete, f"{_PODS}/{name}") for name in self._pods))
        self._pods.clear()
        self.misbehavior.clear()

    async def hang_binds(self) -> bool:
        """Create pods whose binds wait for the webhook."""
        calls = len(self._webhook.calls)
        for _ in range(_HUNG_PODS):
            await self._add(_SMALL)
        return await eventually(lambda: len(self._webhook.calls) > calls, _PATIENCE)

    async def use_costly_selectors(self) -> bool:
        """Create pods with valid selectors that take long to reject each device."""
        names = []
        for _ in range(_COSTLY_PODS):
            template = self._workload.new_name(TENANT)
            selectors = devices.selectors(f'device.attributes["{_DRIVER}"].id == "{template}" || {_COSTLY_FALSE}')
            request = devices.request(_DRIVER, selectors=selectors)
            await retry(self._cluster.api.create, devices.template(template, TENANT, request))
            names.append(await self._add(_SMALL, **devices.from_template(template)))
        return await self._rejected(names[0])

    async def name_root_queue(self) -> bool:
        """Create a Volcano pod in the queue `root`, which has child queues and so may hold no pods."""
        first = len(self._history)
        await self._add(_SMALL, {"scheduling.volcano.sh/queue-name": "root"}, scheduler="volcano")
        return await self._written(first, f"POST /apis/scheduling.volcano.sh/v1beta1/namespaces/{TENANT}/podgroups")

    async def protect_victim(self) -> bool:
        """Create a preemptor whose only victim Berth may not delete."""
        first = len(self._history)
        victim = await self._add(_WHOLE_NODE, nodeName=TENANT)
        await self._add(_WHOLE_NODE, priorityClassName=PRIORITY_CLASS)
        return await self._written(first, f"DELETE {_PODS}/{victim}")

    async def _add(self, requests: dict[str, str], annotations: dict[str, str] | None = None, **spec: Any) -> str:
        pod = self._workload.new_pod(TENANT, requests, role=TENANT, **_CONFINED, **spec)
        pod["metadata"] |= {"namespace": TENANT, "annotations": annotations or {}}
        await retry(self._cluster.api.create, pod)
        self._pods.append(pod["metadata"]["name"])
        return self._pods[-1]

    async def _rejected(self, name: str) -> bool:
        pods = self._store.pods
        return await eventually(lambda: name in pods and pods[name].unschedulable, _PATIENCE)

    async def _written(self, first: int, request: str) -> bool:
        """Wait for a write among the records from position `first` on."""
        return await eventually(
            lambda: any(isinstance(one, Write) and one.request == request for one in self._history[first:]), _PATIENCE
        )


def _admission(port: int) -> list[dict[str, Any]]:
    """Return the objects that send the tenant's binds to the webhook, and forbid Berth to delete its pods."""
    core = {"apiGroups": [""], "apiVersions": ["v1"]}
    webhook = {
        "name": "hangs.example.com",
        "sideEffects": "None",
        "admissionReviewVersions": ["v1"],
        "clientConfig": {"url": f"https://127.0.0.1:{port}/"},
        "rules": [{**core, "operations": ["CREATE"], "resources": ["pods/binding"]}],
        **_NAMESPACE,
    }
    account = f"system:serviceaccount:{berth.NAMESPACE}:{berth.ACCOUNT}"
    policy = {
        "matchConstraints": {
            "resourceRules": [{**core, "operations": ["DELETE"], "resources": ["pods"]}],
            **_NAMESPACE,
        },
        "validations": [{"expression": f'request.userInfo.username != "{account}"'}],
    }
    contents = {
        "ValidatingWebhookConfiguration": {"webhooks": [webhook]},
        "ValidatingAdmissionPolicy": {"spec": policy},
        "ValidatingAdmissionPolicyBinding": {"spec": {"policyName": TENANT, "validationActions": ["Deny"]}},
    }
    return [
        {"apiVersion": _ADMISSION, "kind": kind, "metadata": {"name": TENANT}, **contents[kind]} for kind in contents
    ]


FAULTS = {
    "tenant-webhook-hung": Tenant.hang_binds,
    "tenant-costly-selectors": Tenant.use_costly_selectors,
    "tenant-root-queue": Tenant.name_root_queue,
    "tenant-victim-protected": Tenant.protect_victim,
}
"""The tenant's faults by name."""
