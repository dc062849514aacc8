"""Rebuilds the cluster state from scratch, to check the incrementally updated one."""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING

import msgspec

from scheduler.api.meta import ObjectMeta
from scheduler.api.objects import Namespace
from scheduler.cache.assumed import OutOfSyncError
from scheduler.cache.pods import NO_ROW
from scheduler.cache.state import ClusterState

if TYPE_CHECKING:
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.shapes import ShapeTable


def rebuild(state: ClusterState) -> ClusterState:
    """Return the same cluster with new columns, counters and shapes. Rows may differ.

    State that depends on history is copied: node and pod order, assumed pods and objects, nominations, and image sizes.
    """
    clone = ClusterState(state.release)
    clone.objects.errors.update(state.objects.errors)
    clone.shapes.per_pod = state.shapes.per_pod
    for name, labels in state.namespaces.items():
        clone.set_namespace(Namespace(metadata=ObjectMeta(name=name, labels=dict(labels))))
    for kind in state.objects.kinds():
        for item in state.objects.all(kind):
            clone.set_object(kind, item)
    for kind, item in state.assumed_objects:
        with suppress(OutOfSyncError):  # overridden by a newer version
            clone.assumed_objects.assume(kind, item)
    for row in state.nodes.order.rows().tolist():
        clone.set_node(state.nodes.node(row))
    clone.nodes.order.restore(state.nodes.order.names())
    for name, image in state.nodes.images.states.items():
        clone.nodes.images.states[name].size = image.size
    _copy_pods(state, clone)
    return clone


def _copy_pods(state: ClusterState, clone: ClusterState) -> None:
    for pod in state.pods:
        record = copy_pod(pod, clone.shapes)
        if state.is_assumed(pod.uid):
            clone.assume(record, pod.node_name)
        else:
            clone.set_pod(record)
    for pod in state.pending:
        clone.pending.set(copy_pod(pod, clone.shapes))
    copies = {pod.uid: pod for pod in clone.pods}
    for name in {pod.node_name for pod in state.pods}:
        clone.pods.arrange(name, [copies[pod.uid] for pod in state.pods.on_node(name)])
    for name in state.nominations.nodes():
        for pod in state.nominations.on_node(name):
            clone.nominations.add(copy_pod(pod, clone.shapes), name)


def copy_pod(pod: PodInfo, shapes: ShapeTable) -> PodInfo:
    """Return an uncounted copy of a pod, with its shape interned in `shapes`."""
    shape = shapes.shape(pod.shape.pod)
    usage = shape.usage if pod.usage is pod.shape.usage else pod.usage
    copied: PodInfo = msgspec.structs.replace(pod, shape=shape, usage=usage, row=NO_ROW)
    return copied
