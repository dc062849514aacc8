"""Derives cluster events from changes to pods and nodes (pkg/scheduler/framework/events.go)."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.framework.events import ActionType, ClusterEvent, EventResource

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.api.objects import Node
    from scheduler.cache.pods import PodInfo

ASSIGNED_POD_ADD: Final = ClusterEvent(EventResource.ASSIGNED_POD, ActionType.ADD)
ASSIGNED_POD_UPDATE: Final = ClusterEvent(EventResource.ASSIGNED_POD, ActionType.UPDATE)
ASSIGNED_POD_DELETE: Final = ClusterEvent(EventResource.ASSIGNED_POD, ActionType.DELETE)
UNSCHEDULED_POD_ADD: Final = ClusterEvent(EventResource.UNSCHEDULED_POD, ActionType.ADD)
UNSCHEDULED_POD_UPDATE: Final = ClusterEvent(EventResource.UNSCHEDULED_POD, ActionType.UPDATE)
UNSCHEDULED_POD_DELETE: Final = ClusterEvent(EventResource.UNSCHEDULED_POD, ActionType.DELETE)
NODE_ADD: Final = ClusterEvent(EventResource.NODE, ActionType.ADD)
NODE_DELETE: Final = ClusterEvent(EventResource.NODE, ActionType.DELETE)

_GENERIC_UPDATE: Final = {
    resource: ClusterEvent(resource, ActionType.UPDATE)
    for resource in (EventResource.ASSIGNED_POD, EventResource.TARGET_POD, EventResource.UNSCHEDULED_POD)
}
"""By resource, the event for an update that changed no field relevant to scheduling."""


def pod_events(old: PodInfo, new: PodInfo, *, target: bool) -> list[ClusterEvent]:
    """Return the events for a pod update. `target` means that the updated pod is the one being requeued."""
    if new.node_name:
        resource = EventResource.ASSIGNED_POD
    else:
        resource = EventResource.TARGET_POD if target else EventResource.UNSCHEDULED_POD
    same_claims = old.claim_statuses == new.claim_statuses and old.extended_claim_status == new.extended_claim_status
    if same_claims and old.shape is new.shape and old.usage is new.usage and old.gates == new.gates:
        return [_GENERIC_UPDATE[resource]]
    actions = []
    if old.shape.labels != new.shape.labels:
        actions.append(ActionType.UPDATE_POD_LABEL)
    if old.usage is not new.usage:
        before, after = old.usage.in_thousandths(), new.usage.in_thousandths()
        if _less(after, before):
            actions.append(ActionType.UPDATE_POD_SCALE_DOWN)
        if _less(before, after):
            actions.append(ActionType.UPDATE_POD_SCALE_UP)
    if old.gates and not new.gates:
        actions.append(ActionType.UPDATE_POD_SCHEDULING_GATES_ELIMINATED)
    if len(old.shape.pod.spec.tolerations) != len(new.shape.pod.spec.tolerations):
        actions.append(ActionType.UPDATE_POD_TOLERATION)
    if not same_claims:
        actions.append(ActionType.UPDATE_POD_GENERATED_RESOURCE_CLAIM)
    return [ClusterEvent(resource, action) for action in actions or (ActionType.UPDATE,)]


def node_events(old: Node, new: Node) -> list[ClusterEvent]:
    """Return the events for a node update: none if no field relevant to scheduling changed."""
    actions = []
    if old.spec.unschedulable and not new.spec.unschedulable:
        actions.append(ActionType.UPDATE_NODE_TAINT)
    if old.status.allocatable != new.status.allocatable:
        actions.append(ActionType.UPDATE_NODE_ALLOCATABLE)
    if old.metadata.labels != new.metadata.labels:
        actions.append(ActionType.UPDATE_NODE_LABEL)
    if old.spec.taints != new.spec.taints:
        actions.append(ActionType.UPDATE_NODE_TAINT)
    if _conditions(old) != _conditions(new):
        actions.append(ActionType.UPDATE_NODE_CONDITION)
    if old.metadata.annotations != new.metadata.annotations:
        actions.append(ActionType.UPDATE_NODE_ANNOTATION)
    if old.status.declared_features != new.status.declared_features:
        actions.append(ActionType.UPDATE_NODE_DECLARED_FEATURE)
    return [ClusterEvent(EventResource.NODE, action) for action in actions]


def _less(smaller: Mapping[str, int], larger: Mapping[str, int]) -> bool:
    """Return whether any resource in `larger` is lower in `smaller`, or missing from it."""
    return any(resource not in smaller or smaller[resource] < amount for resource, amount in larger.items())


def _conditions(node: Node) -> dict[str, str]:
    return {condition.type: condition.status for condition in node.status.conditions}
