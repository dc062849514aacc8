"""Finds a pod's ResourceClaims (k8s.io/dynamic-resource-allocation/resourceclaim)."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.owners import controller_of
from scheduler.plugins.dynamic_resources.kinds import CLAIMS

if TYPE_CHECKING:
    from scheduler.api.devices import ResourceClaim
    from scheduler.api.pod import PodResourceClaim
    from scheduler.cache.objects import ObjectStore
    from scheduler.cache.pods import PodInfo


class ClaimError(Exception):
    """A pod cannot use its claims now. The text is kube-scheduler's."""


def claims_of(pod: PodInfo, objects: ObjectStore) -> list[ResourceClaim]:
    """Return the claims in `spec.resourceClaims`, each once. Raises ClaimError."""
    claims: dict[str, ResourceClaim] = {}
    for entry in pod.shape.pod.spec.resource_claims:
        name = _claim_name(pod, entry)
        if name is None:
            continue
        claim = objects.get(CLAIMS.key, pod.namespace, name)
        if claim is None:
            raise ClaimError(f'could not find ResourceClaim "{pod.namespace}/{name}"')
        if claim.metadata.deletion_timestamp is not None:
            raise ClaimError(f'resourceclaim "{name}" is being deleted')
        if entry.resource_claim_name is None and not is_owned_by(claim, pod):
            raise ClaimError(
                f"ResourceClaim {pod.namespace}/{name} was not created for Pod {pod.key} (Pod is not owner)"
            )
        claims[name] = claim
    return list(claims.values())


def is_owned_by(claim: ResourceClaim, pod: PodInfo) -> bool:
    """Return whether the pod is the claim's controller."""
    owner = controller_of(claim.metadata)
    return owner is not None and owner.uid == pod.uid


def consumers(claim: ResourceClaim) -> set[str]:
    """Return the UIDs for which a claim is reserved."""
    return {consumer.uid for consumer in claim.status.reserved_for}


def _claim_name(pod: PodInfo, entry: PodResourceClaim) -> str | None:
    """Return the name of an entry's claim, or None if the claim controller found that it needs none."""
    if entry.resource_claim_name is not None:
        return entry.resource_claim_name
    if entry.resource_claim_template_name is None:
        raise ClaimError(f'pod "{pod.key}", spec.resourceClaim "{entry.name}": none of the supported fields are set')
    for status in pod.claim_statuses:
        if status.name == entry.name:
            return status.resource_claim_name
    raise ClaimError(f'pod "{pod.key}": ResourceClaim not created yet')
