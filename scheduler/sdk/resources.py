"""Quantities, resource names and QoS classes, for plugins.

- `parse_quantity("1.5Gi")` returns a `Quantity`, or raises `QuantityError`. It has `value()` and `milli_value()`, both
  rounded up, and supports `+`, `-` and comparisons. `quantity_value(text)` and `milli_value(text)` are shortcuts.
- `QuantityText` annotates a quantity in a msgspec struct, where a JSON number is then accepted too. `ResourceList`
  annotates a map of them.
- `exact_quantity(resource, amount)` formats milli-CPU, bytes or a count.
- `Container` is an entry of `pod.spec.containers` or `init_containers`. Its requests and limits are texts.
- `is_native(name)` and `is_huge_pages(name)` classify resource names.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Literal

from scheduler.api.meta import QuantityText, ResourceList
from scheduler.api.pod import Container
from scheduler.api.quantity import Quantity, QuantityError, milli_value
from scheduler.api.quantity import parse as parse_quantity
from scheduler.api.quantity import value as quantity_value
from scheduler.api.quantity_display import exact_quantity
from scheduler.api.resource_names import CPU, MEMORY, is_huge_pages, is_native, is_pod_level, is_scalar

if TYPE_CHECKING:
    from scheduler.api.meta import ResourceRequirements
    from scheduler.api.pod import Pod

__all__ = [
    "Container",
    "QosClass",
    "Quantity",
    "QuantityError",
    "QuantityText",
    "ResourceList",
    "exact_quantity",
    "is_huge_pages",
    "is_native",
    "is_scalar",
    "milli_value",
    "parse_quantity",
    "qos_class",
    "quantity_value",
]

QosClass = Literal["Guaranteed", "Burstable", "BestEffort"]


def qos_class(pod: Pod) -> QosClass:
    """Return the QoS class of a Pod, such as `cycle.shape.pod`. Pod-level resources override the containers'.

    Source: k8s.io/kubernetes pkg/apis/core/v1/helper/qos/qos.go.
    """
    spec, whole = pod.spec, pod.spec.resources
    parts: list[ResourceRequirements]
    if whole is not None and any(map(is_pod_level, (*whole.requests, *whole.limits))):
        parts = [whole]
    else:
        parts = [container.resources for container in (*spec.init_containers, *spec.containers)]
    classes = {_class_of(part, name) for part in parts for name in (CPU, MEMORY)}
    if len(classes) > 1:
        return "Burstable"
    return classes.pop() if classes else "BestEffort"


def _class_of(resources: ResourceRequirements, name: str) -> QosClass:
    request = parse_quantity(resources.requests.get(name, "0"))
    if request != parse_quantity(resources.limits.get(name, "0")):
        return "Burstable"
    return "Guaranteed" if request.milli_value() else "BestEffort"
