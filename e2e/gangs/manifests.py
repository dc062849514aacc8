"""The API objects of a scenario, built from the short form in which they are generated and recorded."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from e2e.controlplane import node

Object = dict[str, Any]

LANE = "example.com/lane"
"""The label that selects the nodes, pods and groups of one scheduler."""
SCHEDULER = "compared"
GROUPS = "scheduling.k8s.io/v1beta1"
ZONE, HOST = "topology.kubernetes.io/zone", "kubernetes.io/hostname"
PRIORITIES = {"probe": -10, "low": 10, "middle": 20, "high": 30, "top": 40, "patient": 30}
_RANK_BITS = range(4)


def priority_classes() -> list[Object]:
    """Return the classes of PRIORITIES. Pods of the class `patient` never preempt."""
    kind = {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass"}
    classes = {name: {**kind, "metadata": {"name": name}, "value": value} for name, value in PRIORITIES.items()}
    classes["patient"]["preemptionPolicy"] = "Never"
    return list(classes.values())


def profile() -> Object:
    """Return the default profile, reweighted so that each pod's preference by node rank breaks ties and no more."""
    weights = {
        "TaintToleration": 3,
        "NodeResourcesFit": 1,
        "PodTopologySpread": 2,
        "InterPodAffinity": 2,
        "NodeResourcesBalancedAllocation": 1,
    }
    enabled = [{"name": name, "weight": 101 * weight} for name, weight in weights.items()]
    enabled.append({"name": "NodeAffinity", "weight": 1})
    return {"schedulerName": SCHEDULER, "plugins": {"score": {"enabled": enabled}}}


@dataclass(frozen=True)
class Manifests:
    """Builds objects for one lane and namespace."""

    lane: str
    namespace: str

    def node_name(self, name: str) -> str:
        """Return the cluster-wide name of a scenario's node."""
        return f"{self.lane}-{name}"

    def node(self, name: str, *, cpu: int, zone: str | None, rank: int, memory: int = 32) -> Object:
        """`rank` is from 1 to 15 and unique in a scenario. `memory` is in GiB."""
        labels = {f"rank-{bit}": "set" for bit in _RANK_BITS if rank >> bit & 1}
        return node(
            self.node_name(name), cpu=str(cpu), memory=f"{memory}Gi", zone=zone, labels={LANE: self.lane, **labels}
        )

    def group(
        self, name: str, *, priority: str, count: int = 0, disruption: str = "single", topology: str = ""
    ) -> Object:
        """`count` is the gang's minCount, or 0 for the basic policy."""
        spec: Object = {
            "schedulingPolicy": {"gang": {"minCount": count}} if count else {"basic": {}},
            "priorityClassName": priority,
        }
        if count:
            spec["disruptionMode"] = {disruption: {}}
        if topology:
            spec["schedulingConstraints"] = {"topology": [{"key": topology}]}
        return {"apiVersion": GROUPS, "kind": "PodGroup", "metadata": self._metadata(name), "spec": spec}

    def budget(self, name: str, *, app: str) -> Object:
        """A PodDisruptionBudget over the pods of one group, or over those without a group (`app` is `plain`)."""
        spec = {"minAvailable": 1, "selector": {"matchLabels": {"app": app}}}
        kind = {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget"}
        return {**kind, "metadata": self._metadata(name), "spec": spec}

    def pod(
        self,
        name: str,
        *,
        cpu: int,
        priority: str,
        group: str = "",
        node: str = "",
        rule: str = "",
        gated: bool = False,
    ) -> Object:
        """`rule` names a further constraint; see `_rule`."""
        app = group or "plain"
        requests = {"cpu": str(cpu), "memory": "1Gi"}
        preferences = [
            {"weight": 2**bit, "preference": {"matchExpressions": [{"key": f"rank-{bit}", "operator": "Exists"}]}}
            for bit in _RANK_BITS
        ]
        spec = {
            "schedulerName": SCHEDULER,
            "priorityClassName": priority,
            "automountServiceAccountToken": False,
            "containers": [{"name": "app", "image": "registry.example.com/app", "resources": {"requests": requests}}],
            **_rule(rule, {"matchLabels": {"app": app}}),
        }
        affinity = spec.setdefault("affinity", {})
        affinity["nodeAffinity"] = {"preferredDuringSchedulingIgnoredDuringExecution": preferences}
        if group:
            spec["schedulingGroup"] = {"podGroupName": group}
        if gated:
            spec["schedulingGates"] = [{"name": "example.com/gate"}]
        if node:
            spec["nodeName"] = self.node_name(node)
        return {"apiVersion": "v1", "kind": "Pod", "metadata": self._metadata(name, app=app), "spec": spec}

    def _metadata(self, name: str, **labels: str) -> Object:
        return {"name": name, "namespace": self.namespace, "labels": {LANE: self.lane, **labels}}


def _rule(name: str, siblings: Object) -> Object:
    required, preferred = (f"{kind}DuringSchedulingIgnoredDuringExecution" for kind in ("required", "preferred"))
    host, zone = ({"labelSelector": siblings, "topologyKey": key} for key in (HOST, ZONE))
    rules: dict[str, Object] = {
        "": {},
        "apart": {"affinity": {"podAntiAffinity": {required: [host]}}},
        "together": {"affinity": {"podAffinity": {required: [zone]}}},
        "near": {"affinity": {"podAffinity": {preferred: [{"weight": 50, "podAffinityTerm": host}]}}},
        "spread": {"topologySpreadConstraints": [{**zone, "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}]},
        "scattered": {"topologySpreadConstraints": [{**zone, "maxSkew": 1, "whenUnsatisfiable": "ScheduleAnyway"}]},
        "nowhere": {"nodeSelector": {"example.com/absent": "true"}},
        "foreign": {"schedulerName": "other"},
    }
    return rules[name]
