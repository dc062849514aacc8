"""Extended resources that are backed by a DeviceClass, and so are handed out as devices."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.devices.classes import IMPLICIT_PREFIX as IMPLICIT_PREFIX
from scheduler.devices.classes import KIND as KIND
from scheduler.devices.classes import class_for

if TYPE_CHECKING:
    from scheduler.cache.objects import ObjectStore


def is_backed(resource: str, objects: ObjectStore) -> bool:
    """Return whether a DeviceClass backs the resource, by its extendedResourceName or by its own name."""
    return class_for(resource, objects) is not None
