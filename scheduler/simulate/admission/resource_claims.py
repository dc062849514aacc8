"""Admits ResourceClaims, and creates those of a pod from their templates. Source: pkg/controller/resourceclaim."""

from __future__ import annotations

from itertools import count
from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from scheduler.api.conditions import is_terminal, is_terminating
from scheduler.api.devices import ResourceClaim, ResourceClaimTemplate
from scheduler.api.meta import ObjectMeta, OwnerReference
from scheduler.api.names import generated_name
from scheduler.api.objects import Namespace, Pod, PodCondition
from scheduler.api.pod import PodResourceClaimStatus
from scheduler.simulate.admission.errors import AdmissionError, ForbiddenError
from scheduler.simulate.admission.quota import QuotaLedger
from scheduler.simulate.admission.steps import is_enabled
from scheduler.simulate.devices.claims import (
    CREATION_FAILED,
    POD_CLAIM_NAME,
    alternatives,
    claim_names,
    creation_failure,
    owning_pod,
)
from scheduler.simulate.finding_log import not_simulated
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from scheduler.api.pod import PodResourceClaim
    from scheduler.simulate.world import Key, World

_ADMIN_ACCESS: Final = "resource.kubernetes.io/admin-access"


class _Waiting:
    """A World index of the pods whose claims could not be created."""

    def __init__(self, world: World) -> None:
        self.keys: dict[Key, None] = {}
        for pod in world.pods.values():
            self.changed(None, pod)

    def changed(self, old: Any, new: Any) -> None:
        if isinstance(new, Pod) and new.spec.resource_claims and creation_failure(new):
            self.keys[key_of(new)] = None
        elif self.keys and isinstance(old, Pod):
            self.keys.pop(key_of(old), None)


def validate_claim_entries(pod: Pod) -> None:
    """Raise AdmissionError for an invalid `spec.resourceClaims`, or a container's claim that is not in it."""
    names: set[str] = set()
    for index, entry in enumerate(pod.spec.resource_claims):
        field = f"spec.resourceClaims[{index}]"
        if not entry.name or entry.name in names:
            raise AdmissionError(pod, f"{field}.name", "each entry needs a unique name")
        if bool(entry.resource_claim_name) == bool(entry.resource_claim_template_name):
            raise AdmissionError(pod, field, "set exactly one of resourceClaimName and resourceClaimTemplateName")
        names.add(entry.name)
    for group, containers in (("containers", pod.spec.containers), ("initContainers", pod.spec.init_containers)):
        for index, container in enumerate(containers):
            for use in container.resources.claims:
                if use.name not in names:
                    detail = f"{use.name!r} is not the name of an entry in spec.resourceClaims"
                    raise AdmissionError(pod, f"spec.{group}[{index}].resources.claims", detail)


def create_input_claim(world: World, claim: ResourceClaim) -> None:
    """Store a claim from a manifest, or record its rejection as a finding."""
    try:
        _create(world, claim)
    except ForbiddenError as exc:
        subject = f"ResourceClaim {'/'.join(key_of(claim))}"
        world.findings.append(Finding(FindingKind.NOT_CREATED, subject, f"would not be created: {exc}"))


def with_generated_claims(world: World, pod: Pod) -> Pod:
    """Create the pod's missing claims, and return it with their names or a `CREATION_FAILED` condition."""
    if not pod.spec.resource_claims or is_terminal(pod) or is_terminating(pod):
        return pod
    if not pod.metadata.uid:
        pod = replace(pod, metadata=replace(pod.metadata, uid=world.uid()))
    statuses = {each.name: each for each in pod.status.resource_claim_statuses}
    conditions = tuple(each for each in pod.status.conditions if each.type != CREATION_FAILED)
    for entry, name in claim_names(pod):
        if (template := entry.resource_claim_template_name) and not _exists(world, pod, name):
            try:
                name = _generate(world, pod, entry)
            except ForbiddenError as exc:
                conditions += (PodCondition(type=CREATION_FAILED, status="True", reason=template, message=str(exc)),)
                break
            statuses[entry.name] = PodResourceClaimStatus(name=entry.name, resource_claim_name=name)
    status = replace(pod.status, resource_claim_statuses=tuple(statuses.values()), conditions=conditions)
    return replace(pod, status=status)


def retry_claims(world: World) -> bool:
    """Retry the claims that could not be created, as quota may be free now. Return whether a pod got all its claims."""
    unblocked = False
    for key in list(world.index(_Waiting).keys):
        if (pod := with_generated_claims(world, world.pods[key])) != world.pods[key]:
            world.put(pod)
            unblocked |= creation_failure(pod) is None
    return unblocked


def _exists(world: World, pod: Pod, name: str) -> bool:
    """Return whether the pod has a generated claim of this name. A running pod's may be hand-written and unowned."""
    claim = world.of(ResourceClaim).get((key_of(pod)[0], name))
    if claim is None:
        return False
    owner = owning_pod(claim)
    return bool(pod.spec.node_name) if owner is None else owner.uid == pod.metadata.uid or owner.uid == ""


def _generate(world: World, pod: Pod, entry: PodResourceClaim) -> str:
    """Create a claim from its template and return its name. Raises ForbiddenError."""
    (namespace, pod_name), taken = key_of(pod), world.of(ResourceClaim)
    template = world.of(ResourceClaimTemplate).get((namespace, entry.resource_claim_template_name or ""))
    if template is None:
        raise ForbiddenError("ResourceClaimTemplate", f"the input has no such template in namespace {namespace}")
    names = (generated_name(f"{pod_name}-{entry.name}-", number) for number in count(len(taken)))
    owner = OwnerReference(api_version="v1", kind="Pod", name=pod_name, uid=pod.metadata.uid, controller=True)
    metadata = ObjectMeta(
        name=next(name for name in names if (namespace, name) not in taken),
        namespace=namespace,
        labels=template.spec.metadata.labels,
        annotations=template.spec.metadata.annotations | {POD_CLAIM_NAME: entry.name},
        owner_references=(owner,),
    )
    _create(world, ResourceClaim(metadata=metadata, spec=template.spec.spec))
    return metadata.name


def _create(world: World, claim: ResourceClaim) -> None:
    name = key_of(claim)[0]
    if is_enabled("ResourceQuota"):
        world.index(QuotaLedger).check(claim)
    if any(request.admin_access for requests in alternatives(claim.spec) for request in requests):
        namespace = world.of(Namespace).get(("", name))
        if namespace is None or namespace.metadata.labels.get(_ADMIN_ACCESS) != "true":
            message = f"an API server rejects its claims with adminAccess, unless it has the label {_ADMIN_ACCESS}=true"
            not_simulated(world, f"Namespace {name}", message)
    world.put(replace(claim, metadata=replace(claim.metadata, namespace=name, uid=claim.metadata.uid or world.uid())))
