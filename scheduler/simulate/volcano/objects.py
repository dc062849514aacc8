"""Completes a simulation's queues, groups and bare pods as Volcano's webhooks and controllers would."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Any

import msgspec
from msgspec.structs import replace

from scheduler.api.conditions import is_terminal
from scheduler.api.objects import Namespace, ReplicaSet, StatefulSet
from scheduler.api.owners import controller_of
from scheduler.api.requests import incoming_requests
from scheduler.api.volcano import DEFAULT_QUEUE, GROUP_NAME, OPEN, QUEUE_NAME
from scheduler.simulate.admission import AdmissionError
from scheduler.simulate.finding_log import not_simulated
from scheduler.simulate.findings import Finding, FindingKind, counted
from scheduler.simulate.world import key_of
from scheduler.volcano.kinds import POD_GROUPS, QUEUES
from scheduler.volcano.status.manifests import DEFAULT_QUEUES, group_for, group_name

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.api.kinds import Kind
    from scheduler.api.meta import Model
    from scheduler.api.objects import Pod
    from scheduler.config.volcano.types import VolcanoConf
    from scheduler.simulate.world import Key, World


def objects_of(world: World, kind: Kind[Any]) -> dict[Key, Any]:
    """Return the stored objects of a declared kind."""
    return world.of(kind.resource.type)


def to_stored(kind: Kind[Any], item: Model) -> Any:
    """Convert a struct of a declared kind to its stored form."""
    return kind.stored(msgspec.json.decode(msgspec.json.encode(item)))


def with_identity(item: Any, created: str) -> Any:
    """Fill in the namespace, UID and creation time. Volcano orders by them, so they must not vary within a run."""
    meta, (namespace, name) = item.metadata, key_of(item)
    uid = meta.uid or f"{namespace}.{name}"
    created = meta.creation_timestamp or created
    return replace(item, metadata=replace(meta, namespace=namespace, uid=uid, creation_timestamp=created))


def open_queues(world: World) -> None:
    """Add the root and default queues if they are missing, and open the queues that have no state."""
    queues = objects_of(world, QUEUES)
    for stored in map(QUEUES.stored, DEFAULT_QUEUES):
        queues.setdefault(key_of(stored), stored)
    for queue in map(QUEUES.read, list(queues.values())):
        if not queue.status.state:
            spec = replace(queue.spec, weight=queue.spec.weight or 1)
            world.put(to_stored(QUEUES, replace(queue, spec=spec, status=replace(queue.status, state=OPEN))))


def group_bare_pods(world: World, scheduler_name: str) -> None:
    """Put the scheduler's pods that name no group into one per owner. Raises AdmissionError."""
    owners = {(each.kind, each.namespace, each.name): each.annotations for each in world.workloads}
    for item in world.objects():
        if isinstance(item, ReplicaSet | StatefulSet):
            owners[type(item).__name__, *key_of(item)] = item.metadata.annotations
    groups = objects_of(world, POD_GROUPS)
    for (namespace, _), pod in list(world.pods.items()):
        meta = pod.metadata
        if pod.spec.scheduler_name != scheduler_name or meta.annotations.get(GROUP_NAME) or is_terminal(pod):
            continue
        name = group_name(pod).replace("/", ".").lower()  # a workload from a file has the UID Kind/namespace/name
        if (namespace, name) not in groups:
            owner = controller_of(meta)
            try:
                manifest = group_for(pod, owners.get((owner.kind, namespace, owner.name), {}) if owner else {})
            except ValueError as exc:
                raise AdmissionError(pod, "cannot create its PodGroup", str(exc)) from exc
            world.put(POD_GROUPS.stored(manifest | {"metadata": manifest["metadata"] | {"name": name}}))
        world.put(replace(pod, metadata=replace(meta, annotations=meta.annotations | {GROUP_NAME: name})))


def note_namespace_queues(world: World) -> None:
    """Report the namespaces whose queue annotation is ignored for a new group."""
    for group in map(POD_GROUPS.read, objects_of(world, POD_GROUPS).values()):
        if not group.metadata.uid and group.spec.queue == DEFAULT_QUEUE:
            note_namespace_queue(world, group.metadata.namespace)


def note_namespace_queue(world: World, name: str) -> None:
    """Report a namespace's queue annotation, if it has one. Neither the operator nor Volcano's controller reads it."""
    namespace = world.of(Namespace).get(("", name))
    if namespace is not None and namespace.metadata.annotations.get(QUEUE_NAME, DEFAULT_QUEUE) != DEFAULT_QUEUE:
        message = (
            f"its new PodGroups stay in the queue {DEFAULT_QUEUE}: the annotation {QUEUE_NAME} of a namespace "
            "takes effect only with Volcano's webhook /podgroups/mutate, which is off by default"
        )
        not_simulated(world, f"Namespace {name}", message)


def vendor_findings(conf: VolcanoConf, pods: Iterable[Pod]) -> list[Finding]:
    """Return what the events of the pending `pods` would say about the vendor plugins that Berth skips."""
    notices = Counter(conf.vendor_notice(incoming_requests(pod)) for pod in pods) if conf.vendor_plugins else {}
    return [Finding(FindingKind.NOTE, counted(count, "pod"), text, count) for text, count in notices.items() if text]


def apply_namespace_queues(world: World) -> None:
    """Move new groups from the default queue to the queue that their namespace names, as /podgroups/mutate does."""
    for group in map(POD_GROUPS.read, list(objects_of(world, POD_GROUPS).values())):
        namespace = world.of(Namespace).get(("", group.metadata.namespace))
        queue = namespace.metadata.annotations.get(QUEUE_NAME) if namespace is not None else None
        if queue and not group.metadata.uid and group.spec.queue == DEFAULT_QUEUE:
            world.put(to_stored(POD_GROUPS, replace(group, spec=replace(group.spec, queue=queue))))
