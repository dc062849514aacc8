"""Turns requests for extended resources that a DeviceClass backs into a ResourceClaim.

Source: pkg/scheduler/framework/plugins/dynamicresources/extendeddynamicresources.go.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.api import quantity
from scheduler.api.devices import DeviceClaim, DeviceRequest, ExactDeviceRequest, ResourceClaim, ResourceClaimSpec
from scheduler.api.meta import ObjectMeta, OwnerReference
from scheduler.api.pod import ContainerExtendedResourceRequest
from scheduler.api.requests import incoming_requests
from scheduler.devices.classes import class_for, may_be_backed
from scheduler.plugins.dynamic_resources.claims import is_owned_by
from scheduler.plugins.dynamic_resources.kinds import CLAIMS

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from scheduler.api.pod import Container
    from scheduler.cache.objects import ObjectStore
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.shapes import PodShape

UNWRITTEN: Final = "<extended-resources>"
"""The name of the claim until it is created."""
_ANNOTATION: Final = "resource.kubernetes.io/extended-resource-claim"
_MEMO: Final = "DynamicResources"

Mappings = tuple[ContainerExtendedResourceRequest, ...]


def device_resources(shape: PodShape) -> tuple[str, ...]:
    """Return the requested resources that a DeviceClass could back, in name order."""
    known: tuple[str, ...] | None = shape.common.get(_MEMO)
    if known is None:
        requests = incoming_requests(shape.pod)
        known = shape.common[_MEMO] = tuple(sorted(name for name in requests if requests[name] and may_be_backed(name)))
    return known


def backed_resources(shape: PodShape, objects: ObjectStore) -> dict[str, str]:
    """Return the name of the class for each requested resource that has one."""
    classes = ((resource, class_for(resource, objects)) for resource in device_resources(shape))
    return {resource: each.metadata.name for resource, each in classes if each is not None}


def is_generated(claim: ResourceClaim) -> bool:
    """Return whether a scheduler created a claim for a pod's extended resources."""
    return claim.metadata.annotations.get(_ANNOTATION) == "true"


def leftover_claim(pod: PodInfo, objects: ObjectStore) -> ResourceClaim | None:
    """Return the claim that an earlier attempt created for the pod's extended resources, if it still exists."""
    for claim in objects.in_namespace(CLAIMS.key, pod.namespace):
        if is_generated(claim) and is_owned_by(claim, pod):
            found: ResourceClaim = claim
            return found
    return None


def claim_for(pod: PodInfo, classes: Mapping[str, str]) -> tuple[ResourceClaim, Mappings]:
    """Return a claim for the resources in `classes`, and the requests that each container uses."""
    spec = pod.shape.pod.spec
    containers = (*spec.init_containers, *spec.containers)
    short_lived = [index for index, each in enumerate(spec.init_containers) if each.restart_policy != "Always"]
    requests: list[DeviceRequest] = []
    mappings: list[ContainerExtendedResourceRequest] = []
    for resource in sorted(classes):
        counts, uses = _plan(containers, short_lived, resource)
        names = {index: _request_name(containers[index], index, resource) for index in counts}
        requests += [
            DeviceRequest(name=names[index], exactly=ExactDeviceRequest(device_class_name=classes[resource], count=n))
            for index, n in counts.items()
        ]
        mappings += [
            ContainerExtendedResourceRequest(
                container_name=containers[user].name, resource_name=resource, request_name=names[owner]
            )
            for user, owner in uses
        ]
    metadata = ObjectMeta(
        name=UNWRITTEN,
        namespace=pod.namespace,
        generate_name=f"{pod.name}-extended-resources-",
        annotations={_ANNOTATION: "true"},
        owner_references=(OwnerReference(api_version="v1", kind="Pod", name=pod.name, uid=pod.uid, controller=True),),
    )
    devices = DeviceClaim(requests=tuple(sorted(requests, key=lambda request: request.name)))
    return ResourceClaim(metadata=metadata, spec=ResourceClaimSpec(devices=devices)), tuple(mappings)


def _plan(
    containers: Sequence[Container], short_lived: Sequence[int], resource: str
) -> tuple[dict[int, int], list[tuple[int, int]]]:
    """Return the device count of each container with a request of its own, and (user, owner of the request) pairs.

    An init container borrows the devices of the containers that start after it. All init containers share one request
    for what is still missing.
    """
    wanted = [quantity.value(container.resources.requests.get(resource, "0")) for container in containers]
    counts = {index: count for index, count in enumerate(wanted) if count > 0 and index not in short_lived}
    missing, lenders = {}, {}
    for index in short_lived:
        missing[index], lenders[index] = wanted[index], list[int]()
        for owner, count in counts.items():
            if owner > index and missing[index] > 0:
                missing[index] -= count
                lenders[index].append(owner)
    uses = [(index, index) for index in counts]
    largest = max(missing, key=missing.__getitem__, default=-1)
    for index in short_lived:
        uses += [(index, owner) for owner in lenders[index]]
        if missing[index] > 0:
            uses.append((index, largest))
            counts[largest] = missing[largest]
    return counts, uses


def _request_name(container: Container, index: int, resource: str) -> str:
    return f"container-{index}-request-{sorted(container.resources.requests).index(resource)}"
