"""The objects that Volcano creates by itself: the default queues, and PodGroups for pods that have none."""

from __future__ import annotations

import re
from collections import Counter
from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from scheduler.api import volcano as api
from scheduler.api.meta import OwnerReference, ResourceRequirements
from scheduler.api.owners import controller_of
from scheduler.api.requests import incoming_requests
from scheduler.api.resource_names import CPU, EPHEMERAL_STORAGE, MEMORY, PODS, is_huge_pages

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    from scheduler.api.pod import Pod

GROUP_PREFIX: Final = "podgroup-"
_COPIED_LABELS: Final = (api.PREEMPTABLE, api.COOLDOWN_TIME)
_COPIED_ANNOTATIONS: Final = (*_COPIED_LABELS, "volcano.sh/revocable-zone")
_BUDGETS: Final = ("volcano.sh/jdb-min-available", "volcano.sh/jdb-max-unavailable")
"""A group gets the first of these annotations that the pod has."""

DEFAULT_QUEUES: Final[tuple[dict[str, Any], ...]] = tuple(
    {
        "apiVersion": api.API_VERSION,
        "kind": "Queue",
        "metadata": {"name": name},
        "spec": {"weight": 1, "reclaimable": name != api.ROOT_QUEUE},
    }
    for name in (api.ROOT_QUEUE, api.DEFAULT_QUEUE)
)


def group_name(pod: Pod) -> str:
    """Return the name of the group that a pod gets if it names none. Pods of one controller share it."""
    return GROUP_PREFIX + (controller_of(pod.metadata) or pod.metadata).uid


def group_for(pod: Pod, owner_annotations: Mapping[str, str] | None = None) -> dict[str, Any]:
    """Return the manifest of that group. Raises ValueError for an invalid minimum size, tier or quantity."""
    meta, inherited = pod.metadata, owner_annotations or {}
    size = inherited.get(api.GROUP_MIN_MEMBER, "1")
    if not re.fullmatch(r"[0-9]{1,9}", size):
        raise ValueError(f"the owner's annotation {api.GROUP_MIN_MEMBER} must be a number of pods, not {size[:40]!r}")
    spec = {
        "minMember": int(size),
        "minResources": min_resources([(pod, int(size))]),
        "queue": meta.annotations.get(api.QUEUE_NAME) or api.DEFAULT_QUEUE,
    }
    if pod.spec.priority_class_name:
        spec["priorityClassName"] = pod.spec.priority_class_name
    if api.TOPOLOGY_MODE in meta.annotations or api.TOPOLOGY_TIER in meta.annotations:
        spec["networkTopology"] = _network_topology(meta.annotations)
    budget = [key for key in _BUDGETS if key in meta.annotations][:1]
    owner = controller_of(meta) or OwnerReference(api_version="v1", kind="Pod", name=meta.name, uid=meta.uid)
    reference = {"apiVersion": owner.api_version, "kind": owner.kind, "name": owner.name, "uid": owner.uid}
    return {
        "apiVersion": api.API_VERSION,
        "kind": "PodGroup",
        "metadata": {
            "namespace": meta.namespace,
            "name": group_name(pod),
            "ownerReferences": [{**reference, "controller": True}],
            "labels": _selected(meta.labels, _COPIED_LABELS),
            "annotations": {
                **_with_prefix(inherited, "volcano.sh/"),
                **_selected(meta.annotations, (*_COPIED_ANNOTATIONS, *budget)),
                api.SCHEDULER_NAME: pod.spec.scheduler_name,
            },
        },
        "spec": spec,
        "status": {"phase": api.PENDING},
    }


def _network_topology(annotations: Mapping[str, str]) -> dict[str, Any]:
    """Read a pod's topology. As in Volcano, an unknown mode is hard, and a tier that is no Go int is left out."""
    topology: dict[str, Any] = {"mode": "soft" if annotations.get(api.TOPOLOGY_MODE, "").lower() == "soft" else "hard"}
    match = re.fullmatch(r"([+-]?)0*([0-9]{1,19})", annotations.get(api.TOPOLOGY_TIER, ""))
    if match and -(2**63) <= (tier := int(match[1] + match[2])) < 2**63:
        if tier < 0:  # The CRD rejects it.
            raise ValueError(f"the annotation {api.TOPOLOGY_TIER} must not be negative, but is {tier}")
        topology["highestTierAllowed"] = tier
    return topology


def min_resources(pods_and_counts: Iterable[tuple[Pod, int]]) -> dict[str, str]:
    """Return the total quota usage of `count` copies of each pod, under the names that a ResourceQuota uses."""
    total: Counter[str] = Counter()
    for pod, count in pods_and_counts:
        usage = {PODS: 1, "count/pods": 1}
        for name, amount in incoming_requests(pod).items():
            usage[name] = usage[f"requests.{name}"] = amount
        limits = _limits(pod)
        usage |= {f"limits.{name}": limits.get(name, 0) for name in (CPU, MEMORY, EPHEMERAL_STORAGE)}
        total.update({name: amount * count for name, amount in usage.items()})
    return {
        name: quantity_text(name.removeprefix("requests.").removeprefix("limits."), amount)
        for name, amount in total.items()
        if amount
    }


def quantity_text(name: str, amount: int) -> str:
    """Return the exact quantity for millicores of CPU, or whole units of any other resource."""
    if name == CPU:
        return f"{amount}m" if amount % 1000 else str(amount // 1000)
    if amount and (name in (MEMORY, EPHEMERAL_STORAGE) or is_huge_pages(name)):
        for suffix, bits in (("Ti", 40), ("Gi", 30), ("Mi", 20), ("Ki", 10)):
            if amount % (1 << bits) == 0:
                return f"{amount >> bits}{suffix}"
    return str(amount)


def _limits(pod: Pod) -> dict[str, int]:
    """Return a pod's limits. They add up like requests, but overhead counts only where there is a limit."""

    def swapped(part: Any) -> Any:
        return replace(part, resources=ResourceRequirements(requests=part.resources.limits)) if part.resources else part

    spec = replace(
        swapped(pod.spec),
        containers=tuple(map(swapped, pod.spec.containers)),
        init_containers=tuple(map(swapped, pod.spec.init_containers)),
    )
    limited = incoming_requests(replace(pod, spec=replace(spec, overhead={})))
    return {name: amount for name, amount in incoming_requests(replace(pod, spec=spec)).items() if limited.get(name)}


def _selected(values: Mapping[str, str], keys: Iterable[str]) -> dict[str, str]:
    return {key: values[key] for key in keys if key in values}


def _with_prefix(values: Mapping[str, str], prefix: str) -> dict[str, str]:
    return {key: value for key, value in values.items() if key.startswith(prefix)}
