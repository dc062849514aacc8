"""Builds a case's state, either directly or through intermediate states with warm-up decisions.

The warm-up populates every cache, and must not change the final decision.
"""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, Any

import numpy as np
from msgspec.structs import replace

from scheduler.api.conditions import is_terminal
from scheduler.api.objects import Namespace, Node, Pod
from scheduler.cycle.algorithm import Algorithm, FitError, NoNodesError
from scheduler.framework.status import PluginError
from scheduler.plugins.defaultpreemption.plugin import DefaultPreemption

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.cycle.algorithm import Decision
    from scheduler.framework.runtime.profile import Profile

_CHANGED_ALONE = 2
"""The number of nodes updated one by one with decisions in between; the rest are updated together."""
_CHANGED_LATE = 2
"""The number of nodes updated after the pods are added."""


def fill(
    state: ClusterState,
    objects: Sequence[Any],
    profiles: Mapping[str, Profile],
    rehearse: Callable[[], None] | None = None,
    *,
    ordered: bool = False,
) -> None:
    """Add objects to a state, skipping None.

    With `rehearse`, a callback that makes warm-up decisions, objects arrive in stages. Half of the nodes and pods come
    first. Some start as copies of their neighbours, so that a node later changes its zone, taints and size, and a pod
    its labels, node or status. Other objects are removed and added again. Set `ordered` if node order matters, because
    a zone change alters it permanently.
    """
    others = [item for item in objects if item is not None and not isinstance(item, Pod)]
    pods = [item for item in objects if isinstance(item, Pod) and not is_terminal(item)]
    if rehearse is None:
        for item in others:
            _set(state, item)
        for pod in pods:
            _set_pod(state, pod, profiles)
        return
    late = _others_by_history(state, others, rehearse, ordered=ordered)
    restarted = _pods_by_history(state, pods, profiles, rehearse)
    rehearse()
    for node in late:
        _set(state, node)
    for pod in restarted:
        _set_pod(state, pod, profiles)


def warm_up(state: ClusterState, profile: Profile, pod: PodInfo) -> None:
    """Make three warm-up decisions: with another pod nominated, on the plain state, and with a pod added temporarily.

    If no node fits, also run a preemption dry run.
    """
    names = [state.nodes.name(row) for row in np.flatnonzero(state.nodes.live).tolist()]
    twin = replace(pod, uid=f"{pod.uid}-twin", name=f"{pod.name}-twin")
    if names:
        state.nominations.add(twin, names[len(names) // 3])
        _decide(state, profile, pod)
        state.nominations.remove(twin.uid)
    _decide(state, profile, pod)
    with state.what_if() as trial:
        trial.add(twin, names[len(names) // 2] if names else "")
        _decide(state, profile, pod)


def _decide(state: ClusterState, profile: Profile, pod: PodInfo) -> None:
    begun: list[Decision] = []
    try:
        Algorithm(state, all_nodes=True).decide(profile, pod, observe=begun.append)
    except FitError as misfit:
        cycle = begun[0].cycle
        for plugin in profile.post_filter:
            if isinstance(plugin, DefaultPreemption):
                with suppress(PluginError):
                    plugin.preview(cycle, misfit.rejections)
    except (NoNodesError, PluginError):
        pass  # no decision, so nothing to cache


def _others_by_history(
    state: ClusterState, others: Sequence[Any], rehearse: Callable[[], None], *, ordered: bool
) -> list[Node]:
    """Add all objects except pods; return the nodes to update after the pods are added."""
    nodes = [] if ordered else [item for item in others if isinstance(item, Node)]
    disguised = list(zip(nodes[1::2], nodes[::2], strict=False))
    stand_ins = {id(node): _like(node, other) for node, other in disguised}
    for number, item in enumerate(others):
        _set(state, stand_ins.get(id(item), item))
        if number == len(others) // 2:
            rehearse()
    early, late = disguised[:-_CHANGED_LATE], [node for node, _ in disguised[-_CHANGED_LATE:]]
    for number, (node, _) in enumerate(early):
        if number < _CHANGED_ALONE:
            rehearse()
        _set(state, node)
    rehearse()
    gone = [item for item in others if not isinstance(item, Node | Namespace)][::2]
    if gone:
        for item in gone:
            state.remove_object(type(item).__name__, item.metadata.namespace, item.metadata.name)
        rehearse()
        for item in gone:
            _set(state, item)
    return late


def _pods_by_history(
    state: ClusterState, pods: Sequence[Pod], profiles: Mapping[str, Profile], rehearse: Callable[[], None]
) -> list[Pod]:
    """Add the pods; return those whose status still has to be updated."""
    placed = [pod for pod in pods if pod.spec.node_name]
    disguised = list(zip(placed[1::3], placed[::3], strict=False))
    stand_ins = {id(pod): _in_place_of(pod, other) for pod, other in disguised}
    restarted = placed[2::3]
    for pod, other in zip(restarted, placed[1::3], strict=False):
        stand_ins[id(pod)] = replace(pod, status=other.status)
    for number, pod in enumerate(pods):
        _set_pod(state, stand_ins.get(id(pod), pod), profiles)
        if number == len(pods) // 2:
            rehearse()
    if disguised:
        rehearse()
    for pod, _ in disguised:
        # A pod cannot change nodes, so remove it and add it again.
        state.remove_pod(pod.metadata.uid)
        _set_pod(state, pod, profiles)
    return restarted


def _like(node: Node, other: Node) -> Node:
    """Return the node with the labels, spec and status of `other`."""
    return replace(
        node, metadata=replace(node.metadata, labels=other.metadata.labels), spec=other.spec, status=other.status
    )


def _in_place_of(pod: Pod, other: Pod) -> Pod:
    """Return the pod with the labels and node of `other`."""
    return replace(
        pod,
        metadata=replace(pod.metadata, labels=other.metadata.labels),
        spec=replace(pod.spec, node_name=other.spec.node_name),
    )


def _set(state: ClusterState, item: Any) -> None:
    if isinstance(item, Node):
        state.set_node(item)
    elif isinstance(item, Namespace):
        state.set_namespace(item)
    else:
        state.set_object(type(item).__name__, item)


def _set_pod(state: ClusterState, item: Pod, profiles: Mapping[str, Profile]) -> None:
    pod = state.info(item)
    if pod.node_name:
        state.set_pod(pod)
        state.pending.remove(pod.uid)
        return
    state.pending.set(pod)
    if pod.nominated_node_name and pod.scheduler_name in profiles:
        state.nominations.add(pod, pod.nominated_node_name)
