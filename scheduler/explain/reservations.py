"""Builds the views of a running scheduler's reservations."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.reservation import find_reservation, owner_of
from scheduler.api.times import format_time
from scheduler.explain.views import ReservationView
from scheduler.framework.explain.reserved_nodes import holder_of

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.cycle.reserver import Reservation
    from scheduler.cycle.scheduler import Scheduler


def pod_reservations(scheduler: Scheduler, uid: str) -> tuple[ReservationView, ...]:
    """Return the reservations that a pod or its gang holds."""
    state = scheduler.state
    pod = state.pending.get(uid) or state.pods.get(uid)
    if pod is None or scheduler.reservations is None:
        return ()
    return _views(scheduler.reservations.of_pod(pod))


def node_reservations(scheduler: Scheduler, name: str) -> tuple[ReservationView, ...]:
    """Return an existing node's reservations: another scheduler's, as far as its taint tells, and then this one's."""
    state = scheduler.state
    own = () if scheduler.reservations is None else _views(scheduler.reservations.on_node(name))
    taint = find_reservation(state.nodes.node(state.nodes.rows[name]).spec.taints)
    if taint is None:
        return own
    holder = holder_of(state, taint, name)
    other = ReservationView(node=name, in_place=True, holder=holder.key if holder else "", scheduler=owner_of(taint))
    return other, *own


def _views(reservations: Iterable[Reservation]) -> tuple[ReservationView, ...]:
    return tuple(
        ReservationView(
            node=one.node,
            in_place=one.in_place,
            holder=one.holder,
            is_gang=one.is_gang,
            cause=one.cause,
            until=format_time(one.until),
        )
        for one in sorted(reservations, key=lambda one: (one.node, one.holder))
    )
