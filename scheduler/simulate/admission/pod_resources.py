"""Computes a pod's total requests and limits, and the defaults of `spec.resources`.

Source: DefaultPodLevelResources in pkg/api/pod/util.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.quantity import parse
from scheduler.api.requests import Amounts, container_totals
from scheduler.api.resource_names import CPU, MEMORY, is_huge_pages, is_pod_level

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.api.pod import PodSpec


def parsed(quantities: Mapping[str, str]) -> Amounts:
    """Return a resource list with parsed quantities."""
    return {name: parse(text) for name, text in quantities.items()}


def pod_totals(spec: PodSpec) -> tuple[Amounts, Amounts]:
    """Return requests and limits without overhead. Pod-level CPU and memory replace the containers' totals."""
    requests, limits = container_totals(spec)
    if spec.resources is not None:
        for total, own in ((requests, spec.resources.requests), (limits, spec.resources.limits)):
            total.update({name: parse(own[name]) for name in (CPU, MEMORY) if name in own})
    return requests, limits


def default_pod_resources(spec: PodSpec) -> PodSpec:
    """Complete partly specified pod-level resources from those of the containers."""
    own = spec.resources
    if own is None or not any(map(is_pod_level, own.requests | own.limits)):
        return spec
    requested, limited = container_totals(spec)
    pages = {name: str(amount) for name, amount in limited.items() if is_huge_pages(name) and name not in own.requests}
    limits = pages | own.limits
    requests = {name: limit for name, limit in limits.items() if is_pod_level(name)}
    requests |= {name: str(requested[name]) for name in (CPU, MEMORY) if name in requested} | own.requests
    containers = (*spec.containers, *spec.init_containers)
    for name in filter(is_pod_level, requests):
        if name in limited and all(name in container.resources.limits for container in containers):
            limits.setdefault(name, str(max(limited[name], parse(requests[name]))))
    return replace(spec, resources=replace(own, requests=requests, limits=limits))
