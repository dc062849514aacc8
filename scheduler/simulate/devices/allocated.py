"""Adds to each decision the devices that were allocated to its pod."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.client.kinds import PODS, RESOURCE_CLAIMS
from scheduler.simulate.decisions import AllocatedDevice
from scheduler.simulate.devices.claims import used_claims

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.client.memory import MemoryCluster
    from scheduler.simulate.decisions import PodDecision


def with_devices(cluster: MemoryCluster, decisions: Sequence[PodDecision]) -> Sequence[PodDecision]:
    """Return the decisions with `devices` set from the end state. Pods that share a claim list the same devices."""
    if not cluster.list(RESOURCE_CLAIMS):
        return decisions
    return [replace(each, devices=tuple(_devices(cluster, each.pod))) if each.node else each for each in decisions]


def _devices(cluster: MemoryCluster, key: str) -> Iterator[AllocatedDevice]:
    namespace, _, name = key.partition("/")
    pod = cluster.get(PODS, namespace, name)
    for claim_name in dict.fromkeys(used_claims(pod)) if pod is not None else ():
        claim = cluster.get(RESOURCE_CLAIMS, namespace, claim_name)
        if claim is not None and claim.status.allocation is not None:
            for result in claim.status.allocation.devices.results:
                yield AllocatedDevice(claim_name, result.request, result.driver, result.pool, result.device)
