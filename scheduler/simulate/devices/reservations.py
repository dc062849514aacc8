"""Brings the reservations and owners of the input's ResourceClaims in line with its pods."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.conditions import is_terminal
from scheduler.api.devices import ResourceClaim, ResourceClaimConsumerReference
from scheduler.api.pod import PodResourceClaimStatus
from scheduler.simulate.devices.claims import (
    POD_CLAIM_NAME,
    claim_names,
    is_pod,
    owning_pod,
    refers_to,
    release,
    used_claims,
    uses_claims,
)
from scheduler.simulate.findings import Finding, FindingKind, abbreviated
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from scheduler.api.objects import Pod
    from scheduler.simulate.devices.claims import PodReference
    from scheduler.simulate.world import World


def sync_reservations(world: World) -> None:
    """Reserve allocated claims for their running pods, and release those of finished and replaced pods.

    A pod that is not in the input keeps its devices, because a dump may omit pods that still run.
    """
    for pod in [pod for pod in world.pods.values() if uses_claims(pod) and not is_terminal(pod)]:
        if pod.spec.node_name or pod.status.phase:
            pod = _with_uid(world, pod)
        if pod.spec.node_name:
            _reserve(world, pod)
    for (namespace, _), claim in list(world.of(ResourceClaim).items()):
        release(world, claim, partial(_is_gone, world, namespace))
    unknown = []
    for (namespace, name), claim in world.of(ResourceClaim).items():
        _adopt(world, claim)
        if any(is_pod(each) and (namespace, each.name) not in world.pods for each in claim.status.reserved_for):
            unknown.append(f"{namespace}/{name}")
    if unknown:
        message = "reserved for pods that are not in the input; the devices stay allocated"
        world.findings.append(Finding(FindingKind.NOTE, f"ResourceClaim {abbreviated(unknown)}", message))


def _is_gone(world: World, namespace: str, reference: PodReference) -> bool:
    pod = world.pods.get((namespace, reference.name))
    return pod is not None and (is_terminal(pod) or not refers_to(reference, pod))


def _claims(world: World, pod: Pod) -> list[ResourceClaim]:
    found = (world.of(ResourceClaim).get((key_of(pod)[0], name)) for name in dict.fromkeys(used_claims(pod)))
    return [claim for claim in found if claim is not None]


def _with_uid(world: World, pod: Pod) -> Pod:
    """Give a hand-written pod a UID, reusing the one that its claims reference, if any."""
    if pod.metadata.uid:
        return pod
    references = (each for claim in _claims(world, pod) for each in (*claim.status.reserved_for, owning_pod(claim)))
    uid = next((each.uid for each in references if each and each.uid and each.name == pod.metadata.name), "")
    pod = replace(pod, metadata=replace(pod.metadata, uid=uid or world.uid()))
    world.put(pod)
    return pod


def _reserve(world: World, pod: Pod) -> None:
    consumer = ResourceClaimConsumerReference(resource="pods", name=pod.metadata.name, uid=pod.metadata.uid)
    for claim in _claims(world, pod):
        status = claim.status
        if status.allocation is not None and not any(refers_to(each, pod) for each in status.reserved_for):
            world.put(replace(claim, status=replace(status, reserved_for=(*status.reserved_for, consumer))))


def _adopt(world: World, claim: ResourceClaim) -> None:
    """Record a generated claim in its pod's status, if the controller had not done so yet."""
    owner, entry = owning_pod(claim), claim.metadata.annotations.get(POD_CLAIM_NAME)
    pod = world.pods.get((key_of(claim)[0], owner.name)) if owner is not None else None
    if pod is not None and any(each.name == entry and not name for each, name in claim_names(pod)):
        found = PodResourceClaimStatus(name=entry or "", resource_claim_name=claim.metadata.name)
        statuses = (*pod.status.resource_claim_statuses, found)
        world.put(replace(pod, status=replace(pod.status, resource_claim_statuses=statuses)))
