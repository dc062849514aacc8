"""Describes a scenario, and turns its workloads into manifests."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from e2e.workloads.generate import manifest

if TYPE_CHECKING:
    from e2e.controlplane.api import Object, Objects

APPLY, SCALE, ROLLOUT, DRAIN, NODE_LOSS, PRIORITY = CHANGES = (
    "apply",
    "scale",
    "rollout",
    "drain",
    "node-loss",
    "priority",
)
SCENARIO_LABEL = "example.com/scenario"
HOSTNAME = "kubernetes.io/hostname"


@dataclass(frozen=True)
class Pool:
    """The namespace and the nodes of one scenario. `tainted` names the nodes that need a toleration."""

    namespace: str
    nodes: tuple[str, ...]
    tainted: frozenset[str]


def taint_of(node: str) -> dict[str, str]:
    """Return the taint of a tainted node, which is also its toleration."""
    return {"key": "dedicated", "value": node, "effect": "NoSchedule"}


@dataclass(kw_only=True)
class Workload:
    """A workload or a bare pod.

    `eligible` are the nodes that its template allows. `placement` has the node of each running pod, by ordinal, and
    `unplaced` counts the other replicas. A `priority` gives it a PriorityClass of its own. `spec` has further fields.
    """

    pool: Pool
    name: str
    kind: str
    eligible: tuple[str, ...]
    placement: list[str] = field(default_factory=list)
    unplaced: int = 0
    priority: int | None = None
    preempts: bool = True
    anti_affinity: bool = False
    tolerates_all: bool = False
    node_name: str = ""
    cpu: int = 1
    image: str = "example.com/app:1"
    spec: Object = field(default_factory=dict)

    @property
    def replicas(self) -> int:
        """The desired number of pods."""
        return len(self.placement) + self.unplaced

    @property
    def class_name(self) -> str:
        """The name of its PriorityClass."""
        return f"{self.pool.namespace}-{self.name}"

    def classes(self) -> Objects:
        """Return its PriorityClass, if it has one."""
        if self.priority is None:
            return []
        policy = "PreemptLowerPriority" if self.preempts else "Never"
        metadata = {"labels": {SCENARIO_LABEL: self.pool.namespace}}
        fields = {"value": self.priority, "preemptionPolicy": policy}
        return [manifest("PriorityClass", self.class_name, metadata=metadata, **fields)]

    def manifest(self) -> Object:
        """Return the object to apply."""
        labels = {"app": self.name}
        metadata = {"namespace": self.pool.namespace, "labels": labels}
        if self.kind == "Pod":
            return manifest("Pod", self.name, metadata=metadata, spec=self._pod_spec())
        spec: Object = {"template": {"metadata": {"labels": labels}, "spec": self._pod_spec()}, **self.spec}
        if self.kind == "Job":
            # Each eviction counts as a failure, and their number depends on the order of events.
            spec = {"parallelism": self.replicas, "backoffLimit": 100, **spec}
            spec["template"]["spec"]["restartPolicy"] = "Never"
        else:
            spec["selector"] = {"matchLabels": labels}
        if self.kind in ("Deployment", "StatefulSet"):
            spec["replicas"] = self.replicas
        return manifest(self.kind, self.name, metadata=metadata, spec=spec)

    def _pod_spec(self) -> Object:
        container = {"name": "main", "image": self.image, "resources": {"requests": {"cpu": str(self.cpu)}}}
        spec: Object = {"containers": [container], "nodeSelector": {SCENARIO_LABEL: self.pool.namespace}}
        if self.tolerates_all:
            spec["tolerations"] = [{"operator": "Exists"}]
        elif tainted := sorted(self.pool.tainted.intersection(self.eligible)):
            spec["tolerations"] = [*map(taint_of, tainted)]
        if self.priority is not None:
            spec["priorityClassName"] = self.class_name
        if self.node_name:
            spec["nodeName"] = self.node_name
        else:
            self._restrict_nodes(spec)
        if self.anti_affinity:
            term = {"labelSelector": {"matchLabels": {"app": self.name}}, "topologyKey": HOSTNAME}
            required = {"requiredDuringSchedulingIgnoredDuringExecution": [term]}
            spec.setdefault("affinity", {})["podAntiAffinity"] = required
        return spec

    def _restrict_nodes(self, spec: Object) -> None:
        """Add a selector or node affinity, unless taints already exclude the ineligible nodes."""
        excluded = set(self.pool.nodes).difference(self.eligible, () if self.tolerates_all else self.pool.tainted)
        if not excluded:
            return
        if len(self.eligible) > 1:
            term = {"matchExpressions": [{"key": HOSTNAME, "operator": "In", "values": list(self.eligible)}]}
            required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}
            spec["affinity"] = {"nodeAffinity": required}
        else:
            spec["nodeSelector"][HOSTNAME] = self.eligible[0] if self.eligible else "no-such-node"


@dataclass(frozen=True, kw_only=True)
class Scenario:
    """A small cluster and one change.

    `policies` are created, and `deleted_classes` deleted, after the workloads have their pods. A drain or a node loss
    affects `target`. Every other change applies `applied`, whose last object is the changed workload.
    """

    seed: int
    change: str
    namespace: str
    nodes: Objects
    workloads: list[Workload]
    policies: Objects
    deleted_classes: list[str]
    target: str
    applied: Objects
    features: frozenset[str]

    def flags(self) -> list[str]:
        """Return the what-if flags of `berth simulate` for the change. Without any, `applied` is passed as a file."""
        if self.change == SCALE:
            changed = self.applied[-1]
            replicas = changed["spec"]["parallelism" if changed["kind"] == "Job" else "replicas"]
            return ["--scale", f"{changed['kind'].lower()}/{self.namespace}/{changed['metadata']['name']}={replicas}"]
        return {DRAIN: ["--drain", self.target], NODE_LOSS: ["--without-node", self.target]}.get(self.change, [])
