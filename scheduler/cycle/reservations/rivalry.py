"""Decides whether a node needs its taint: whether another scheduler's pod could take the room that is owed there."""

from __future__ import annotations

from itertools import islice
from typing import TYPE_CHECKING

from scheduler.api.owners import controller_of
from scheduler.cycle.rivals.contention import MOST_KINDS, admits, needs_devices, places_on, tolerates_reservation

if TYPE_CHECKING:
    from collections.abc import Container

    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.cycle.reservations.holds import Entry, Hold, Request
    from scheduler.cycle.rivals.pending import PendingRivals


def is_replaced_by_rival(victim: PodInfo, own: Container[str]) -> bool:
    """Return whether a controller will create a pod for another scheduler in place of this one."""
    is_controlled = controller_of(victim.shape.pod.metadata) is not None
    return is_controlled and victim.scheduler_name not in own and not tolerates_reservation(victim)


def has_spare_room(state: ClusterState, request: Request) -> bool:
    """Return whether a node has room for more pods like the requested one than are nominated to it.

    A taint there costs other tenants more than the holder takes, so a gang may not exceed the limit with such nodes.
    """
    row = state.nodes.rows.get(request.node)
    if row is None or needs_devices(state, request.pod):
        return False
    return places_on(state, request.pod, row) > len(state.nominations.on_node(request.node))


def has_rival(state: ClusterState, pending: PendingRivals, own: Container[str], hold: Hold, entry: Entry) -> bool:
    """Return whether the taint would keep a pod from the requested room that is not more important than the holder."""
    request = entry.request
    row = state.nodes.rows.get(request.node)
    if row is None:
        return False
    leaving = [
        pod
        for pod in state.pods.on_node(request.node)
        if pod.terminating or pod.uid in hold.victims or pod.uid in request.leaving or state.is_assumed(pod.uid)
    ]
    # A new leader knows the victims only by their condition.
    hold.replaced = hold.replaced or any(pod.preempted and is_replaced_by_rival(pod, own) for pod in leaving)
    if hold.replaced:
        return True
    node, priority = state.nodes.node(row), request.pod.priority
    kinds = (rivals for rivals in pending.on(request.node) if not (rivals.fresh and entry.source.speculative))
    behind = (rivals.pod for rivals in kinds if rivals.pod.priority <= priority)
    for number, pod in enumerate(islice(behind, MOST_KINDS + 1)):
        if number == MOST_KINDS:
            return True
        if not tolerates_reservation(pod) and admits(node, pod) and places_on(state, pod, row, without=leaving) > 0:
            return True
    return False
