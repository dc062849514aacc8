"""Reduces a pod to its shape: the resources and devices that it needs, and the nodes that it may use."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, NamedTuple

import msgspec

from scheduler import sdk
from scheduler.sdk.devices import CLAIMS, ExactDeviceRequest, may_be_backed

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.sdk.devices import ResourceClaim

_BITS: Final = 5
"""The significant bits of CPU and memory requests in the mix, so that nearly equal pods count as one shape."""
_MAX_NEEDS: Final = 8
_MAX_RULES: Final = 4096
"""Bytes of node rules. A larger shape stays out of the mix, where it would slow down other tenants' pods."""
_MEMO: Final = "LeastStranded"


class Shape(NamedTuple):
    """A pod's needs. `devices` has each request as JSON with its count, and `rules` is an `EligibleNodes.key`."""

    requests: tuple[tuple[str, int], ...]
    devices: tuple[tuple[bytes, int], ...] = ()
    rules: bytes = b""

    @property
    def counts(self) -> list[int]:
        """The amount of each extended resource, and the count of each device request."""
        return [amount for name, amount in self.requests if may_be_backed(name)] + [n for _, n in self.devices]


def own_shape(pod: sdk.PodInfo, claims: Iterable[ResourceClaim]) -> Shape:
    """Return exactly what a pod with these claims takes from a node, without rules."""
    requests = tuple(sorted([item for item in pod.usage.requests.items() if item[1] > 0]))
    counts: dict[bytes, int] = {}
    for claim in claims:
        for request in claim.spec.devices.requests:
            exact = request.exactly or next(iter(request.first_available), None)
            if exact is not None and not exact.admin_access:
                key = request_key(exact)
                counts[key] = counts.get(key, 0) + (1 << 16 if exact.allocation_mode == "All" else exact.count or 1)
    return Shape(requests, tuple(counts.items()))


def mix_shape(pod: sdk.PodInfo, claims: Iterable[ResourceClaim]) -> Shape | None:
    """Return the shape under which a pod counts in the mix, or None if it needs no device or is too complex."""
    shape = own_shape(pod, claims)
    if pod.terminating or not shape.counts or len(shape.requests) + len(shape.devices) > _MAX_NEEDS:
        return None
    rules: bytes | None = pod.shape.memo.get(_MEMO)
    if rules is None:
        rules = pod.shape.memo[_MEMO] = sdk.EligibleNodes.key(pod.shape.pod)
    requests = tuple([(name, n if may_be_backed(name) else _rounded(n)) for name, n in shape.requests])
    return Shape(requests, shape.devices, rules) if len(rules) <= _MAX_RULES else None


def claim_keys(pod: sdk.PodInfo) -> list[tuple[str, str]]:
    """Return the namespace and name of each claim that a pod is known to have."""
    if not pod.shape.body.pod.spec.resource_claims:
        return []
    return [(pod.namespace, name) for name in dict.fromkeys(pod.claim_names.values()) if name]


def claims_of(pod: sdk.PodInfo, state: sdk.ClusterState) -> list[ResourceClaim]:
    """Return those of a pod's claims that exist."""
    return [claim for key in claim_keys(pod) if (claim := state.objects.get(CLAIMS.key, *key)) is not None]


def request_key(request: ExactDeviceRequest) -> bytes:
    """Return the JSON of what a request asks of each single device."""
    single = msgspec.structs.replace(request, name="", count=0, allocation_mode="ExactCount")
    return msgspec.json.encode(single, order="deterministic")


def request_of(key: bytes) -> ExactDeviceRequest:
    """Return the request for a `request_key`."""
    return msgspec.json.decode(key, type=ExactDeviceRequest)


def _rounded(amount: int) -> int:
    shift = max(amount.bit_length() - _BITS, 0)
    return amount >> shift << shift
