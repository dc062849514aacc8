"""Reads the reservations of other schedulers from the nodes' taints. A scheduler's own are not in its state."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np

from scheduler.api.reservation import find_reservation, is_reservation, owner_of, taint_for
from scheduler.api.tolerations import find_untolerated, tolerated_by_any

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.api.objects import Taint, Toleration
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.framework.explain.survey import Mask, Survey


def lasting_taints(taints: Iterable[Taint]) -> tuple[Taint, ...]:
    """Return the taints that stay when a reservation ends."""
    return tuple(taint for taint in taints if not is_reservation(taint))


def untolerated_reservation(taints: Iterable[Taint], tolerations: Sequence[Toleration]) -> Taint | None:
    """Return the reservation that keeps a pod off a node with these taints, or None."""
    taint = find_reservation(taints)
    return None if taint is None or tolerated_by_any(taint, tolerations) else taint


def reserved_against(survey: Survey, *, only_taint: bool = False) -> Mask:
    """Return a mask of the nodes that a reservation closes to the pod; with `only_taint`, if no other taint does."""
    column, tolerations = survey.state.nodes.taints, survey.pod.shape.pod.spec.tolerations
    lists: list[Any] = column.values
    closed = [
        untolerated_reservation(taints, tolerations) is not None
        and not (only_taint and find_untolerated(lasting_taints(taints), tolerations))
        for taints in lists
    ]
    found: Mask = np.array(closed, np.bool_)[column.ids[: len(survey.live)]] & survey.live
    return found


def holder_of(state: ClusterState, taint: Taint, node_name: str) -> PodInfo | None:
    """Return the pod that a node's reservation names, or None if it is neither pending nor on that node.

    Only the UID is compared, because a local evaluation may have given the pod another scheduler name.
    """
    owner = owner_of(taint)
    pods = (*state.pods.on_node(node_name), *state.pending)
    return next((pod for pod in pods if taint_for(owner, pod.uid).value == taint.value), None)


def reserved_by(scheduler_name: str) -> str:
    """Return "reserved by scheduler NAME". A taint that was written by hand may name none."""
    return f"reserved by scheduler {scheduler_name}" if scheduler_name else "reserved by another scheduler"


def holder_text(holder: str, *, is_gang: bool = False) -> str:
    """Describe a holder by its namespace/name, which is "" if it is unknown."""
    if not holder:
        return "a pod that is gone or that you cannot see"
    return f"{'PodGroup' if is_gang else 'pod'} {holder}"
