"""Relates pods to their ResourceClaims, and releases the claims of a pod that is gone."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from scheduler.api.devices import ResourceClaim, ResourceClaimStatus, ResourceClaimTemplate
from scheduler.api.owners import controller_of
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from scheduler.api.devices import ExactDeviceRequest, ResourceClaimConsumerReference, ResourceClaimSpec
    from scheduler.api.meta import OwnerReference
    from scheduler.api.objects import Pod
    from scheduler.api.pod import PodCondition, PodResourceClaim
    from scheduler.simulate.world import World

    PodReference = OwnerReference | ResourceClaimConsumerReference

POD_CLAIM_NAME: Final = "resource.kubernetes.io/pod-claim-name"
EXTENDED_CLAIM: Final = "resource.kubernetes.io/extended-resource-claim"
CREATION_FAILED: Final = "FailedResourceClaimCreation"
"""The pod condition type that represents the controller's event. Its reason is the template's name."""


def claim_names(pod: Pod) -> Iterator[tuple[PodResourceClaim, str]]:
    """Yield each entry of `spec.resourceClaims` that needs a claim, with its name or "" if it is not created yet."""
    generated = {status.name: status.resource_claim_name for status in pod.status.resource_claim_statuses}
    for entry in pod.spec.resource_claims:
        if (name := entry.resource_claim_name or generated.get(entry.name, "")) is not None:
            yield entry, name


def uses_claims(pod: Pod) -> bool:
    """Return whether the pod lists claims, or got one for its extended resources."""
    return bool(pod.spec.resource_claims or pod.status.extended_resource_claim_status)


def used_claims(pod: Pod) -> list[str]:
    """Return the names of the pod's claims, including the one for extended resources. "" is one not created yet."""
    extended = pod.status.extended_resource_claim_status
    return [name for _, name in claim_names(pod)] + ([extended.resource_claim_name] if extended else [])


def creation_failure(pod: Pod) -> PodCondition | None:
    """Return the condition that says why one of the pod's claims could not be created."""
    return next((each for each in pod.status.conditions if each.type == CREATION_FAILED), None)


def alternatives(spec: ResourceClaimSpec) -> Iterator[tuple[ExactDeviceRequest, ...]]:
    """Yield, for each request, the ways in which it can be satisfied."""
    for request in spec.devices.requests:
        yield (request.exactly,) if request.exactly is not None else request.first_available


def changes_requests(old: Any, new: Any) -> bool:
    """Return whether a manifest requests different devices than the stored claim or template that it is applied to."""
    if not isinstance(new, ResourceClaim | ResourceClaimTemplate) or new.metadata.creation_timestamp:
        return False
    return bool(old.metadata.creation_timestamp) and _requested(old) != _requested(new)


def _requested(item: ResourceClaim | ResourceClaimTemplate) -> list[list[object]]:
    """Return the parts of the requests that defaults, notation and snapshots do not affect."""
    spec = item.spec if isinstance(item, ResourceClaim) else item.spec.spec
    return [
        [(each.device_class_name, each.selectors, each.allocation_mode == "All", each.count or 1) for each in ways]
        for ways in alternatives(spec)
    ]


def owning_pod(claim: ResourceClaim) -> OwnerReference | None:
    """Return the pod for which the claim was generated."""
    owner = controller_of(claim.metadata)
    return owner if owner is not None and owner.kind == "Pod" else None


def is_pod(consumer: ResourceClaimConsumerReference) -> bool:
    """Return whether a claim's consumer is a pod."""
    return not consumer.api_group and consumer.resource == "pods"


def refers_to(reference: PodReference, pod: Pod) -> bool:
    """Return whether the reference means this pod. A hand-written one may lack the UID."""
    return reference.name == pod.metadata.name and reference.uid in ("", pod.metadata.uid)


def released(claim: ResourceClaim, is_gone: Callable[[PodReference], bool]) -> ResourceClaim | None:
    """Return the claim without the pods that are gone: `claim` itself if nothing changes, or None if it is deleted.

    Removing the last consumer clears the allocation. Unlike the controller, this does not require the scheduler's
    finalizer, which hand-written claims lack.
    """
    status = claim.status
    remaining = tuple(each for each in status.reserved_for if not (is_pod(each) and is_gone(each)))
    owner = owning_pod(claim)
    if not remaining and owner is not None and is_gone(owner):
        return None
    if len(remaining) == len(status.reserved_for):
        return claim
    if remaining:
        return replace(claim, status=replace(status, reserved_for=remaining))
    return None if claim.metadata.deletion_timestamp else replace(claim, status=ResourceClaimStatus())


def release(world: World, claim: ResourceClaim, is_gone: Callable[[PodReference], bool]) -> None:
    """Apply `released` to a claim of the world."""
    if (after := released(claim, is_gone)) is None:
        world.drop(claim)
    elif after is not claim:
        world.put(after)


def release_claims(world: World, pod: Pod) -> None:
    """Remove a deleted pod's reservations, and delete the claims that were generated for it."""
    for name in used_claims(pod):
        if (claim := world.of(ResourceClaim).get((key_of(pod)[0], name))) is not None:
            release(world, claim, lambda reference: refers_to(reference, pod))
