"""Queueing hints for VolumeZone (volumezone/volume_zone.go, isSchedulableAfter*)."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.api.claims import WAIT_FOR_FIRST_CONSUMER
from scheduler.framework.events import ActionType, EventHint, EventResource, QueueingHint
from scheduler.framework.vector.volume_topology import topologies

if TYPE_CHECKING:
    from scheduler.api.objects import PersistentVolume, PersistentVolumeClaim, StorageClass
    from scheduler.cache.pods import PodInfo


def after_class_added(pod: PodInfo, old: StorageClass | None, new: StorageClass) -> QueueingHint:
    """Requeue if the class is WaitForFirstConsumer."""
    del pod, old
    return _queue_if(new.volume_binding_mode == WAIT_FOR_FIRST_CONSUMER)


def after_claim_change(pod: PodInfo, old: PersistentVolumeClaim | None, new: PersistentVolumeClaim) -> QueueingHint:
    """Requeue if the pod uses the claim."""
    del old
    needs, meta = pod.shape.volumes, new.metadata
    return _queue_if(needs is not None and meta.namespace == pod.namespace and meta.name in needs.claims)


def after_volume_change(pod: PodInfo, old: PersistentVolume | None, new: PersistentVolume) -> QueueingHint:
    """Requeue if the volume is new or its topology labels changed."""
    del pod
    return _queue_if(old is None or topologies(old) != topologies(new))


EVENTS: Final = (
    EventHint(EventResource.STORAGE_CLASS, ActionType.ADD, after_class_added),
    EventHint(EventResource.NODE, ActionType.ADD | ActionType.UPDATE_NODE_LABEL),
    EventHint(EventResource.PERSISTENT_VOLUME_CLAIM, ActionType.ADD | ActionType.UPDATE, after_claim_change),
    EventHint(EventResource.PERSISTENT_VOLUME, ActionType.ADD | ActionType.UPDATE, after_volume_change),
)


def _queue_if(condition: bool) -> QueueingHint:
    return QueueingHint.QUEUE if condition else QueueingHint.SKIP
