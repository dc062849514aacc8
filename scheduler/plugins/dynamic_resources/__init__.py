"""The DynamicResources plugin."""

from scheduler.plugins.dynamic_resources.extended import device_resources
from scheduler.plugins.dynamic_resources.plugin import NAME, DynamicResources, make, refusal

__all__ = ["NAME", "DynamicResources", "device_resources", "make", "refusal"]
