"""Lets a local evaluation see the reservations that the pod's real scheduler sees."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.reservation import without_reservation

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable

    from scheduler.api.objects import Node
    from scheduler.cache.state import ClusterState


def apply_reservations(
    state: ClusterState, reserved: Iterable[Node], scheduler_name: str, profiles: Collection[str] = ()
) -> None:
    """Give each `reserved` node its reservation in `state`, unless that belongs to the scheduler `scheduler_name`.

    The name is the one in the pod's spec, which may differ from that of the assumed profile. If it is among the
    configuration's `profiles`, one process serves them all, and ignores the reservations of each.
    """
    own = profiles if scheduler_name in profiles else (scheduler_name,)
    for node in reserved:
        if (row := state.nodes.rows.get(node.metadata.name)) is not None:
            state.set_node(replace(state.nodes.node(row), spec=without_reservation(node, own).spec))
