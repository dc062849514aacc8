"""The public API for plugins that read the free capacity of DRA devices. See docs/plugins.md."""

from scheduler.api.devices import DeviceClass, ExactDeviceRequest, ResourceClaim
from scheduler.devices.classes import class_for, may_be_backed
from scheduler.devices.free import WHOLE, DeviceMatch, DeviceRequests, DeviceRoom, FreeDevice, FreeDevices, free_devices
from scheduler.plugins.dynamic_resources.kinds import CLAIMS, CLASSES
from scheduler.plugins.dynamic_resources.kinds import WATCHES as DEVICE_KINDS

__all__ = [
    "CLAIMS",
    "CLASSES",
    "DEVICE_KINDS",
    "WHOLE",
    "DeviceClass",
    "DeviceMatch",
    "DeviceRequests",
    "DeviceRoom",
    "ExactDeviceRequest",
    "FreeDevice",
    "FreeDevices",
    "ResourceClaim",
    "class_for",
    "free_devices",
    "may_be_backed",
]
