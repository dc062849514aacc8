"""Narrows an event about a claim to the pods that use it (PreQueueingHintFn in backend/queue/scheduling_queue.go).

A pod with a claim of its own shares no hint result with other pods. Without narrowing, every claim event in the cluster
would run a hint for each such pod that waits.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from scheduler.api.claims import claim_name
from scheduler.framework import names
from scheduler.framework.events import EventResource

if TYPE_CHECKING:
    from scheduler.cache.pods import PodInfo

Claim = tuple[EventResource, str, str]
"""The kind, namespace and name of a ResourceClaim or PersistentVolumeClaim."""

FOR_USERS_ONLY: Final = {
    EventResource.RESOURCE_CLAIM: frozenset({names.DYNAMIC_RESOURCES}),
    EventResource.PERSISTENT_VOLUME_CLAIM: frozenset(
        {names.VOLUME_BINDING, names.VOLUME_RESTRICTIONS, names.VOLUME_ZONE, names.NODE_VOLUME_LIMITS}
    ),
}
"""The in-tree plugins whose hints skip every pod that does not use the claim that `changed_claim` returns."""


def used_claims(pod: PodInfo) -> frozenset[Claim]:
    """Return the claims that a pod names, whether or not they exist."""
    spec = pod.shape.body.pod.spec
    named = [(EventResource.PERSISTENT_VOLUME_CLAIM, claim_name(volume, pod.name)) for volume in spec.volumes]
    if spec.resource_claims:
        named += [(EventResource.RESOURCE_CLAIM, name) for name in pod.claim_names.values()]
    return frozenset((kind, pod.namespace, name) for kind, name in named if name is not None)


def changed_claim(resource: EventResource, old: Any, new: Any) -> Claim | None:
    """Return the claim that an event is about. Return None for other events, and if it frees devices for any pod."""
    claim = old if new is None else new
    if resource not in FOR_USERS_ONLY or claim is None:
        return None
    if resource is EventResource.RESOURCE_CLAIM and _is_allocated(old) and not _is_allocated(new):
        return None
    return resource, claim.metadata.namespace, claim.metadata.name


def _is_allocated(claim: Any) -> bool:
    return claim is not None and claim.status.allocation is not None
