"""A stand-in for the rules that Karpenter and Cluster Autoscaler share. It counts only CPU."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from e2e.berth import milli
from e2e.controlplane import node

if TYPE_CHECKING:
    from e2e.controlplane import ControlPlane

POOL: Final = "example.com/pool"
STARTING: Final = {"key": "startup-taint.cluster-autoscaler.kubernetes.io/starting", "effect": "NoSchedule"}
NODE_CPU: Final = 1000


def state_of(pod: dict[str, Any]) -> str:
    """Return what an autoscaler sees of a pod: bound, gated, nominated, the reason of PodScheduled, or ""."""
    spec, status = pod["spec"], pod["status"]
    if spec.get("nodeName") or spec.get("schedulingGates"):
        return "bound" if spec.get("nodeName") else "gated"
    if status.get("nominatedNodeName"):
        return "nominated"
    return next((one.get("reason", "") for one in status.get("conditions", ()) if one["type"] == "PodScheduled"), "")


class Pool:
    """At most `most` nodes with one CPU, for the pods that select `POOL: name`. `created` counts all that it added.

    It takes the harsher rule where the two autoscalers differ. A nominated pod is skipped even if its node is gone, and
    holds no room. A node is removed as soon as no bound or Unschedulable pod needs it.
    """

    def __init__(self, cluster: ControlPlane, name: str, most: int = 10) -> None:
        self._api = cluster.api
        self.name, self.most, self.created = name, most, 0

    def nodes(self) -> list[dict[str, Any]]:
        """Return the pool's nodes."""
        return self._api.list("/api/v1/nodes", labelSelector=f"{POOL}={self.name}")

    def pods(self) -> list[dict[str, Any]]:
        """Return the pods that select the pool."""
        pods = self._api.list("/api/v1/pods")
        return [pod for pod in pods if pod["spec"].get("nodeSelector", {}).get(POOL) == self.name]

    def states(self) -> list[str]:
        """Return the sorted `state_of` of the pods."""
        return sorted(map(state_of, self.pods()))

    def add_node(self, *, starting: bool = False) -> str:
        """Create a node and return its name."""
        self.created += 1
        name = f"{self.name}-{self.created}"
        self._api.create(node(name, cpu=f"{NODE_CPU}m", labels={POOL: self.name}, taints=[STARTING] * starting))
        return name

    def scan(self) -> None:
        """Fit the Unschedulable pods onto the present nodes, add nodes for the rest, and remove unneeded ones.

        Each scan also lets one node finish starting, so that a gang's nodes never arrive together.
        """
        pods, nodes = self.pods(), self.nodes()
        used = {one["metadata"]["name"]: 0 for one in nodes}
        for pod in pods:
            if pod["spec"].get("nodeName") in used:
                used[pod["spec"]["nodeName"]] += _cpu(pod)
        for pod in (pod for pod in pods if state_of(pod) == "Unschedulable"):
            name = next((name for name, cpu in used.items() if cpu + _cpu(pod) <= NODE_CPU), "")
            if name or len(used) < self.most:
                name = name or self.add_node(starting=True)
                used[name] = used.get(name, 0) + _cpu(pod)
        for name in (name for name, cpu in used.items() if not cpu):
            self._api.delete(f"/api/v1/nodes/{name}")
        starting = (one["metadata"]["name"] for one in nodes if STARTING in one["spec"].get("taints", ()))
        if name := next((name for name in starting if used[name]), ""):
            self._api.patch(f"/api/v1/nodes/{name}", {"spec": {"taints": None}}, kind="merge")


def _cpu(pod: dict[str, Any]) -> int:
    return sum(milli(one["resources"]["requests"]["cpu"]) for one in pod["spec"]["containers"])
