"""Finds pods that wait for a claim forever or run without their devices being counted, and unsupported fields."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from scheduler.api.conditions import is_terminal, is_terminating
from scheduler.client.kinds import DEVICE_CLASSES, NODES, PODS, RESOURCE_CLAIMS, RESOURCE_SLICES
from scheduler.devices.cel_library import cel_problem, selector_problem
from scheduler.devices.unsupported import fields_of
from scheduler.framework.vector.device_classes import IMPLICIT_PREFIX
from scheduler.simulate.devices.claims import claim_names, creation_failure, used_claims
from scheduler.simulate.findings import Finding, FindingKind, abbreviated
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Container, Iterable

    from scheduler.api.devices import DeviceClass, ResourceClaim, ResourceSlice
    from scheduler.api.objects import Pod
    from scheduler.client.memory import MemoryCluster
    from scheduler.devices.rules import Rules
    from scheduler.devices.unsupported import DeviceField


def backed_resources(classes: Iterable[DeviceClass]) -> set[str]:
    """Return the names of the extended resources that the DeviceClasses back."""
    names = ((IMPLICIT_PREFIX + each.metadata.name, each.spec.extended_resource_name) for each in classes)
    return {name for pair in names for name in pair if name}


def requested_among(pod: Pod, resources: set[str]) -> set[str]:
    """Return the subset of `resources` that the pod's containers request."""
    containers = (*pod.spec.init_containers, *pod.spec.containers)
    return {name for each in containers for name in resources & each.resources.requests.keys()}


def missing_claim(cluster: MemoryCluster, pod: Pod) -> tuple[str, str] | None:
    """Return the claim or template that keeps a pending pod from being scheduled, and what is wrong with it."""
    namespace = key_of(pod)[0]
    if (failure := creation_failure(pod)) is not None:
        return f"ResourceClaimTemplate {namespace}/{failure.reason}", failure.message
    for entry, name in claim_names(pod):
        claim = cluster.get(RESOURCE_CLAIMS, namespace, name)
        if claim is None or claim.metadata.deletion_timestamp:
            problem = "it is not in the input, or was not created" if claim is None else "it is being deleted"
            return f"ResourceClaim {namespace}/{name or entry.name}", problem
    return None


def claim_findings(cluster: MemoryCluster, ignored_schedulers: Container[str] = ()) -> list[Finding]:
    """Return the findings on a cluster's final state. A pod without its claim is only gated, which fails no check."""
    backed = backed_resources(cluster.list(DEVICE_CLASSES))
    waiting: dict[tuple[str, str], list[str]] = {}
    uncounted = []
    for pod in cluster.list(PODS):
        spec = pod.spec
        if not (spec.resource_claims or backed) or is_terminal(pod) or is_terminating(pod):
            continue
        if spec.node_name:
            if _lacks_allocation(cluster, pod, backed):
                uncounted.append("/".join(key_of(pod)))
        elif not (spec.scheduling_gates or spec.scheduler_name in ignored_schedulers) and (
            problem := missing_claim(cluster, pod)
        ):
            waiting.setdefault(problem, []).append(pod.metadata.name)
    findings = [
        Finding(FindingKind.NOT_CREATED, subject, f"{abbreviated(pods)} cannot be scheduled: {problem}", len(pods))
        for (subject, problem), pods in waiting.items()
    ]
    if uncounted:
        message = (
            "on a node without an allocated ResourceClaim, so its devices count as free; "
            "add the claims with their status, or use --reschedule"
        )
        findings.append(Finding(FindingKind.NOT_SIMULATED, f"Pod {abbreviated(uncounted)}", message, len(uncounted)))
    return [*findings, *_selector_findings(cluster, ignored_schedulers)]


def field_findings(cluster: MemoryCluster, rules: Rules) -> list[Finding]:
    """Return a finding for each unsupported field of slices, classes and claims, with the objects that use it."""
    users: dict[tuple[str, DeviceField], list[str]] = {}
    items: list[ResourceSlice | DeviceClass | ResourceClaim]
    items = [*cluster.list(RESOURCE_SLICES), *cluster.list(DEVICE_CLASSES), *cluster.list(RESOURCE_CLAIMS)]
    for item in items:
        for field in fields_of(item, rules):
            name = "/".join(filter(None, (item.metadata.namespace, item.metadata.name)))
            users.setdefault((type(item).__name__, field), []).append(name)
    return [
        Finding(FindingKind.NOT_SIMULATED, f"{kind} {abbreviated(names)}", f"uses {field.clause}, so {field.effect}")
        for (kind, field), names in users.items()
    ]


def _selector_findings(cluster: MemoryCluster, ignored_schedulers: Container[str]) -> list[Finding]:
    """Return a finding for the pods whose result may be wrong because the CEL library is missing."""
    classes = cluster.list(DEVICE_CLASSES)
    backed = backed_resources(each for each in classes if each.spec.selectors)
    affected = []
    for pod in cluster.list(PODS) if classes else ():
        if pod.spec.scheduler_name in ignored_schedulers or is_terminal(pod):
            continue
        claims = (cluster.get(RESOURCE_CLAIMS, pod.metadata.namespace, name) for name in used_claims(pod))
        unallocated = (claim for claim in claims if claim is not None and claim.status.allocation is None)
        if selector_problem(unallocated, partial(cluster.get, DEVICE_CLASSES, "")) or (
            pod.status.extended_resource_claim_status is None and requested_among(pod, backed) and cel_problem()
        ):
            affected.append("/".join(key_of(pod)))
    if not affected:
        return []
    return [Finding(FindingKind.NOT_SIMULATED, f"Pod {abbreviated(affected)}", cel_problem(), len(affected))]


def _lacks_allocation(cluster: MemoryCluster, pod: Pod, backed: set[str]) -> bool:
    claims = (cluster.get(RESOURCE_CLAIMS, pod.metadata.namespace, name) for name in used_claims(pod))
    if any(claim is None or claim.status.allocation is None for claim in claims):
        return True
    node = cluster.get(NODES, "", pod.spec.node_name)
    if node is None or pod.status.extended_resource_claim_status is not None:
        return False
    # A device plugin provides the resources that the node lists.
    return any(node.status.allocatable.get(name, "0") == "0" for name in requested_among(pod, backed))
