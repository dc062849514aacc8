"""Creates pods and claims in a World. Every new pod or claim of a simulation passes through `try_create`."""

from __future__ import annotations

from itertools import count
from typing import TYPE_CHECKING, TypeVar

from msgspec.structs import replace

from scheduler.api.claims import is_fully_bound
from scheduler.api.conditions import is_terminal
from scheduler.api.devices import ResourceClaim
from scheduler.api.names import generated_name
from scheduler.api.objects import Namespace, PersistentVolumeClaim, Pod
from scheduler.simulate.admission.apply import is_stored
from scheduler.simulate.admission.completion import new_namespace
from scheduler.simulate.admission.errors import AdmissionError, ForbiddenError, Rejection
from scheduler.simulate.admission.plugins import AdmissionPlugins
from scheduler.simulate.admission.quota import QuotaLedger
from scheduler.simulate.admission.resource_claims import (
    create_input_claim,
    validate_claim_entries,
    with_generated_claims,
)
from scheduler.simulate.admission.steps import is_enabled
from scheduler.simulate.admission.unsimulated import report_assumptions, report_unsimulated
from scheduler.simulate.devices.nodes import report_unknown_nodes
from scheduler.simulate.devices.reservations import sync_reservations
from scheduler.simulate.finding_log import never_created
from scheduler.simulate.storage.binder import ClaimBinder
from scheduler.simulate.storage.ephemeral import missing_claims

if TYPE_CHECKING:
    from scheduler.api.meta import ObjectMeta
    from scheduler.simulate.world import World

T = TypeVar("T", Pod, PersistentVolumeClaim)


def admit_input(world: World) -> None:
    """Create the input's pods and claims that are not stored yet. Call it once, before any other change.

    Raises AdmissionError.
    """
    report_unsimulated(world)
    report_unknown_nodes(world)
    sync_reservations(world)
    pods, claims = list(world.pods.values()), list(world.of(PersistentVolumeClaim).values())
    device_claims = [claim for claim in world.of(ResourceClaim).values() if not is_stored(claim)]
    items: list[Pod | PersistentVolumeClaim | ResourceClaim] = [*claims, *device_claims, *pods]
    for item in items:
        if not is_stored(item):
            world.drop(item)
    world.index(QuotaLedger)
    for claim in claims:
        _admit_input_claim(world, claim)
    for device_claim in device_claims:
        create_input_claim(world, device_claim)
    for pod in pods:
        if not is_stored(pod):
            create(world, pod)
            continue
        if not pod.spec.node_name:
            pod = with_generated_claims(world, pod)
        world.put_last(pod)  # keeps the order of the input
        if not (pod.spec.node_name or is_terminal(pod)):
            _create_claims(world, pod, strict=False)


def create(world: World, item: T, *, owner: str = "", strict: bool = True) -> T | None:
    """Like `try_create`, but record a rejection as a finding on `owner` and return None."""
    result = try_create(world, item, strict=strict)
    if isinstance(result, Rejection):
        never_created(world, item, owner, result.message)
        return None
    return result


def try_create(world: World, item: T, *, strict: bool = True) -> T | Rejection:
    """Admit and store an object, with a pod's generated claims or a claim's volume. Return it, or the rejection.

    An invalid object raises AdmissionError if `strict` is set. Otherwise it is rejected, and a pod that has a
    priority is taken for a copy of one that was admitted earlier.
    """
    try:
        if isinstance(item, Pod) and not strict:
            item = world.index(AdmissionPlugins).with_current_priority(item)
        item = _admit(world, replace(item, metadata=_identify(world, item)))
    except ForbiddenError as exc:
        return exc.rejection
    except AdmissionError as exc:
        if strict:
            raise
        return Rejection(exc.reason, "Validation")
    if isinstance(item, Pod):
        item = with_generated_claims(world, item)
    world.put_last(item)
    if isinstance(item, Pod):
        report_assumptions(world, item)
        _create_claims(world, item, strict=strict)
    else:
        world.index(ClaimBinder).bind(item)
    return item


def _identify(world: World, item: T) -> ObjectMeta:
    meta = item.metadata
    namespace, name, taken = meta.namespace or "default", meta.name, world.of(type(item))
    if not name:
        names = (generated_name(meta.generate_name, number) for number in count(len(taken)))
        name = next(each for each in names if (namespace, each) not in taken)
    return replace(meta, namespace=namespace, name=name, uid=meta.uid or world.uid())


def _admit(world: World, item: T) -> T:
    name = item.metadata.namespace
    namespace = world.of(Namespace).get(("", name))
    if namespace is None:
        world.put(new_namespace(name))
    elif namespace.metadata.deletion_timestamp and is_enabled("NamespaceLifecycle"):
        message = f"unable to create new content in namespace {name} because it is being terminated"
        raise ForbiddenError("NamespaceLifecycle", message)
    if isinstance(item, Pod) and is_enabled("Validation"):
        validate_claim_entries(item)
    plugins = world.index(AdmissionPlugins)
    item = plugins.admit_pod(item) if isinstance(item, Pod) else plugins.admit_claim(item)
    if is_enabled("ResourceQuota"):
        world.index(QuotaLedger).check(item)
    return item


def _admit_input_claim(world: World, claim: PersistentVolumeClaim) -> None:
    if not is_stored(claim):
        create(world, claim)
    elif not (is_fully_bound(claim) or claim.metadata.deletion_timestamp):
        claim = replace(claim, metadata=_identify(world, claim))
        if not claim.spec.volume_name:  # the volume controller assigns a default class retroactively
            claim = world.index(AdmissionPlugins).with_default_class(claim)
        world.put(claim)
        world.index(ClaimBinder).bind(claim)


def _create_claims(world: World, pod: Pod, *, strict: bool) -> None:
    for claim in missing_claims(world, pod):
        create(world, claim, strict=strict)
