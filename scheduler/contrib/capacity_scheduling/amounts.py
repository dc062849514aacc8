"""Resource amounts as quotas count them (scheduler-plugins, pkg/capacityscheduling)."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.sdk.resources import parse_quantity

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.sdk import PodInfo

Amounts = dict[str, int]
"""Milli-CPU, bytes and counts by resource name."""

_MEMO_KEY: Final = "CapacityScheduling"
LARGEST: Final = 2**63 - 1


def parsed(resources: Mapping[str, str]) -> Amounts:
    """Return the amounts of a resource list, rounded up and limited to int64. Raises QuantityError."""
    amounts = {}
    for name, text in resources.items():
        quantity = parse_quantity(text)
        if abs(quantity.approximate()) * (1000 if name == "cpu" else 1) >= LARGEST:
            amounts[name] = quantity.sign * LARGEST
        else:
            amounts[name] = quantity.milli_value() if name == "cpu" else quantity.value()
    return amounts


def add(total: Amounts, more: Amounts, sign: int = 1) -> None:
    """Add (sign 1) or subtract (-1) amounts in place."""
    for name, amount in more.items():
        total[name] = total.get(name, 0) + sign * amount


def requests_of(pod: PodInfo) -> Amounts:
    """Return what a pod counts against its quota. The result is shared, so do not modify it.

    Unlike `pod.usage`, this treats sidecars as ordinary init containers and ignores pod-level requests.
    """
    requests: Amounts | None = pod.shape.common.get(_MEMO_KEY)
    if requests is None:
        spec, requests = pod.shape.pod.spec, {}
        for container in spec.containers:
            add(requests, parsed(container.resources.requests))
        for container in spec.init_containers:
            for name, amount in parsed(container.resources.requests).items():
                requests[name] = max(requests.get(name, 0), amount)
        add(requests, parsed(spec.overhead))
        pod.shape.common[_MEMO_KEY] = requests
    return requests
