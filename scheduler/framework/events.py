"""Cluster events and queueing hints (k8s.io/kube-scheduler/framework/types.go).

A plugin registers the events that may make a rejected pod schedulable. A hint function inspects the event's old and new
object and decides whether to requeue the pod.
"""

from __future__ import annotations

import enum
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, Final

import msgspec

if TYPE_CHECKING:
    from scheduler.api.kinds import Kind
    from scheduler.cache.pods import PodInfo


class ActionType(enum.IntFlag):
    """Flags for the kinds of change to an object."""

    NONE = 0
    ADD = 1 << 0
    DELETE = 1 << 1
    UPDATE_NODE_ALLOCATABLE = 1 << 2
    UPDATE_NODE_LABEL = 1 << 3
    UPDATE_NODE_TAINT = 1 << 4
    UPDATE_NODE_CONDITION = 1 << 5
    UPDATE_NODE_ANNOTATION = 1 << 6
    UPDATE_NODE_DECLARED_FEATURE = 1 << 7
    UPDATE_NODE_PREEMPTION_POLICY = 1 << 8
    UPDATE_POD_LABEL = 1 << 9
    UPDATE_POD_SCALE_DOWN = 1 << 10
    UPDATE_POD_SCALE_UP = 1 << 11
    UPDATE_POD_TOLERATION = 1 << 12
    UPDATE_POD_SCHEDULING_GATES_ELIMINATED = 1 << 13
    UPDATE_POD_GENERATED_RESOURCE_CLAIM = 1 << 14
    UPDATE = (1 << 15) - 1 - 3
    ALL = (1 << 15) - 1


_ACTION_WORDS: Final = {
    ActionType.ADD: "Add",
    ActionType.DELETE: "Delete",
    ActionType.UPDATE_NODE_ALLOCATABLE: "UpdateNodeAllocatable",
    ActionType.UPDATE_NODE_LABEL: "UpdateNodeLabel",
    ActionType.UPDATE_NODE_TAINT: "UpdateNodeTaint",
    ActionType.UPDATE_NODE_CONDITION: "UpdateNodeCondition",
    ActionType.UPDATE_NODE_ANNOTATION: "UpdateNodeAnnotation",
    ActionType.UPDATE_NODE_DECLARED_FEATURE: "UpdateNodeDeclaredFeature",
    ActionType.UPDATE_NODE_PREEMPTION_POLICY: "UpdateNodePreemptionPolicy",
    ActionType.UPDATE_POD_LABEL: "UpdatePodLabel",
    ActionType.UPDATE_POD_SCALE_DOWN: "UpdatePodScaleDown",
    ActionType.UPDATE_POD_SCALE_UP: "UpdatePodScaleUp",
    ActionType.UPDATE_POD_TOLERATION: "UpdatePodToleration",
    ActionType.UPDATE_POD_SCHEDULING_GATES_ELIMINATED: "UpdatePodSchedulingGatesEliminated",
    ActionType.UPDATE_POD_GENERATED_RESOURCE_CLAIM: "UpdatePodGeneratedResourceClaim",
    ActionType.UPDATE: "Update",
    ActionType.ALL: "All",
}


class EventResource(enum.StrEnum):
    """The kinds of object that events are about."""

    POD = "Pod"
    ASSIGNED_POD = "AssignedPod"
    UNSCHEDULED_POD = "UnscheduledPod"
    TARGET_POD = "TargetPod"
    NODE = "Node"
    PERSISTENT_VOLUME = "PersistentVolume"
    PERSISTENT_VOLUME_CLAIM = "PersistentVolumeClaim"
    CSI_NODE = "storage.k8s.io/CSINode"
    CSI_DRIVER = "storage.k8s.io/CSIDriver"
    VOLUME_ATTACHMENT = "storage.k8s.io/VolumeAttachment"
    CSI_STORAGE_CAPACITY = "storage.k8s.io/CSIStorageCapacity"
    STORAGE_CLASS = "storage.k8s.io/StorageClass"
    RESOURCE_CLAIM = "resource.k8s.io/ResourceClaim"
    RESOURCE_SLICE = "resource.k8s.io/ResourceSlice"
    DEVICE_CLASS = "resource.k8s.io/DeviceClass"
    WILDCARD = "*"

    @classmethod
    def of(cls, key: str) -> EventResource:
        """Return the one resource for a `Kind.key`, creating it if it is not listed above."""
        if key not in _BY_KEY:
            member = _BY_KEY[key] = str.__new__(cls, key)
            member._name_ = member._value_ = key
        return _BY_KEY[key]


_BY_KEY: Final = {resource.value.rsplit("/", 1)[-1]: resource for resource in EventResource}


class ClusterEvent:
    """A resource kind and an action. Treat it as immutable.

    `label` is its name in metrics and logs, such as "NodeAdd" or "AssignedPodDelete" (ClusterEvent.Label).
    """

    __slots__ = ("_hash", "action", "label", "resource")

    def __init__(self, resource: EventResource, action: ActionType, custom_label: str = "") -> None:
        self.resource = resource
        self.action = action
        self.label = custom_label or f"{resource}{_ACTION_WORDS.get(action, '')}"
        self._hash = hash((self.label, int(action)))  # hashing enums takes a microsecond

    def __hash__(self) -> int:
        return self._hash

    def __eq__(self, other: object) -> bool:
        if self is other:
            return True
        return (
            isinstance(other, ClusterEvent)
            and self.label == other.label
            and self.resource is other.resource
            and self.action == other.action
        )

    def __repr__(self) -> str:
        return f"ClusterEvent({self.label})"


class OfProfile(msgspec.Struct, frozen=True):
    """The object of an event that affects all pods of the profile with this scheduler name."""

    name: str


class QueueingHint(enum.IntEnum):
    """Whether an event should requeue a pod."""

    SKIP = 0
    QUEUE = 1


HintFunction = Callable[["PodInfo", Any, Any], QueueingHint]
"""(waiting pod, old object or None, new object or None) -> hint.

Node events carry `api.Node`, pod events `PodInfo`, and others the API struct of their kind. Out-of-tree hints run for
each pod. In-tree hints run once per shape, so they may read only the shape, except for TARGET_POD events.
"""


class EventHint(msgspec.Struct, frozen=True):
    """An event that a plugin registers. Without a hint function, every such event requeues the pod."""

    resource: EventResource | Kind[Any]
    actions: ActionType
    hint: HintFunction | None = None
    per_pod: bool = False
    """Runs an in-tree hint for each pod, so that it may read fields outside the shape, such as claim names."""
