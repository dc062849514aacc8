"""Generates clusters, and sets of workloads whose outcome does not depend on a race between controllers."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from e2e.controlplane.nodes import node
from e2e.workloads.templates import TOLERATIONS, Choices, claim_spec, pod_template

if TYPE_CHECKING:
    from e2e.controlplane.api import Object, Objects

WORKLOAD_VERSIONS = {
    **dict.fromkeys(("Deployment", "StatefulSet", "ReplicaSet", "DaemonSet"), "apps/v1"),
    **dict.fromkeys(("Job", "CronJob"), "batch/v1"),
    "ReplicationController": "v1",
}
DEFAULT_CLASS = "storageclass.kubernetes.io/is-default-class"
_VERSIONS = {
    **WORKLOAD_VERSIONS,
    "PriorityClass": "scheduling.k8s.io/v1",
    "ResourceClaim": "resource.k8s.io/v1",
    "ResourceClaimTemplate": "resource.k8s.io/v1",
    "RuntimeClass": "node.k8s.io/v1",
    "StorageClass": "storage.k8s.io/v1",
}


@dataclass(frozen=True)
class WorkloadSet:
    """The contents of one namespace. `policies` take effect before `objects` are created, in order."""

    namespace: str
    policies: Objects
    objects: Objects
    terminating: bool = False


def manifest(kind: str, name: str, **fields: Any) -> Object:
    """Return an object with the apiVersion of its kind."""
    metadata = {"name": name, **fields.pop("metadata", {})}
    return {"apiVersion": _VERSIONS.get(kind, "v1"), "kind": kind, "metadata": metadata, **fields}


def cluster_objects(variant: int) -> Objects:
    """Return nodes and classes. The variant selects the default StorageClass and PriorityClass, if any."""
    taints = (
        {"key": "dedicated", "value": "gpu", "effect": "NoSchedule"},
        {"key": "dedicated", "value": "db", "effect": "NoExecute"},
        {"key": "spot", "effect": "PreferNoSchedule"},
        {"key": "node.kubernetes.io/network-unavailable", "effect": "NoSchedule"},
        {"key": "node.kubernetes.io/disk-pressure", "effect": "NoSchedule"},
    )
    cordon = {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}
    default = ("late", "immediate", "")[variant % 3]
    pinned = {"nodeSelector": {"pool": "a"}, "tolerations": [TOLERATIONS[2]]}
    return [
        node("plain", zone="zone-0", labels={"pool": "a"}),
        node("cordoned", zone="zone-1", labels={"pool": "b"}, taints=[cordon], unschedulable=True),
        *(
            node(f"tainted-{index}", zone=f"zone-{index % 3}", labels={"pool": "ab"[index % 2]}, taints=[taint])
            for index, taint in enumerate(taints)
        ),
        *(
            manifest(
                "StorageClass",
                name,
                metadata={"annotations": {DEFAULT_CLASS: str(name == default).lower()}},
                provisioner="disk.example.com",
                volumeBindingMode=mode,
            )
            for name, mode in (("late", "WaitForFirstConsumer"), ("immediate", "Immediate"))
        ),
        manifest("PriorityClass", "patient", value=10, preemptionPolicy="Never", globalDefault=variant % 2 == 1),
        manifest("PriorityClass", "high", value=1000),
        manifest("RuntimeClass", "plain", handler="runc"),
        manifest("RuntimeClass", "heavy", handler="kata", overhead={"podFixed": {"cpu": "250m", "memory": "120Mi"}}),
        manifest("RuntimeClass", "pinned", handler="runsc", scheduling=pinned),
    ]


def workload_set(seed: int) -> WorkloadSet:
    """Return the set of a seed. Under a quota it has one workload, whose pods are identical or created in order."""
    rng = Choices(seed)
    has_quota = rng.random() < 0.35
    policies = [_limit_range(rng)] if rng.random() < 0.5 else []
    kinds = [kind for kind in WORKLOAD_VERSIONS if not (has_quota and kind == "DaemonSet")]
    objects = [manifest("PersistentVolumeClaim", "shared", spec=claim_spec(rng))] if rng.random() < 0.4 else []
    objects += [_bare_pod(rng, f"p{index}", has_quota=has_quota) for index in range(rng.randint(0, 2))]
    for index in range(1 if has_quota else rng.randint(2, 4)):
        kind, name = rng.choice(kinds), f"w{index}"
        objects.append(manifest(kind, name, spec=_workload_spec(rng, kind, name, has_quota=has_quota)))
    if has_quota:
        policies.append(_quota(rng))
    policies += _add_device_claims(Choices(f"devices {seed}"), objects)
    for item in (*policies, *objects):
        item["metadata"]["namespace"] = f"set-{seed}"
    return WorkloadSet(f"set-{seed}", policies, objects)


def rejected_sets() -> list[WorkloadSet]:
    """Return fixed sets for two rare rejections: a default limit below the request, and a terminating namespace."""
    spec = {"containers": [{"name": "c", "image": "i", "resources": {"requests": {"cpu": "2"}}}]}
    invalid, late = (
        manifest("Pod", "p", metadata={"namespace": namespace, "labels": {"app": "p"}}, spec=spec)
        for namespace in ("invalid", "terminating")
    )
    limits = {"limits": [{"type": "Container", "default": {"cpu": "1"}}]}
    policy = manifest("LimitRange", "limits", metadata={"namespace": "invalid"}, spec=limits)
    return [WorkloadSet("invalid", [policy], [invalid]), WorkloadSet("terminating", [], [late], terminating=True)]


def _add_device_claims(rng: Choices, objects: Objects) -> Objects:
    """Give some pods and workloads claims from a template, and return that template."""
    for item in objects:
        spec = item["spec"].get("jobTemplate", item)["spec"]
        spec = spec.get("template", item)["spec"]
        if "containers" in spec and rng.random() < 0.3:
            names = ("gpu", "spare")[: rng.randint(1, 2)]
            spec["resourceClaims"] = [{"name": name, "resourceClaimTemplateName": "gpus"} for name in names]
    exactly = {"deviceClassName": "gpu.example.com", "allocationMode": "ExactCount", "count": rng.randint(1, 2)}
    metadata = rng.some(0.5, labels={"team": "ml"}, annotations={"example.com/note": "n"})
    spec = {"metadata": metadata, "spec": {"devices": {"requests": [{"name": "gpu", "exactly": exactly}]}}}
    return [manifest("ResourceClaimTemplate", "gpus", spec=spec)]


def _bare_pod(rng: Choices, name: str, *, has_quota: bool) -> Object:
    pod = manifest("Pod", name, **pod_template(rng, name))
    pod["spec"] |= rng.some(0.3, activeDeadlineSeconds=3600)
    if has_quota:
        pod["spec"].pop("volumes", None)
    if rng.random() < 0.4:
        pod["metadata"]["generateName"] = pod["metadata"].pop("name") + "-"
    return pod


def _workload_spec(rng: Choices, kind: str, name: str, *, has_quota: bool) -> Object:
    template = pod_template(rng, name)
    if kind in ("Job", "CronJob"):
        template["spec"]["restartPolicy"] = rng.one("Never", "OnFailure")
        job = {"template": template, **rng.some(0.7, parallelism=rng.randint(0, 4), completions=rng.randint(1, 5))}
        if "completions" in job and not has_quota:
            job |= rng.some(0.5, completionMode="Indexed")
        outer = job if kind == "Job" else {"schedule": "@yearly", "jobTemplate": {"spec": job}}
        return outer | rng.some(0.15, suspend=True)
    spec = {"template": template}
    if kind != "ReplicationController":
        expression = {"key": "app", "operator": "In", "values": [name]}
        spec["selector"] = rng.one({"matchLabels": {"app": name}}, {"matchExpressions": [expression]})
    if kind != "DaemonSet":
        spec |= rng.some(0.85, replicas=rng.randint(0, 5))
    if kind == "Deployment":
        spec |= rng.some(0.15, paused=True, strategy={"type": "Recreate"})
    if kind == "StatefulSet":
        claim = {"metadata": {"name": "data", **rng.some(0.5, labels={"disk": "data"})}, "spec": claim_spec(rng)}
        spec |= rng.some(0.7, volumeClaimTemplates=[claim]) | rng.some(0.3, ordinals={"start": 3})
        if has_quota:
            template["spec"].pop("volumes", None)
        else:
            spec |= rng.some(0.5, podManagementPolicy="Parallel")
    return spec


def _limit_range(rng: Choices) -> Object:
    container = {
        **rng.some(0.6, default={"cpu": "500m", "memory": "512Mi"}, defaultRequest={"cpu": "200m"}),
        **rng.some(0.2, max={"memory": "1Gi"}, min={"cpu": "100m"}, maxLimitRequestRatio={"cpu": "4"}),
    }
    others = rng.some(0.15, Pod={"max": {"cpu": "2"}}, PersistentVolumeClaim={"max": {"storage": "2Gi"}})
    limits = [{"type": kind, **fields} for kind, fields in {"Container": container, **others}.items()]
    return manifest("LimitRange", "limits", spec={"limits": limits})


def _quota(rng: Choices) -> Object:
    pods = {"pods": str(rng.randint(1, 3))}
    priority = {"scopeName": "PriorityClass", "operator": rng.one("In", "NotIn"), "values": ["high"]}
    amounts = {
        "count/pods": "3",
        "requests.cpu": "2",
        "memory": "2Gi",
        "limits.cpu": "4",
        "requests.example.com/gpu": "1",
        "requests.ephemeral-storage": "2Gi",
        "persistentvolumeclaims": "2",
        "requests.storage": "6Gi",
        "late.storageclass.storage.k8s.io/requests.storage": "3Gi",
    }
    scoped = rng.one(
        {"hard": pods},
        {"hard": pods, "scopes": [rng.one("BestEffort", "NotBestEffort", "Terminating", "NotTerminating")]},
        {"hard": pods, "scopeSelector": {"matchExpressions": [priority]}},
    )
    return manifest("ResourceQuota", "quota", spec=rng.one(scoped, {"hard": dict(rng.sample([*amounts.items()], 2))}))
