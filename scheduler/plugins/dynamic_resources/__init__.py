"""The DynamicResources plugin."""

from scheduler.plugins.dynamic_resources.plugin import NAME, DynamicResources, device_resources, make, refusal

__all__ = ["NAME", "DynamicResources", "device_resources", "make", "refusal"]
