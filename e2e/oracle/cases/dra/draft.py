"""The device part of a case while it is generated."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

if TYPE_CHECKING:
    from e2e.oracle.cases.case import Case, Object

API = "resource.k8s.io/v1"
GPU = "gpu.example.com"
NIC = "nic.example.com"

_FEATURES = {
    "admin": 0.15,
    "allocated": 0.25,
    "alternatives": 0.35,
    "binding": 0.2,
    "broken pools": 0.2,
    "config": 0.3,
    "constraints": 0.35,
    "counters": 0.25,
    "errors": 0.15,
    "extended": 0.3,
    "network": 0.35,
    "nics": 0.3,
    "shares": 0.3,
    "taints": 0.3,
}
"""The probability that a case uses each feature. A case with all of them would rarely be schedulable."""


class Published(NamedTuple):
    """A device in a slice. `node` is empty unless the device belongs to one node."""

    driver: str
    pool: str
    device: Object
    node: str


class Draft:
    """The features that a case uses, and the classes and devices generated so far."""

    def __init__(self, case: Case) -> None:
        self.case = case
        self.r = case.r
        self.p = case.p
        self._features = {name for name, probability in _FEATURES.items() if case.p(probability)}
        if "priority" in case.pod["spec"]:
            # Preemption starts at a random node, so it reports errors in a random order.
            self._features.discard("errors")
        self.classes: list[str] = []
        self.free: list[Published] = []
        """The devices that no claim holds exclusively."""

    def uses(self, feature: str, probability: float = 1.0) -> bool:
        """Return true with this probability if the case uses the feature."""
        assert feature in _FEATURES, feature
        return feature in self._features and self.p(probability)

    def add(self, kind: str, name: str, spec: Object, **metadata: Any) -> Object:
        """Add an object of the resource.k8s.io group to the case."""
        item = {"apiVersion": API, "kind": kind, "metadata": {"name": name, **metadata}, "spec": spec}
        self.case.objs.append(item)
        return item

    def add_claim(self, name: str, devices: Object, namespace: str = "default") -> Object:
        """Add an unallocated claim to the case."""
        return self.add("ResourceClaim", name, {"devices": devices}, namespace=namespace, uid=f"uid-{namespace}-{name}")

    def opaque(self) -> Object:
        """Return a driver configuration."""
        parameters = self.r.choice([{"sharing": "time"}, {"mtu": 9000, "vlans": [], "trusted": False}, {"n": {"m": 1}}])
        return {"opaque": {"driver": self.r.choice([GPU, NIC]), "parameters": parameters}}


def selectors(*expressions: str) -> list[Object]:
    """Return a device selector for each CEL expression."""
    return [{"cel": {"expression": expression}} for expression in expressions]


def only_node(name: str) -> Object:
    """Return a node selector that matches one node by name."""
    return {"nodeSelectorTerms": [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": [name]}]}]}


def owned_by(name: str, uid: str, *, controller: bool = True) -> list[Object]:
    """Return the owner references of a pod's claim."""
    return [{"apiVersion": "v1", "kind": "Pod", "name": name, "uid": uid, "controller": controller}]
