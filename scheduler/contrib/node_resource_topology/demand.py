"""A pod's NUMA requests (scheduler-plugins pkg/util/resource.go, pkg/noderesourcetopology/resourcerequests)."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from scheduler.sdk.resources import is_huge_pages, is_native, parse_quantity, qos_class

if TYPE_CHECKING:
    from collections.abc import Container, Mapping

    from scheduler import sdk

Requests = tuple[tuple[str, int], ...]
"""(resource, amount) in milli-CPU, bytes and counts, sorted by resource."""

_MAX_AMOUNT: Final = 1 << 56
"""A hundred times this amount still fits in 64 bits."""


class Part(NamedTuple):
    """Requests that must be aligned together: a container's, or those of the whole pod."""

    kind: Literal["pod", "app", "init", "sidecar"]
    name: str
    requests: Requests


class Demand(NamedTuple):
    """A pod's requests for both scopes. `containers` starts with the init containers. `exempt` pods fit everywhere."""

    whole: Part
    containers: tuple[Part, ...]
    guaranteed: bool
    exempt: bool

    def parts(self, scope: str) -> tuple[Part, ...]:
        """Return what the topology manager aligns in this scope, in its order."""
        return (self.whole,) if scope == "pod" else self.containers

    def is_counted(self, resource: str) -> bool:
        """Return whether a cell must have the requested amount. Otherwise it only has to report the resource."""
        return self.guaranteed or not (resource in ("cpu", "memory") or is_huge_pages(resource))

    def exclusive(self, part: Part, reported: Container[str]) -> Requests:
        """Return the requests of a container that the kubelet pins for the pod's whole life."""
        if part.kind == "init":
            return ()
        return tuple(request for request in part.requests if self._is_pinned(*request, reported))

    def has_exclusive(self, reported: Container[str]) -> bool:
        """Return whether the kubelet pins anything, on a node whose zones report these resources."""
        return any(self.exclusive(part, reported) for part in self.containers)

    def _is_pinned(self, resource: str, amount: int, reported: Container[str]) -> bool:
        if not is_native(resource):
            return resource in reported
        if not (self.guaranteed and amount):
            return False
        return amount % 1000 == 0 if resource == "cpu" else resource == "memory" or is_huge_pages(resource)


def amount_of(resource: str, text: str) -> int:
    """Return a quantity in milli-CPU, bytes or a count, limited to 0..2^56. Raises QuantityError."""
    quantity = parse_quantity(text)
    if quantity <= parse_quantity("0"):
        return 0
    if parse_quantity(f"{_MAX_AMOUNT}{'m' if resource == 'cpu' else ''}") <= quantity:
        return _MAX_AMOUNT
    return quantity.milli_value() if resource == "cpu" else quantity.value()


def demand_of(shape: sdk.PodShape) -> Demand:
    """Return the demand of a shape's pods."""
    found: Demand | None = shape.common.get(__name__)
    if found is None:
        found = shape.common[__name__] = _demand(shape.pod)
    return found


def _demand(pod: sdk.Pod) -> Demand:
    spec, qos = pod.spec, qos_class(pod)
    init = [
        Part("sidecar" if each.restart_policy == "Always" else "init", each.name, _requests(each.resources.requests))
        for each in spec.init_containers
    ]
    apps = [Part("app", each.name, _requests(each.resources.requests)) for each in spec.containers]
    total: Counter[str] = Counter()
    for part in apps:
        total.update(dict(part.requests))
    for part in init:  # As in scheduler-plugins, a sidecar counts like any init container.
        for resource, amount in part.requests:
            total[resource] = max(total[resource], amount)
    has_devices = not all(map(is_native, total))
    total.update(dict(_requests(spec.overhead)))
    whole = Part("pod", "", tuple(sorted((name, min(amount, _MAX_AMOUNT)) for name, amount in total.items())))
    return Demand(whole, (*init, *apps), qos == "Guaranteed", qos == "BestEffort" and not has_devices)


def _requests(texts: Mapping[str, str]) -> Requests:
    return tuple(sorted((resource, amount_of(resource, text)) for resource, text in texts.items()))
