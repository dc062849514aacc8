"""What-if changes that add, remove, cordon, drain or untaint nodes, or reschedule their pods."""

from __future__ import annotations

from fnmatch import fnmatchcase
from typing import TYPE_CHECKING, Final

import msgspec
from msgspec.structs import replace

from scheduler.api.objects import CSINode, Node, NodeStatus, Pod, Taint, VolumeAttachment
from scheduler.api.owners import controller_of
from scheduler.api.pinning import pin_of, pinned_to
from scheduler.api.topology_labels import HOSTNAME_LABEL
from scheduler.framework.explain.node_health import made_healthy
from scheduler.simulate.admission.create import create, try_create
from scheduler.simulate.controllers.daemon_set import DaemonSetController, target_node
from scheduler.simulate.controllers.ownership import Ownership
from scheduler.simulate.controllers.reconcile import reconcile
from scheduler.simulate.controllers.removal import drained_from
from scheduler.simulate.controllers.templates import pending_again
from scheduler.simulate.devices.claims import uses_claims
from scheduler.simulate.devices.nodes import add_node_devices, remove_node_devices
from scheduler.simulate.limits import MAX_ADDED_NODES, MAX_CREATED_PODS, over_limit
from scheduler.simulate.rollout.budgets import BudgetIndex
from scheduler.simulate.storage.ephemeral import delete_pod
from scheduler.simulate.storage.nodes import add_node_storage
from scheduler.simulate.whatif.pods import belongs_to_node, pods_by_node, take_off
from scheduler.simulate.whatif.selection import matches
from scheduler.simulate.world import ChangeError, find_nodes, key_of

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.simulate.world import World

UNSCHEDULABLE: Final = "node.kubernetes.io/unschedulable"


class AddNodes(msgspec.Struct, frozen=True):
    """Adds `count` copies of the node `like`, each with that node's DaemonSet pods and static pods.

    The new nodes have no other pods, no condition taints and no images, and are not cordoned. `labels` and
    `allocatable` replace those of `like` key by key.
    """

    count: int
    like: str
    labels: dict[str, str] = {}
    allocatable: dict[str, str] = {}

    def apply(self, world: World) -> str:
        """Add the nodes after the existing ones."""
        if self.count < 1:
            raise ChangeError(f"cannot add {self.count} nodes; the number must be at least 1")
        node = _single_node(world, self.like)
        node_pods = [pod for pod in pods_by_node(world).get(node.metadata.name, ()) if belongs_to_node(pod)]
        pods = world.index(Ownership).created + self.count * len(node_pods)
        problem = over_limit(world.added_nodes + self.count, MAX_ADDED_NODES, "added nodes")
        if problem := problem or over_limit(pods, MAX_CREATED_PODS, "new pods in total"):
            raise ChangeError(problem)
        world.added_nodes += self.count
        stem = f"{node.metadata.name}-new"
        model = replace(
            node,
            metadata=replace(node.metadata, labels={**node.metadata.labels, **self.labels}),
            status=replace(node.status, allocatable={**node.status.allocatable, **self.allocatable}),
        )
        added = [_new_node(model, world.free_name(Node, "", stem), world.uid()) for _ in range(self.count)]
        for each in added:
            world.put(each)
            world.original_nodes[each.metadata.name] = node.metadata.name
        add_node_storage(world, node, added)
        add_node_devices(world, node, added)
        node_pods = [pod for pod in node_pods if _copy_to_nodes(world, pod, added)]
        reconcile(world)
        # Daemon pods reach a new node before the pods that wait for it.
        for pod in [pod for pod in world.pods.values() if not pod.spec.node_name and not belongs_to_node(pod)]:
            world.put_last(pod)
        suffix = f" with {len(node_pods)} daemon or static pod{_plural(len(node_pods))} each" if node_pods else ""
        return f"added {self.count} node{_plural(self.count)} like {node.metadata.name}{suffix}"


class Cordon(msgspec.Struct, frozen=True):
    """Marks nodes as unschedulable."""

    nodes: str

    def apply(self, world: World) -> str:
        """Cordon the matching nodes: set `spec.unschedulable` like kubectl, and the taint like the node controller."""
        found = find_nodes(world, self.nodes)
        for node in found:
            world.put(_cordoned(node))
        return f"cordoned {_describe(found)}"


class Uncordon(msgspec.Struct, frozen=True):
    """Marks nodes as schedulable."""

    nodes: str

    def apply(self, world: World) -> str:
        """Uncordon the matching nodes."""
        found = find_nodes(world, self.nodes)
        for node in found:
            taints = tuple(taint for taint in node.spec.taints if taint.key != UNSCHEDULABLE)
            world.put(replace(node, spec=replace(node.spec, unschedulable=False, taints=taints)))
        return f"uncordoned {_describe(found)}"


class Drain(msgspec.Struct, frozen=True):
    """Cordons nodes and evicts their pods, except DaemonSet and static pods.

    With `realistic`, pods without a controller are lost, and those that a disruption budget selects are left in
    `world.draining` for the simulation to evict. Otherwise every pod becomes pending at once.
    """

    nodes: str
    realistic: bool = False

    def apply(self, world: World) -> str:
        """Drain the matching nodes."""
        found = find_nodes(world, self.nodes)
        by_node = pods_by_node(world)
        evicted = [p for node in found for p in by_node.get(node.metadata.name, ()) if not belongs_to_node(p)]
        for node in found:
            world.put(_cordoned(node))
            world.drained.add(node.metadata.name)
        if self.realistic:
            protected = {key_of(pod): pod for pod in filter(BudgetIndex(world).protects, evicted)}
            count = take_off(world, [pod for pod in evicted if key_of(pod) not in protected], drained_from)
            count += sum(controller_of(pod.metadata) is not None for pod in protected.values())
            world.draining |= protected
        else:
            count = take_off(world, evicted)
            world.evicted += evicted
        reconcile(world)
        return f"drained {_describe(found)}: {count} pod{_plural(count)} to reschedule"


class WithoutNode(msgspec.Struct, frozen=True):
    """Removes nodes with their DaemonSet and static pods. Their other pods become pending again.

    With `realistic`, pods without a controller are lost instead.
    """

    nodes: str
    realistic: bool = False

    def apply(self, world: World) -> str:
        """Remove the matching nodes with their CSINodes, VolumeAttachments and ResourceSlices."""
        found = find_nodes(world, self.nodes)
        by_node = pods_by_node(world)
        removed = {node.metadata.name for node in found}
        pods = [pod for name in removed for pod in by_node.get(name, ())]
        for pod in [pod for pod in world.pods.values() if belongs_to_node(pod) and target_node(pod) in removed]:
            delete_pod(world, pod)
        order = {key: position for position, key in enumerate(world.pods)}
        displaced = [pod for pod in pods if not belongs_to_node(pod)]
        displaced.sort(key=lambda pod: order[pod.metadata.namespace or "default", pod.metadata.name])
        count = take_off(
            world, displaced, lambda pod: f"its node {pod.spec.node_name} is gone" if self.realistic else ""
        )
        for node in found:
            world.drop(node)
            if (csi := world.of(CSINode).get(("", node.metadata.name))) is not None:
                world.drop(csi)
        for attachment in [a for a in world.of(VolumeAttachment).values() if a.spec.node_name in removed]:
            world.drop(attachment)
        remove_node_devices(world, removed)
        reconcile(world)
        return f"without {_describe(found)}: {count} pod{_plural(count)} to reschedule"


class RemoveTaint(msgspec.Struct, frozen=True):
    """Removes a taint by key, and by effect unless that is "". `nodes` is a name, a glob or a label selector."""

    nodes: str
    key: str
    effect: str = ""

    def apply(self, world: World) -> str:
        """Remove the taint from each matching node that has it."""
        found = matches(world, self.nodes)
        tainted = [node for node in found if any(map(self._matches, node.spec.taints))]
        taint_text = f"{self.key}:{self.effect}" if self.effect else self.key
        if not tainted:
            keys = sorted({taint.key for node in found for taint in node.spec.taints})
            hint = f"; their taints are {', '.join(keys)}" if keys else "; they have no taints"
            raise ChangeError(
                f"none of the {len(found)} node{_plural(len(found))} matching {self.nodes!r} "
                f"has the taint {taint_text}{hint}"
            )
        for node in tainted:
            taints = tuple(taint for taint in node.spec.taints if not self._matches(taint))
            world.put(replace(node, spec=replace(node.spec, taints=taints)))
        reconcile(world)
        return f"removed the taint {taint_text} from {_describe(tainted)}"

    def _matches(self, taint: Taint) -> bool:
        return taint.key == self.key and self.effect in ("", taint.effect)


class Reschedule(msgspec.Struct, frozen=True):
    """Makes the running pods that match a namespace/name glob pending again."""

    pods: str = "*"

    def apply(self, world: World) -> str:
        """Unassign the matching pods, in their input order."""
        pattern = self.pods if "/" in self.pods or self.pods == "*" else f"{self.pods}/*"
        running = [pod for pods in pods_by_node(world).values() for pod in pods if not belongs_to_node(pod)]
        chosen = {id(p) for p in running if fnmatchcase("/".join(key_of(p)), pattern)}
        if not chosen:
            raise ChangeError(f"no running pod matches {pattern!r}; the pattern is NAMESPACE/NAME")
        count = take_off(world, [pod for pod in world.pods.values() if id(pod) in chosen])
        reconcile(world)
        return f"{count} running pod{_plural(count)} to reschedule"


def _single_node(world: World, name: str) -> Node:
    found = find_nodes(world, name)
    if len(found) > 1:
        raise ChangeError(f"{name!r} matches {len(found)} nodes; name a single node to copy")
    return found[0]


def _new_node(like: Node, name: str, uid: str) -> Node:
    old_name = like.metadata.name
    # Any label whose value is the node's name, such as the hostname, gets the new name.
    labels = {key: name if value == old_name else value for key, value in like.metadata.labels.items()}
    if HOSTNAME_LABEL in labels:
        labels[HOSTNAME_LABEL] = name
    metadata = replace(like.metadata, name=name, uid=uid, labels=labels, creation_timestamp=None)
    status = NodeStatus(
        capacity=like.status.capacity,
        allocatable=like.status.allocatable,
        declared_features=like.status.declared_features,
    )
    return Node(metadata=metadata, spec=made_healthy(like).spec, status=status)


def _copy_to_nodes(world: World, pod: Pod, nodes: list[Node]) -> bool:
    """Run a copy of a daemon or static pod on each eligible node, and return whether there is one."""
    ownership = world.index(Ownership)
    if (workload := ownership.workload_of(pod)) is not None:
        controller = DaemonSetController(world, workload)
        if not (controller.replaces_pods and controller.is_current(pod)):
            return False
        nodes = [node for node in nodes if controller.is_eligible(node)]
    for node in nodes:
        (try_create if workload else create)(world, _copy_for_node(pod, node.metadata.name, world), strict=False)
    ownership.created += len(nodes)
    return bool(nodes)


def _copy_for_node(pod: Pod, node: str, world: World) -> Pod:
    if pin_of(pod.spec.affinity):
        pod = pinned_to(pod, node)
        if uses_claims(pod):  # only the scheduler allocates devices
            pod, node = pending_again(pod), ""
    elif uses_claims(pod):
        pod = replace(pod, status=replace(pod.status, resource_claim_statuses=(), extended_resource_claim_status=None))
    metadata = replace(pod.metadata, uid=world.uid(), deletion_timestamp=None)
    metadata = replace(metadata, name=world.free_name(Pod, metadata.namespace or "default", metadata.name))
    return replace(pod, metadata=metadata, spec=replace(pod.spec, node_name=node))


def _cordoned(node: Node) -> Node:
    taints = node.spec.taints
    if all(taint.key != UNSCHEDULABLE for taint in taints):
        taints = (*taints, Taint(key=UNSCHEDULABLE, effect="NoSchedule"))
    return replace(node, spec=replace(node.spec, unschedulable=True, taints=taints))


def _describe(nodes: Iterable[Node]) -> str:
    names = [node.metadata.name for node in nodes]
    return ", ".join(names) if len(names) <= 3 else f"{len(names)} nodes"


def _plural(count: int) -> str:
    return "" if count == 1 else "s"
