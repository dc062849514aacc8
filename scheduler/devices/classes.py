"""Resolves extended resources to DeviceClasses (k8s.io/dynamic-resource-allocation/deviceclass)."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.api.resource_names import is_extended
from scheduler.api.times import parse_time

if TYPE_CHECKING:
    from scheduler.api.devices import DeviceClass
    from scheduler.cache.objects import ObjectStore

KIND: Final = "DeviceClass"
IMPLICIT_PREFIX: Final = "deviceclass.resource.kubernetes.io/"


def may_be_backed(resource: str) -> bool:
    """Return whether a DeviceClass could back a resource of this name."""
    return is_extended(resource) or resource.startswith(IMPLICIT_PREFIX)


def class_for(resource: str, objects: ObjectStore) -> DeviceClass | None:
    """Return the class that backs a resource. Among several, the newest wins, and then the first by name."""
    if resource.startswith(IMPLICIT_PREFIX):
        return objects.get(KIND, "", resource.removeprefix(IMPLICIT_PREFIX))
    classes = (each for each in objects.all(KIND) if each.spec.extended_resource_name == resource)
    return min(classes, key=_precedence, default=None)


def _precedence(device_class: DeviceClass) -> tuple[float, str]:
    meta = device_class.metadata
    return -parse_time(meta.creation_timestamp) if meta.creation_timestamp else 0.0, meta.name
