"""Creates the pods with which `--fill` measures capacity."""

from __future__ import annotations

from itertools import count
from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.meta import LabelSelector, Model, ObjectMeta
from scheduler.api.objects import (
    Pod,
    PodStatus,
    ReplicaSet,
    ReplicationController,
    ReplicationControllerSpec,
    ResourceClaimTemplate,
    SelectingSpec,
    StatefulSet,
)
from scheduler.simulate.admission.create import try_create
from scheduler.simulate.admission.errors import Rejection
from scheduler.simulate.controllers.reconcile import controller_for
from scheduler.simulate.devices.claims import creation_failure
from scheduler.simulate.workloads import DAEMON_SET, REPLICA_SET, STATEFUL_SET, Workload
from scheduler.simulate.world import World, key_of

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator


def create_copies(world: World, pod: Pod, workload: Workload | None) -> Iterator[Pod | Rejection]:
    """Create and yield an endless series of replicas of `workload`, or else copies of `pod`. They do not preempt.

    A copy counts as rejected if one of its claims is. Raises AdmissionError, and ValueError for a missing template.
    """
    created = _replicas(world, workload) if workload and workload.kind != DAEMON_SET else _pod_copies(world, pod)
    return as_copies(world, created)


def as_copies(world: World, created: Iterable[Pod | Rejection]) -> Iterator[Pod | Rejection]:
    """Yield each pod as it is `created`, without a node and unable to preempt, or else its or its claim's rejection."""
    known = len(world.findings)
    for result in created:
        failures = [each for each in world.findings[known:] if each.is_failure]
        world.findings[known:] = [each for each in world.findings[known:] if not each.is_failure]
        known = len(world.findings)
        if isinstance(result, Rejection):
            yield result
        elif (failure := creation_failure(result)) is not None:
            if (result.metadata.namespace, failure.reason) not in world.of(ResourceClaimTemplate):
                raise ValueError(f"ResourceClaimTemplate {failure.reason}: {failure.message}; pass it with -f")
            yield Rejection(failure.message, "ResourceQuota")
        elif failures:
            yield Rejection(str(failures[0]), "EphemeralVolume")
        else:
            yield replace(result, spec=replace(result.spec, node_name="", preemption_policy="Never"))


def has_same_labels(workload: Workload | None) -> bool:
    """Return whether all copies have the same labels, which is not so if each has an ordinal or an index."""
    return workload is None or not (workload.kind == STATEFUL_SET or workload.indexed)


def _pod_copies(world: World, pod: Pod) -> Iterator[Pod | Rejection]:
    namespace, name = key_of(pod)
    metadata = replace(pod.metadata, uid="", creation_timestamp=None, deletion_timestamp=None)
    while True:
        metadata = replace(metadata, name=world.free_name(Pod, namespace, f"{name}-copy"))
        yield try_create(world, replace(pod, metadata=metadata, status=PodStatus()))


def _replicas(world: World, workload: Workload) -> Iterator[Pod | Rejection]:
    # Always use the given template, whatever the state of a running workload with the same name.
    workload = replace(
        workload,
        stored=False,
        changed=True,
        paused=False,
        ordered=False,
        revision_labels={},
        strategy=type(workload.strategy)(),
    )
    owner = _spreading_owner(workload)
    if owner is not None and key_of(owner) not in world.of(type(owner)):
        world.put(owner)
    controller = controller_for(world, workload)
    taken = {controller.slot_of(each) for each in controller.pods()}
    for slot in count(workload.first_ordinal):
        if slot not in taken and (workload.namespace, f"{workload.name}-{slot}") not in world.pods:
            yield controller.create(slot)


def _spreading_owner(workload: Workload) -> Model | None:
    """Return the object whose selector default spreading reads. A Deployment's controller creates its own."""
    metadata = ObjectMeta(name=workload.name, namespace=workload.namespace, uid=workload.uid)
    selector = workload.selector or LabelSelector(match_labels=workload.template.metadata.labels)
    if workload.kind == STATEFUL_SET:
        return StatefulSet(metadata=metadata, spec=SelectingSpec(selector=selector))
    if workload.kind == REPLICA_SET:
        return ReplicaSet(metadata=metadata, spec=SelectingSpec(selector=selector))
    if workload.kind == "ReplicationController":
        return ReplicationController(metadata=metadata, spec=ReplicationControllerSpec(selector=selector.match_labels))
    return None
