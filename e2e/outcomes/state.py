"""Reads the real cluster's objects, and derives the outcome of a change from them. It uses none of Berth's code."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from e2e.outcomes.scenario import SCENARIO_LABEL
from e2e.workloads.generate import manifest

if TYPE_CHECKING:
    from collections.abc import Iterator

    from e2e.controlplane.api import ApiClient, Object, Objects

WORKLOAD_KINDS = ("Deployment", "StatefulSet", "DaemonSet", "Job")
# Owners come before their dependents, so a status is never newer than the pods that it is compared with.
_KINDS = ("Node", "PriorityClass", "PodDisruptionBudget", "ResourceQuota", *WORKLOAD_KINDS, "ReplicaSet", "Pod")


@dataclass
class State:
    """The objects of one scenario at one time."""

    objects: Objects = field(default_factory=list)

    def of(self, *kinds: str) -> Objects:
        """Return the objects of these kinds."""
        return [item for item in self.objects if item["kind"] in kinds]

    def pods_of(self, owner: Object) -> Objects:
        """Return the pods that a workload, a ReplicaSet or a budget selects."""
        labels = owner["spec"]["selector"]["matchLabels"].items()
        return [pod for pod in self.of("Pod") if labels <= pod["metadata"]["labels"].items()]

    def available(self) -> dict[str, int]:
        """Return the number of ready pods of each workload."""
        return {title(each): sum(map(is_ready, self.pods_of(each))) for each in self.of(*WORKLOAD_KINDS)}

    def missing(self) -> dict[str, int]:
        """Return how many ready pods each workload lacks."""
        available = self.available()
        return {title(each): max(0, desired(each) - available[title(each)]) for each in self.of(*WORKLOAD_KINDS)}

    def pending(self) -> dict[str, int]:
        """Return the number of pods that are not ready, by workload or bare pod."""
        counts = {
            title(each): sum(not is_ready(pod) for pod in self.pods_of(each)) for each in self.of(*WORKLOAD_KINDS)
        }
        return counts | {title(pod): int(not is_ready(pod)) for pod in self.of("Pod") if not owner_kind(pod)}

    def evictable(self, node: str) -> Objects:
        """Return the pods that a drain of this node must remove."""
        return [pod for pod in self.of("Pod") if pod["spec"].get("nodeName") == node and owner_kind(pod) != "DaemonSet"]


def read_states(api: ApiClient) -> defaultdict[str, State]:
    """Return the state of every scenario by namespace. The system's PriorityClasses are under ""."""
    states: defaultdict[str, State] = defaultdict(State)
    for kind in _KINDS:
        header = manifest(kind, "") | ({"apiVersion": "policy/v1"} if kind == "PodDisruptionBudget" else {})
        for item in api.list(api.collection(header).replace("/namespaces/default", ""), page=5000):
            metadata = item["metadata"]
            metadata.pop("managedFields", None)
            key = metadata.get("namespace") or metadata.get("labels", {}).get(SCENARIO_LABEL, "")
            states[key].objects.append(header | item)
    return states


def title(item: Object) -> str:
    """Return "Kind namespace/name"."""
    return f"{item['kind']} {item['metadata'].get('namespace', '')}/{item['metadata']['name']}"


def owner_kind(pod: Object) -> str:
    """Return the kind of a pod's controller, or "" for a bare pod."""
    return str(next((owner["kind"] for owner in pod["metadata"].get("ownerReferences", ())), ""))


def condition(item: Object, kind: str) -> Object:
    """Return an object's condition of this type, or an empty one."""
    return next((each for each in item["status"].get("conditions", ()) if each["type"] == kind), {})


def is_ready(pod: Object) -> bool:
    """Return whether a pod is ready."""
    return condition(pod, "Ready").get("status") == "True"


def desired(workload: Object) -> int:
    """Return the number of pods that a workload or a ReplicaSet should have."""
    if workload["kind"] == "DaemonSet":
        return int(workload["status"]["desiredNumberScheduled"])
    return int(workload["spec"]["parallelism" if workload["kind"] == "Job" else "replicas"])


def is_rolled_out(workload: Object) -> bool:
    """Return whether a workload's status shows no pod that its rollout has yet to replace."""
    status = workload["status"]
    if workload["kind"] == "DaemonSet":
        return bool(status.get("updatedNumberScheduled", 0) >= status["currentNumberScheduled"])
    partition = workload["spec"].get("updateStrategy", {}).get("rollingUpdate", {}).get("partition", 0)
    return bool(status.get("replicas", 0) - status.get("updatedReplicas", 0) <= partition)


def failures(before: State, after: State, *, drained: str = "", drain_finished: bool = True) -> Iterator[str]:
    """Yield each way in which a change made a settled cluster worse, as "reason: subject"."""
    for reason, count in (("new pending pod", State.pending), ("short of pods", State.missing)):
        old = count(before)
        yield from (f"{reason}: {name}" for name, now in count(after).items() if now > old.get(name, 0))
    for workload in after.of(*WORKLOAD_KINDS):
        if not is_rolled_out(workload):
            yield f"unfinished rollout: {title(workload)}"
    old_pods, new_pods = ({pod["metadata"]["uid"]: pod for pod in state.of("Pod")} for state in (before, after))
    for uid, pod in old_pods.items():
        if uid not in new_pods and not owner_kind(pod):
            yield f"lost bare pod: {title(pod)}"
    if not drain_finished:
        yield f"unfinished drain: {drained}"
    if drained and any(pod["metadata"]["uid"] not in old_pods for pod in after.evictable(drained)):
        yield f"occupied node: {drained}"
