"""Computes which quotas a pod or claim counts against, and by how much. Source: pkg/quota/v1/evaluator/core."""

from __future__ import annotations

from collections import Counter
from itertools import chain
from typing import TYPE_CHECKING, Final

from scheduler.api.admission import ResourceQuota, ScopeRequirement
from scheduler.api.claims import STORAGE, class_of_claim
from scheduler.api.conditions import is_terminal
from scheduler.api.devices import ResourceClaim
from scheduler.api.objects import PersistentVolumeClaim, Pod
from scheduler.api.quantity import parse
from scheduler.api.requests import Amounts, exact_requests
from scheduler.api.resource_names import CPU, EPHEMERAL_STORAGE, MEMORY, is_huge_pages
from scheduler.simulate.admission.label_keys import affinity_terms
from scheduler.simulate.admission.pod_resources import pod_totals
from scheduler.simulate.devices.claims import alternatives

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

    from scheduler.api.meta import ResourceRequirements
    from scheduler.api.pod import PodSpec

CLAIM_COUNT: Final = "count/resourceclaims.resource.k8s.io"
DEVICES_OF_CLASS: Final = ".deviceclass.resource.k8s.io/devices"
_MAX_DEVICES: Final = 32
"""The maximum number of devices per claim. A request for all devices is charged this number."""
_ONE: Final = parse("1")
_COMPUTE: Final = (CPU, MEMORY, EPHEMERAL_STORAGE)
_MANDATORY: Final = ("cpu", "limits.cpu", "limits.memory", "memory", "requests.cpu", "requests.memory")


def usage_of(item: Pod | PersistentVolumeClaim | ResourceClaim) -> Amounts:
    """Return the object's usage, under the names of a quota's `hard` limits."""
    if isinstance(item, ResourceClaim):
        return _device_usage(item)
    if isinstance(item, PersistentVolumeClaim):
        size = parse(item.spec.resources.requests.get(STORAGE, "0")).round_up(0)
        usage = {"persistentvolumeclaims": _ONE, "requests.storage": size}
        prefix = f"{class_of_claim(item)}.storageclass.storage.k8s.io/"
        return (
            usage | {prefix + name: amount for name, amount in usage.items()} | {"count/persistentvolumeclaims": _ONE}
        )
    if is_terminal(item):
        return {"count/pods": _ONE}
    usage = {"count/pods": _ONE, "pods": _ONE}
    for name, amount in exact_requests(item).items():
        usage[f"requests.{name}"] = amount
        if name in _COMPUTE or is_huge_pages(name):
            usage[name] = amount
    for name, amount in pod_totals(item.spec)[1].items():
        if name in _COMPUTE and amount.sign:
            usage[f"limits.{name}"] = amount + parse(item.spec.overhead.get(name, "0"))
    return usage


def _device_usage(claim: ResourceClaim) -> Amounts:
    """Charge each class for the largest of a request's alternatives."""
    total: Counter[str] = Counter()
    for requests in alternatives(claim.spec):
        largest: Counter[str] = Counter()
        for each in requests:
            count = _MAX_DEVICES if each.allocation_mode == "All" else each.count or 1
            largest[each.device_class_name] = max(largest[each.device_class_name], count)
        total += largest
    return {CLAIM_COUNT: _ONE} | {name + DEVICES_OF_CLASS: parse(str(count)) for name, count in total.items()}


def unspecified_resources(spec: PodSpec, hard: Mapping[str, str]) -> Iterator[str]:
    """Yield "resource for: containers" for each CPU or memory quota that some containers have no value for."""
    if _pod_level(spec):
        return
    containers = (*spec.containers, *spec.init_containers)
    for name in filter(hard.__contains__, _MANDATORY):
        field, _, resource = name.rpartition(".")
        if lacking := {
            each.name for each in containers if resource not in getattr(each.resources, field or "requests")
        }:
            yield f"{name} for: {','.join(sorted(lacking))}"


def in_scope(quota: ResourceQuota, item: Pod | PersistentVolumeClaim | ResourceClaim) -> bool:
    """Return whether the object matches all scopes of the quota."""
    plain = (ScopeRequirement(scope_name=name, operator="Exists") for name in quota.spec.scopes)
    return all(_matches(scope, item) for scope in chain(plain, quota.spec.scope_selector.match_expressions))


def _matches(scope: ScopeRequirement, item: Pod | PersistentVolumeClaim | ResourceClaim) -> bool:
    name = scope.scope_name
    if isinstance(item, ResourceClaim):
        return False
    if isinstance(item, PersistentVolumeClaim):
        return name == "VolumeAttributesClass" and _matches_class(scope, item.spec.volume_attributes_class_name)
    if name in ("Terminating", "NotTerminating"):
        return (item.spec.active_deadline_seconds is not None) == (name == "Terminating")
    if name in ("BestEffort", "NotBestEffort"):
        return _is_best_effort(item.spec) == (name == "BestEffort")
    if name == "CrossNamespacePodAffinity":
        return any(term.namespaces or term.namespace_selector is not None for term in affinity_terms(item.spec))
    return name == "PriorityClass" and _matches_class(scope, item.spec.priority_class_name)


def _matches_class(scope: ScopeRequirement, name: str | None) -> bool:
    found = bool(name) and (scope.operator in ("Exists", "DoesNotExist") or name in scope.values)
    return found == (scope.operator in ("Exists", "In"))


def _pod_level(spec: PodSpec) -> list[ResourceRequirements]:
    own = spec.resources
    return [own] if own is not None and (own.requests or own.limits) else []


def _is_best_effort(spec: PodSpec) -> bool:
    resources = _pod_level(spec) or [each.resources for each in (*spec.containers, *spec.init_containers)]
    lists = (quantities for each in resources for quantities in (each.requests, each.limits))
    return not any(parse(quantities.get(name, "0")).sign for quantities in lists for name in (CPU, MEMORY))
