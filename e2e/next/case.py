"""A small scene that one scheduler plays, with the one right end of each pod."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from e2e import berth, devices
from e2e.controlplane.nodes import node

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

Object = dict[str, Any]

PENDING, ERROR, GONE = "Unschedulable", "SchedulerError", "gone"
"""The ends of a pod without a node. A bound pod's end is its node, then its devices: "a gpu-0(share=250m)"."""
URGENT, PATIENT, MODEST = "urgent", "patient", "modest"
PRIORITY_CLASSES: Mapping[str, Object] = {
    URGENT: {"value": 1000},
    PATIENT: {"value": 1000, "preemptionPolicy": "Never"},
    MODEST: {"value": 10},
}
_LABEL = "example.com/case"


@dataclass(frozen=True)
class Step:
    """A request to the API server, and the pod whose decision is awaited after it.

    With `wakes` the pod is expected to be bound although it has been rejected before.
    """

    method: str
    path: str
    body: Object | None
    pod: str
    wakes: bool = False


@dataclass
class Case:
    """Objects that exist before the scheduler starts, and steps that follow one after the other.

    A case has its own nodes, namespace and device driver, so that all cases can share a cluster. `right` has the end
    of each pod; generated cases have none. `changed` says whether the previous release decides otherwise.
    """

    name: str
    changed: bool = True
    objects: list[Object] = field(default_factory=list)
    steps: list[Step] = field(default_factory=list)
    pods: dict[str, str] = field(default_factory=dict)
    """The namespace of each pod."""
    right: dict[str, str] = field(default_factory=dict)

    @property
    def driver(self) -> str:
        """The name of the device driver, and of its class."""
        return f"{self.name}.example.com"

    @property
    def elsewhere(self) -> str:
        """A second namespace, for the pods that ask for it. Like the first it has the label `case`."""
        return f"{self.name}-elsewhere"

    def node_name(self, name: str) -> str:
        """Return the name that one of the case's nodes has in the cluster."""
        return f"{self.name}.{name}"

    def node(self, name: str, *features: str, size: int = 4) -> None:
        """Add a node with `size` CPUs and GiB that declares these features."""
        made = node(self.node_name(name), cpu=str(size), memory=f"{size}Gi", labels={_LABEL: self.name})
        made["status"]["declaredFeatures"] = sorted(features)
        self.objects.append(made)

    def pool(self, on: str, *offered: Object, name: str = "", slices: int = 1, **spec: Any) -> None:
        """Add a slice with the devices `gpu-0`, `gpu-1`, ... on a node, or with "" on all. Its pool has `slices`."""
        if (device_class := devices.device_class(self.driver)) not in self.objects:
            self.objects.append(device_class)
        made = devices.pool(self.driver, name or on or "network", 0, node=on and self.node_name(on))
        made["spec"]["pool"]["resourceSliceCount"] = slices
        named = [{"name": f"{name or 'gpu'}-{n}", **one} for n, one in enumerate(offered)]
        made["spec"] |= {"devices": named or None, **spec}
        self.objects.append(made)

    def running(self, name: str, on: str, right: str = "", *, namespace: str = "", **spec: Any) -> Object:
        """Add a pod that is bound from the start and, unless `right` says otherwise, stays. Returns its manifest."""
        made = self.manifest(name, right or on, namespace=namespace, nodeName=self.node_name(on), **spec)
        self.objects.append(made)
        return made

    def pod(self, name: str, right: str, *, only: str = "", wakes: bool = False, **spec: Any) -> None:
        """Add a step that creates a pod for any of the case's nodes, or `only` for one."""
        selector = {"kubernetes.io/hostname": self.node_name(only)} if only else {_LABEL: self.name}
        made = self.manifest(name, right, nodeSelector=selector, **spec)
        self.steps.append(Step("POST", f"/api/v1/namespaces/{self.name}/pods", made, name, wakes))

    def user(self, name: str, right: str, *requests: Object, constraints: Sequence[Object] = (), **spec: Any) -> None:
        """Add a claim with these `exactly` requests, by default for one device, and a step that creates its pod."""
        asked = [devices.request(self.driver, f"r{n}", **one) for n, one in enumerate(requests or [{}])]
        self.objects.append(devices.claim(name, self.name, *asked, constraints=list(constraints)))
        self.pod(name, right, **devices.using(name), **spec)

    def then(self, method: str, path: str, body: Object | None = None, *, wakes: str) -> None:
        """Add a step after which a rejected pod must be bound, long before the periodic retry."""
        self.steps.append(Step(method, path, body, wakes, wakes=True))

    def manifest(self, name: str, right: str, *, namespace: str = "", size: int = 0, **spec: Any) -> Object:
        """Return a pod that requests `size` CPUs and GiB and goes at once when deleted, and note its right end."""
        self.pods[name] = namespace or self.name
        if right:
            self.right[name] = right
        requests = {"cpu": str(size), "memory": f"{size}Gi"} if size else {}
        spec = {"containers": [container(resources={"requests": requests})], **spec}
        return berth.pod(name, self.pods[name], terminationGracePeriodSeconds=0, **spec)


def container(name: str = "app", **fields: Any) -> Object:
    """Return a container."""
    return {"name": name, "image": "registry.example.com/app:v1", **fields}
