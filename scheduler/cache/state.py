"""The cluster state that decisions read and informer events update."""

from __future__ import annotations

from contextlib import contextmanager
from typing import TYPE_CHECKING, Any, Final

from scheduler.cache.assumed import AssumedObjects
from scheduler.cache.changes import Change
from scheduler.cache.counters import Counters
from scheduler.cache.members import GroupMembers
from scheduler.cache.nodes import NodeTable
from scheduler.cache.nominations import Nominations
from scheduler.cache.objects import ObjectStore
from scheduler.cache.pending import PendingPods
from scheduler.cache.pods import NO_ROW, PodInfo, PodTable, pod_info
from scheduler.cache.shapes import ShapeTable
from scheduler.cache.volumes import VolumeUse
from scheduler.cache.what_if import ColumnTrial, NodeTrial, WhatIf
from scheduler.version import BASE_RELEASE, Release

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping, Sequence

    import numpy as np
    import numpy.typing as npt

    from scheduler.api.objects import Namespace, Node, Pod
    from scheduler.cache.shapes import Usage

_USE: Final = int(Change.REQUESTED | Change.PODS)
_POD: Final = int(Change.PODS)
_PORTS: Final = int(Change.PORTS)


class ClusterState:
    """Nodes, pods, counters and the other objects that plugins read.

    The state does not change during a cycle, so it needs no snapshot. All changes go through these methods, which keep
    columns, counters and change logs consistent.
    """

    def __init__(self, release: Release = BASE_RELEASE) -> None:
        self.release = release
        """The Kubernetes release whose kube-scheduler the decisions follow."""
        self.nodes = NodeTable()
        self.pods = PodTable()
        self.pending = PendingPods()
        self.shapes = ShapeTable(release)
        self.counters = Counters(self.nodes)
        self.nominations = Nominations()
        self.objects = ObjectStore()
        self.assumed_objects = AssumedObjects(self.objects)
        self.volumes = VolumeUse()
        self.members = GroupMembers()
        """The members of pod groups. Empty without the feature gate GenericWorkload."""
        self.indexes: dict[type, Any] = {}
        """The indexes that higher layers build on this state, by their class. They are freed with it."""
        self._assumed: dict[str, PodInfo] = {}
        self._namespaces: dict[str, Mapping[str, str]] = {}
        self.counters.namespace_labels = self._namespaces

    # nodes

    def set_node(self, node: Node) -> Change:
        """Add or update a node and return the changes. Pods already assigned to a new node are counted on it."""
        is_new = node.metadata.name not in self.nodes
        row, changed = self.nodes.set(node)
        if is_new:
            for pod in self.pods.on_node(node.metadata.name):
                self._apply(pod, row, 1)
        return changed

    def remove_node(self, name: str) -> None:
        """Remove a node, if present. Its pods stay stored, but are not counted until it returns."""
        row = self.nodes.rows.get(name)
        if row is None:
            return
        for pod in self.pods.on_node(name):
            self._apply(pod, row, -1)
        self.nodes.remove(name)
        self.pods.forget_node(name)

    # pods

    def info(self, pod: Pod) -> PodInfo:
        """Build a pod's record and intern its shape, without storing the pod."""
        return pod_info(pod, self.shapes)

    def set_pod(self, pod: PodInfo) -> PodInfo | None:
        """Add or update an assigned pod, and return the previous record, which may be an assumed one.

        A bound pod keeps the vGPU shares that it was first seen with: editing its annotation moves no container.
        """
        old = self.pods.get(pod.uid)
        assumed = self._assumed.pop(pod.uid, None)
        if old is not None and old.vgpu_shares and assumed is None and old.node_name == pod.node_name:
            pod.vgpu_shares = old.vgpu_shares
        if old is not None and _same_usage(old, pod):
            if old.shape is not pod.shape and old.row != NO_ROW:
                self.counters.recount(old, pod, old.row)
                self.nodes.log.append(old.row, _POD)
            self.pods.remove(old)
            pod.row = old.row
            self.pods.add(pod)
            return old
        if old is not None:
            self._take(old)
        self._put(pod)
        return old

    def remove_pod(self, uid: str) -> PodInfo | None:
        """Remove an assigned pod and return its record, or None."""
        pod = self.pods.get(uid)
        if pod is not None:
            self._assumed.pop(uid, None)
            self._take(pod)
        return pod

    def assume(self, pod: PodInfo, node_name: str) -> PodInfo:
        """Count a pod on its selected node before binding, and return the assigned record.

        Raises ValueError if the pod is already on a node.
        """
        if self.pods.get(pod.uid) is not None:
            raise ValueError(f"pod {pod.key} ({pod.uid}) is in the cache, so can't be assumed")
        placed = pod.on(node_name)
        self._put(placed)
        self._assumed[placed.uid] = placed
        return placed

    def forget(self, uid: str) -> PodInfo | None:
        """Undo `assume` and return the record, or None if the pod has since been bound or removed."""
        pod = self._assumed.pop(uid, None)
        if pod is not None:
            self._take(pod)
        return pod

    def is_assumed(self, uid: str) -> bool:
        """Whether a pod is counted on a node but not known to be bound."""
        return uid in self._assumed

    @property
    def assumed(self) -> Mapping[str, PodInfo]:
        """The assumed pods by uid."""
        return self._assumed

    def _put(self, pod: PodInfo) -> None:
        self.pods.add(pod)
        row = self.nodes.rows.get(pod.node_name)
        if row is not None:
            self._apply(pod, row, 1)

    def _take(self, pod: PodInfo) -> None:
        self.pods.remove(pod)
        if pod.row != NO_ROW:
            self._apply(pod, pod.row, -1)
        else:
            self.pods.forget_node(pod.node_name)

    def _apply(self, pod: PodInfo, row: int, sign: int) -> None:
        """Count a pod in (sign 1) or out (-1) of a row, everywhere."""
        nodes, usage = self.nodes, pod.usage
        nodes.add_usage(row, usage, sign)
        changed = _USE | int(Change.ALLOCATABLE) if usage.unknown else _USE
        if usage.ports:
            nodes.ports.add(row, usage.ports, sign)
            changed |= _PORTS
        nodes.log.append(row, changed)
        self.counters.count(pod, row, sign)
        if pod.shape.volumes is not None:
            self.volumes.count(pod, pod.shape.volumes, row, sign)
        pod.row = row if sign > 0 else NO_ROW

    # what-if

    @contextmanager
    def what_if(self) -> Iterator[WhatIf]:
        """Try changes: whatever is done through the yielded object is undone on exit."""
        trial = WhatIf(self.pods, self._put, self._take)
        try:
            yield trial
        finally:
            trial.undo()

    @contextmanager
    def what_if_columns(self, rows: npt.NDArray[np.intp], usages: Sequence[Usage]) -> Iterator[ColumnTrial]:
        """Temporarily add or remove these usages on many distinct rows. See `ColumnTrial` for the limits."""
        trial = ColumnTrial(self.nodes, rows, usages)
        try:
            yield trial
        finally:
            trial.undo()

    @contextmanager
    def what_if_nodes(self) -> Iterator[NodeTrial]:
        """Try other nodes: whatever is changed or added through the yielded object is undone on exit."""
        trial = NodeTrial(self.nodes, self.set_node, self.remove_node)
        try:
            yield trial
        finally:
            trial.undo()

    # everything else

    def set_namespace(self, namespace: Namespace) -> None:
        """Store a namespace's labels for namespace selectors."""
        name, labels = namespace.metadata.name, namespace.metadata.labels
        if self._namespaces.get(name) != labels:
            self._namespaces[name] = labels
            self.counters.namespaces_version += 1

    def remove_namespace(self, name: str) -> None:
        """Remove a namespace, if it is there."""
        if self._namespaces.pop(name, None) is not None:
            self.counters.namespaces_version += 1

    @property
    def namespaces(self) -> Mapping[str, Mapping[str, str]]:
        """The labels of all namespaces that have an object, by name."""
        return self._namespaces

    @property
    def namespaces_version(self) -> int:
        """A number that increases when a namespace is added, removed or relabelled."""
        return self.counters.namespaces_version

    def set_object(self, kind: str, item: Any) -> None:
        """Store an object of another kind (Service, ReplicaSet, ...)."""
        self.objects.set(kind, item)

    def remove_object(self, kind: str, namespace: str, name: str) -> None:
        """Remove an object of another kind, if it is there."""
        self.objects.remove(kind, namespace, name)
        self.assumed_objects.discard(kind, namespace, name)


def _same_usage(old: PodInfo, new: PodInfo) -> bool:
    """Return whether two versions of a pod use their node equally, as when an assumed pod is bound.

    Labels may differ: the PodTopologyLabels admission plugin adds the node's topology labels on binding.
    """
    return (
        old.node_name == new.node_name
        and old.terminating == new.terminating
        and old.usage == new.usage
        and (old.vgpu_shares or "") == (new.vgpu_shares or "")
        and (old.shape is new.shape or (old.shape.volumes is None and new.shape.volumes is None))
    )
