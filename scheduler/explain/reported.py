"""Builds the views of any scheduler's pods from the pods alone: their spec and their PodScheduled condition."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.api.conditions import POD_SCHEDULED, find_condition, pod_priority
from scheduler.api.owners import controller_of
from scheduler.cache.state import ClusterState
from scheduler.cycle.rivals.pending import YIELDING
from scheduler.explain import places
from scheduler.explain.pending import MAX_NAMES, shape_id
from scheduler.explain.pod_view import PENDING, SCHEDULED
from scheduler.explain.views import PendingGroup, PodView

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterable, Sequence

    from scheduler.api.objects import Pod

REPORTED: Final = "reported"
"""The source of a view that was read from a pod's status."""
UNTRIED: Final = "untried"
"""The state of a pending pod on which its scheduler has reported nothing."""


def report_of(pod: Pod) -> str:
    """Return the reason that a pending pod's status gives, or "" if there is none."""
    if gates := pod.spec.scheduling_gates:
        return f"waiting for scheduling gates: [{' '.join(gate.name for gate in gates)}]"
    condition = find_condition(pod, POD_SCHEDULED)
    # The API server sets SchedulingGated, which stays after the last gate is removed.
    if pod.spec.node_name or condition is None or condition.status != "False" or condition.reason == "SchedulingGated":
        return ""
    return condition.message or condition.reason


def is_yielding(pod: Pod) -> bool:
    """Return whether a pending pod's status says that Berth has a node for it, and waits for another scheduler."""
    condition = find_condition(pod, POD_SCHEDULED)
    return bool(report_of(pod)) and condition is not None and condition.reason == YIELDING


def reported_pod(pod: Pod) -> PodView:
    """Return the view of a pod, without a queue history or attempts."""
    return PodView(
        pod=_key(pod),
        uid=pod.metadata.uid,
        state=SCHEDULED if pod.spec.node_name else PENDING,
        profile=pod.spec.scheduler_name,
        node=pod.spec.node_name,
        priority=pod_priority(pod),
        created=pod.metadata.creation_timestamp or "",
    )


def reported_groups(pods: Iterable[Pod]) -> list[PendingGroup]:
    """Group pending pods by scheduler, controller, shape and state."""
    state = ClusterState()
    members: dict[Hashable, list[Pod]] = {}
    shapes: dict[Hashable, str] = {}
    for pod in sorted(pods, key=lambda pod: (pod.metadata.creation_timestamp or "", pod.metadata.name)):
        try:
            info = state.info(pod)
        except Exception:  # Berth could not schedule this pod, but its own scheduler's report still holds.
            same: Hashable = pod.metadata.uid
            shape = ""
        else:
            same, shape = (info.shape.shared.body, info.group), shape_id(info)
        key = pod.metadata.namespace, pod.spec.scheduler_name, _owner(pod), _state(pod), same
        members.setdefault(key, []).append(pod)
        shapes.setdefault(key, shape)
    return [_group(shapes[key], alike) for key, alike in members.items()]


def _group(shape: str, pods: Sequence[Pod]) -> PendingGroup:
    oldest = pods[0]
    return PendingGroup(
        shape=shape,
        profile=oldest.spec.scheduler_name,
        cause=report_of(oldest) or f"{oldest.spec.scheduler_name} has reported nothing",
        plugins=("SchedulingGates",) if oldest.spec.scheduling_gates else (),
        count=len(pods),
        queues={_state(oldest): len(pods)},
        example=_key(oldest),
        owner=_owner(oldest),
        pods=tuple(map(_key, pods[:MAX_NAMES])),
        oldest=oldest.metadata.creation_timestamp or "",
        source=REPORTED,
    )


def _state(pod: Pod) -> str:
    if pod.spec.scheduling_gates:
        return places.GATED
    if is_yielding(pod):
        return places.BINDING
    return places.UNSCHEDULABLE if report_of(pod) else UNTRIED


def _owner(pod: Pod) -> str:
    owner = controller_of(pod.metadata)
    return f"{owner.kind}/{owner.name}" if owner is not None else ""


def _key(pod: Pod) -> str:
    return f"{pod.metadata.namespace}/{pod.metadata.name}"
