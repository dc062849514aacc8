"""The queueing hints of DynamicResources."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.devices.barriers import has_node_feature
from scheduler.devices.rules import BASE_RULES
from scheduler.framework.events import ActionType, EventHint, EventResource, QueueingHint
from scheduler.plugins.dynamic_resources.claims import ClaimError, claims_of
from scheduler.plugins.dynamic_resources.kinds import TAINT_RULES

if TYPE_CHECKING:
    from scheduler.api.devices import ResourceClaim
    from scheduler.api.node import Node
    from scheduler.cache.objects import ObjectStore
    from scheduler.cache.pods import PodInfo
    from scheduler.devices.rules import Rules


class DeviceHints:
    """The hint functions. `objects` provides the claims."""

    def __init__(self, objects: ObjectStore, rules: Rules = BASE_RULES) -> None:
        self._objects = objects
        self._rules = rules

    def events(self) -> list[EventHint]:
        """Return the events that may help a pod."""
        node = ActionType.ADD | ActionType.UPDATE_NODE_LABEL | ActionType.UPDATE_NODE_ALLOCATABLE
        written = ActionType.ADD | ActionType.UPDATE
        events = [
            EventHint(EventResource.NODE, node),
            EventHint(EventResource.RESOURCE_CLAIM, ActionType.ALL, self.after_claim_change, per_pod=True),
            EventHint(EventResource.TARGET_POD, ActionType.UPDATE_POD_GENERATED_RESOURCE_CLAIM, self.after_pod_update),
            EventHint(EventResource.DEVICE_CLASS, written),
            EventHint(EventResource.RESOURCE_SLICE, written),
            EventHint(TAINT_RULES, ActionType.UPDATE | ActionType.DELETE),
        ]
        if self._rules.optional_node_operations:
            declared = ActionType.UPDATE_NODE_DECLARED_FEATURE
            events.append(EventHint(EventResource.NODE, declared, self.after_features_change))
        return events

    def after_features_change(self, _pod: PodInfo, old: Node | None, new: Node) -> QueueingHint:
        """Queue if the node has begun to declare the feature that `skipNodeOperations` needs."""
        return QueueingHint(has_node_feature(new) and not (old is not None and has_node_feature(old)))

    def after_claim_change(self, pod: PodInfo, old: ResourceClaim | None, new: ResourceClaim | None) -> QueueingHint:
        """Queue if devices were freed, or if one of the pod's own claims appeared or changed its status."""
        was_allocated = old is not None and old.status.allocation is not None
        if new is None:
            return QueueingHint(was_allocated)
        claims = self._claims(pod)
        if claims is None:
            return QueueingHint.SKIP
        if was_allocated and new.status.allocation is None:
            return QueueingHint.QUEUE
        is_own = any(claim.metadata.uid == new.metadata.uid for claim in claims)
        return QueueingHint(is_own and (old is None or old.status != new.status))

    def after_pod_update(self, _pod: PodInfo, _old: PodInfo, new: PodInfo) -> QueueingHint:
        """Queue once all of the pod's generated claims exist."""
        return QueueingHint(self._claims(new) is not None)

    def _claims(self, pod: PodInfo) -> list[ResourceClaim] | None:
        try:
            return claims_of(pod, self._objects)
        except ClaimError:
            return None
