"""Translates a suggestion into the edits that a user would make to a simulation's input and flags."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any

from msgspec.structs import asdict, replace

from scheduler.api.devices import ResourceClaim, ResourceClaimTemplate
from scheduler.client.kinds import RESOURCE_CLAIMS
from scheduler.explain.whynot.suggestions.rollouts import MAX_UNAVAILABLE, RECREATE
from scheduler.explain.whynot.verifier import whole
from scheduler.simulate.advice.reruns import Edits
from scheduler.simulate.controllers.apply import apply_workload
from scheduler.simulate.controllers.ownership import Ownership
from scheduler.simulate.controllers.reconcile import reconcile
from scheduler.simulate.controllers.templates import as_submitted, matches_template
from scheduler.simulate.devices.claims import claim_names
from scheduler.simulate.storage.ephemeral import delete_pod
from scheduler.simulate.whatif.nodes import AddNodes
from scheduler.simulate.whatif.parse import parse_scale
from scheduler.simulate.workloads import DAEMON_SET, DEPLOYMENT, STATEFUL_SET, Strategy
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping, Sequence

    from scheduler.api.objects import Pod
    from scheduler.client.memory import MemoryCluster
    from scheduler.framework.explain.suggestion import EditNode, EditPod, Suggestion
    from scheduler.simulate.advice.reruns import Reruns
    from scheduler.simulate.workloads import Workload, WorkloadKey
    from scheduler.simulate.world import Key, World


class NotInInputError(Exception):
    """A suggestion changes something that the input does not describe."""


def edits_of(changes: Sequence[Suggestion], pod: Pod, reruns: Reruns, cluster: MemoryCluster) -> Edits:
    """Return the edits for single changes that help `pod`, which is in `cluster`. Raises NotInInputError."""
    edits = Edits()
    if of_pod := [change.pod for change in changes if change.pod is not None]:
        _edit_pod(edits, pod, of_pod, reruns)
    for change in changes:
        if change.kind == "addNode":
            edits.later.append(partial(_add_nodes, change))
        elif change.kind in (MAX_UNAVAILABLE, RECREATE):
            edits.of_input.append(partial(set_strategy, source_of(pod, reruns).key, change))
        else:
            _edit_nodes(edits, change.nodes)
            _edit_other_pods(edits, change)
            for _, item in change.objects:
                _edit_object(edits, item, pod, cluster)
    return edits


def source_of(pod: Pod, reruns: Reruns) -> Workload:
    """Return the input's workload whose template the pod comes from. Raises NotInInputError."""
    given, workload = reruns.given.index(Ownership), reruns.world.index(Ownership).workload_of(pod)
    if workload is not None:
        found = given.workload(workload.key) or given.workload(
            (workload.owner, workload.namespace, workload.owner_name)
        )
        if found is not None:
            return found
    raise NotInInputError


def set_strategy(key: WorkloadKey, change: Suggestion, world: World) -> None:
    """Give a workload the update strategy that a suggestion states."""
    workload = world.index(Ownership).workload(key)
    assert workload is not None
    strategy = Strategy(type="Recreate")
    if change.kind == MAX_UNAVAILABLE:
        limits = replace(workload.strategy.rolling_update, max_unavailable=int(change.details[MAX_UNAVAILABLE]))
        strategy = Strategy(rolling_update=replace(limits, max_surge=0) if "maxSurge" in change.details else limits)
    world.index(Ownership).put(replace(workload, strategy=strategy))


def _edit_pod(edits: Edits, pod: Pod, changes: Sequence[EditPod], reruns: Reruns) -> None:
    """Edit the template of the pod's workload, or the pod's own manifest if the input has no such workload."""
    if reruns.world.index(Ownership).workload_of(pod) is not None:
        workload = source_of(pod, reruns)
        if not matches_template(pod, workload.template):  # A webhook has changed it.
            raise NotInInputError
        edits.of_input.append(partial(_set_template, workload.key, _edited(workload.template, pod, changes)))
    elif (manifest := reruns.given.pods.get(key_of(pod))) is not None:
        edited = _edited(manifest, pod, changes)
        edits.of_input.append(lambda world: world.put(edited))
    else:
        raise NotInInputError


def _edited(manifest: Pod, pod: Pod, changes: Iterable[EditPod]) -> Pod:
    """Return a manifest with the fields that the changes alter in its admitted pod, which may have defaults."""
    before = after = as_submitted(pod, manifest)
    for change in changes:
        after = change(after)
    fields = {name: value for name, value in asdict(after.spec).items() if value != getattr(before.spec, name)}
    if "priority" in fields:
        fields["priority_class_name"] = ""
    labels = manifest.metadata.labels if after.metadata.labels == before.metadata.labels else after.metadata.labels
    return replace(manifest, metadata=replace(manifest.metadata, labels=labels), spec=replace(manifest.spec, **fields))


def _set_template(key: WorkloadKey, template: Pod, world: World) -> None:
    """Apply a new template. The pending pods are deleted too, unless the controller replaces them by itself."""
    ownership = world.index(Ownership)
    old = ownership.workload(key)
    assert old is not None
    new = replace(old, template=template, revision=f"{old.revision}x", stored=False, changed=True)
    ownership.put(apply_workload(old, new) if old.kind in (DEPLOYMENT, DAEMON_SET, STATEFUL_SET) else new)
    for pod in ownership.pods(key) if old.kind not in (DEPLOYMENT, DAEMON_SET) else ():
        if not pod.spec.node_name:
            delete_pod(world, pod)


def _add_nodes(change: Suggestion, world: World) -> None:
    (new,), like = change.new, world.nodes["", change.details["like"]]
    labels = {key: value for key, value in new.metadata.labels.items() if value != new.metadata.name}
    AddNodes(int(change.details.get("count", 1)), like.metadata.name, labels, dict(new.status.allocatable)).apply(world)


def _edit_nodes(edits: Edits, changes: Mapping[str, EditNode]) -> None:
    """Edit the nodes in the input, and again after the what-if changes, which may have added or cordoned them."""

    def edit(world: World) -> None:
        for name, change in changes.items():
            if (node := world.nodes.get(("", name))) is not None:
                world.put(change(node))

    if changes:
        edits.of_input.append(edit)
        edits.later += [edit, reconcile]


def _edit_other_pods(edits: Edits, change: Suggestion) -> None:
    """Delete, move and start pods. The simulation itself preempts pods and creates those of DaemonSets."""
    arriving = {pod.uid: pod for pod in change.come} if not change.nodes else {}
    for pod in () if change.evicts else change.gone:
        moved = arriving.pop(pod.uid, None)
        edits.of_input.append(partial(_take_off, (pod.namespace, pod.name), moved.node_name if moved else ""))
    for pod in arriving.values():
        started = replace(whole(pod), spec=replace(whole(pod).spec, node_name=pod.node_name))
        edits.later.append(partial(_put, started))
    for text in filter(None, change.details.get("scale", "").split(",")) if change.gone else ():
        edits.later.append(parse_scale(text).apply)


def _take_off(key: Key, destination: str, world: World) -> None:
    if (pod := world.pods.get(key)) is None:
        return
    if destination:
        world.put(replace(pod, spec=replace(pod.spec, node_name=destination)))
    else:
        delete_pod(world, pod)


def _edit_object(edits: Edits, item: Any, pod: Pod, cluster: MemoryCluster) -> None:
    old = cluster.get(RESOURCE_CLAIMS, *key_of(item)) if isinstance(item, ResourceClaim) else None
    if old is None:
        edits.later.append(partial(_put, item))
    elif item.spec != old.spec:
        templates = (
            entry.resource_claim_template_name for entry, name in claim_names(pod) if name == item.metadata.name
        )
        edits.of_input.append(partial(_set_requests, item, next(templates, None)))
    elif not old.status.reserved_for:  # Otherwise deleting its pods releases it.
        edits.of_input.append(partial(_put, item))


def _set_requests(claim: ResourceClaim, template_name: str | None, world: World) -> None:
    """Give the input's claim, and the template that it comes from, the spec of `claim`."""
    key = key_of(claim)
    if (old := world.of(ResourceClaim).get(key)) is not None:
        world.put(replace(old, spec=claim.spec))
    if (template := world.of(ResourceClaimTemplate).get((key[0], template_name or ""))) is not None:
        world.put(replace(template, spec=replace(template.spec, spec=claim.spec)))


def _put(item: Any, world: World) -> None:
    world.put(item)
