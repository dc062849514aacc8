"""The kinds that a Volcano profile watches, and the writes that it needs permission for."""

from __future__ import annotations

from typing import Any, Final

from scheduler.api.kinds import Kind, built_in
from scheduler.api.volcano import API_VERSION, PodGroup, Queue, ResourceQuota, VolcanoJob

POD_GROUPS: Final = Kind(API_VERSION, "PodGroup", "podgroups", type=PodGroup)
QUEUES: Final = Kind(API_VERSION, "Queue", "queues", namespaced=False, type=Queue)
JOBS: Final = Kind("batch.volcano.sh/v1alpha1", "Job", "jobs", optional=True, type=VolcanoJob)
RESOURCE_QUOTAS: Final = Kind("v1", "ResourceQuota", "resourcequotas", type=ResourceQuota)
PODS, PRIORITY_CLASSES, DISRUPTION_BUDGETS = built_in("Pod", "PriorityClass", "PodDisruptionBudget")

WATCHES: Final[tuple[Kind[Any], ...]] = (
    POD_GROUPS,
    QUEUES,
    JOBS,
    RESOURCE_QUOTAS,
    PRIORITY_CLASSES,
    DISRUPTION_BUDGETS,
)

WRITES: Final = (
    POD_GROUPS.allow("get", "patch"),  # PodGroups have no status subresource
    QUEUES.allow("get", "create"),
    QUEUES.allow("patch", subresource="status"),
)

OWNERS: Final = (
    *built_in("ReplicaSet", "StatefulSet"),
    Kind("apps/v1", "DaemonSet", "daemonsets"),
    Kind("batch/v1", "Job", "jobs"),
)
"""The controllers whose annotations apply to the group that is created for their pods."""

OPERATOR_WRITES: Final = (
    POD_GROUPS.allow("create", "delete"),
    QUEUES.allow("patch"),
    PODS.allow("patch"),
    *(kind.allow("get") for kind in OWNERS),
)
"""The additional permissions of the operator that replaces Volcano's controllers."""
