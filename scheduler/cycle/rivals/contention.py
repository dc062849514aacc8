"""Decides whether another scheduler's pods could take the room, ports or devices that an assumed pod needs.

The other scheduler's configuration is unknown, so this applies only the rules that every scheduler must follow:
resources, taints, cordons and required node affinity. In doubt, the room counts as contested.
"""

from __future__ import annotations

import math
from collections import Counter
from typing import TYPE_CHECKING, Final

import numpy as np

from scheduler.api.nodeaffinity import required_node_affinity
from scheduler.api.reservation import KEY
from scheduler.api.tolerations import NO_SCHEDULE, find_untolerated
from scheduler.cache.changes import Change
from scheduler.cache.nodes import NodeView
from scheduler.cache.ports import ANY_ADDRESS
from scheduler.devices.classes import class_for, may_be_backed
from scheduler.framework.explain.node_health import CORDON
from scheduler.framework.vector.by_value import ByValue
from scheduler.framework.vector.node_match import RequiredMatch

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable

    from scheduler.api.devices import AllocationResult
    from scheduler.api.objects import Node
    from scheduler.cache.nodes import NodeTable
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.cycle.rivals.pending import Rivals
    from scheduler.framework.vector.node_match import Mask

_PODS: Final = "pods"
_MEMO: Final = "rivals/admits"
_ELIGIBILITY: Final = int(Change.NODE | Change.LABELS | Change.TAINTS)
_FEW: Final = 4
_CROWDING: Final = 2
"""A node is assumed to receive `_CROWDING` times its proportional share of equivalent rivals, and at least `_FEW`."""
MOST_KINDS: Final = 64
"""With more kinds of rivals than this, every node counts as contested, which bounds the cost of a check."""


def contender(
    state: ClusterState,
    placed: PodInfo,
    candidates: Iterable[Rivals],
    *,
    unbound: Collection[PodInfo],
    allocations: Collection[AllocationResult] = (),
) -> Rivals | None:
    """Return rivals that could take what `placed` needs on its node, or None if there is enough for all.

    `unbound` are the assumed pods on the node, which other schedulers cannot see. `allocations` are the pod's new
    devices. Allocators take the first free device, so spare ones do not help. They stay contested after PreBind has
    written them, because a rival may have chosen them before it saw that write.
    """
    nodes = state.nodes
    row = nodes.rows.get(placed.node_name)
    if row is None:
        return None
    hidden = _total_demand(unbound)
    spare = {name: _free(nodes, name, row) for name in _demand(placed) if _offers(nodes, name, row)}
    shares_devices = not all(map(_is_local, allocations))
    for number, rivals in enumerate(candidates):
        pod = rivals.pod
        wants_devices = bool(allocations) and needs_devices(state, pod)
        if number >= MOST_KINDS or (wants_devices and shares_devices):
            return rivals
        demand = _demand(pod)
        places = _places(state, demand, row, hidden)
        if places <= 0 or not (admits(nodes.node(row), pod) if rivals.pin else _eligible(nodes, rivals)[row]):
            continue
        if wants_devices or ports_conflict(placed, pod):
            return rivals
        arriving = min(rivals.count, places)
        if arriving > _FEW and any(arriving * demand.get(name, 0) > left for name, left in spare.items()):
            share = places / max(free_places(nodes, rivals), places)
            arriving = min(arriving, max(_FEW, math.ceil(_CROWDING * rivals.count * share)))
        for name in spare.keys() & demand.keys():
            spare[name] -= arriving * demand[name]
            if spare[name] < 0:
                return rivals
    return None


def admits(node: Node, pod: PodInfo) -> bool:
    """Return whether a node's labels, taints and cordon admit a pod."""
    if (known := pod.shape.memo.get(_MEMO)) is None:
        spec = pod.shape.pod.spec
        known = pod.shape.memo[_MEMO] = required_node_affinity(spec.node_selector, spec.affinity), spec.tolerations
    affinity, tolerations = known
    taints = (*node.spec.taints, CORDON) if node.spec.unschedulable else node.spec.taints
    return affinity.matches(node.metadata.labels, node.metadata.name) and find_untolerated(taints, tolerations) is None


def tolerates_reservation(pod: PodInfo) -> bool:
    """Return whether a pod tolerates every reservation, so that none keeps it off a node."""
    return any(
        one.operator == "Exists" and one.key in ("", KEY) and one.effect in ("", NO_SCHEDULE)
        for one in pod.shape.body.pod.spec.tolerations
    )


def places_on(state: ClusterState, pod: PodInfo, row: int, *, without: Iterable[PodInfo] = ()) -> int:
    """Return how many pods like this one a node's resources have room for, without some of its pods."""
    return _places(state, _demand(pod), row, _total_demand(without))


def _total_demand(pods: Iterable[PodInfo]) -> Counter[str]:
    total = Counter[str]()
    for pod in pods:
        total.update(_demand(pod))
    return total


def _demand(pod: PodInfo) -> dict[str, int]:
    return {_PODS: 1, **{name: amount for name, amount in pod.usage.requests.items() if amount > 0}}


def _offers(nodes: NodeTable, name: str, row: int) -> bool:
    return name == _PODS or nodes.allocatable.item(nodes.lookup(name), row) > 0


def _free(nodes: NodeTable, name: str, row: int) -> int:
    if name == _PODS:
        return nodes.allowed_pods.item(row) - nodes.pod_count.item(row)
    index = nodes.lookup(name)
    return nodes.allocatable.item(index, row) - nodes.requested.item(index, row)


def _places(state: ClusterState, demand: dict[str, int], row: int, hidden: Counter[str]) -> int:
    """Return how many pods of this demand fit on a node, as another scheduler sees it."""
    nodes = state.nodes
    return min(
        (_free(nodes, name, row) + hidden[name]) // amount
        for name, amount in demand.items()
        if _offers(nodes, name, row) or not _is_backed(state, name)
    )


def free_places(nodes: NodeTable, rivals: Rivals) -> float:
    """Return how many of these pods the free resources of all nodes that admit them have room for."""
    if rivals.memo.get("places at") != nodes.log.end:
        view = NodeView(nodes)
        fitting = (view.allowed_pods - view.pod_count).astype(np.float64)
        for name, amount in _demand(rivals.pod).items():
            if name in nodes.resources:
                free = view.allocatable(name) - view.requested(name).astype(np.float64)
                fitting = np.minimum(fitting, np.floor(free / amount))
        rivals.memo["places"] = float(fitting[_eligible(nodes, rivals) & (fitting > 0)].sum())
        rivals.memo["places at"] = nodes.log.end
    total: float = rivals.memo["places"]
    return total


def _eligible(nodes: NodeTable, rivals: Rivals) -> Mask:
    """Return a mask of the nodes whose labels, taints and cordon admit these rivals."""
    version = nodes.log.end_of(_ELIGIBILITY)
    if rivals.memo.get("eligible at") != version:
        spec, view = rivals.pod.shape.pod.spec, NodeView(nodes)
        mask = RequiredMatch(required_node_affinity(spec.node_selector, spec.affinity)).mask(view)
        tolerated = ByValue(lambda taints: find_untolerated(taints, spec.tolerations) is None)
        mask &= tolerated.gather(nodes.taints, view.rows)
        if find_untolerated([CORDON], spec.tolerations) is not None:
            mask &= ~view.unschedulable
        rivals.memo["eligible"], rivals.memo["eligible at"] = mask, version
    eligible: Mask = rivals.memo["eligible"]
    return eligible


def ports_conflict(first: PodInfo, second: PodInfo) -> bool:
    """Return whether two pods ask for the same host port."""
    return any(
        one[:2] == other[:2] and (one.address == other.address or ANY_ADDRESS in (one.address, other.address))
        for one in first.usage.ports
        for other in second.usage.ports
    )


def needs_devices(state: ClusterState, pod: PodInfo) -> bool:
    """Return whether a pod has claims, or requests a resource that devices back."""
    return bool(pod.shape.body.pod.spec.resource_claims) or any(_is_backed(state, name) for name in pod.usage.requests)


def _is_backed(state: ClusterState, resource: str) -> bool:
    return may_be_backed(resource) and class_for(resource, state.objects) is not None


def _is_local(allocation: AllocationResult) -> bool:
    """Return whether an allocation names its node. Otherwise pods on other nodes can get the same devices."""
    selector = allocation.node_selector
    return selector is not None and all(term.match_fields for term in selector.node_selector_terms)
