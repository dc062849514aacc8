"""Counts the unallocated devices of a cluster, for `--fill`."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING

from scheduler.client.kinds import DEVICE_CLASSES, RESOURCE_CLAIMS, RESOURCE_SLICES
from scheduler.devices.selectors import SelectorCache, SelectorError
from scheduler.simulate.devices.claims import alternatives, owning_pod, used_claims

if TYPE_CHECKING:
    from collections.abc import Container, Iterable, Iterator, Sequence

    from scheduler.api.devices import Device, DeviceRequestAllocationResult, ResourceClaim
    from scheduler.api.objects import Pod
    from scheduler.client.memory import MemoryCluster


class DeviceStock:
    """The devices that no claim held when it was created. Taints, counters and constraints are not considered."""

    def __init__(self, cluster: MemoryCluster) -> None:
        taken = {
            (each.driver, each.pool, each.device)
            for claim in cluster.list(RESOURCE_CLAIMS)
            for each in held_devices(claim)
            if each.share_id is None
        }
        specs = sorted((each.spec for each in cluster.list(RESOURCE_SLICES)), key=lambda spec: spec.pool.generation)
        latest = {(spec.driver, spec.pool.name): spec.pool.generation for spec in specs}
        self._cluster = cluster
        self._selectors = SelectorCache()
        self._free = [
            (spec.node_name or device.node_name or "", spec.driver, device)
            for spec in specs
            if spec.pool.generation == latest[spec.driver, spec.pool.name]
            for device in spec.devices
            if (spec.driver, spec.pool.name, device.name) not in taken
        ]

    def by_node(self, claims: Sequence[ResourceClaim], nodes: Container[str]) -> Counter[str]:
        """Count the free devices that the claims' requests select, by node.

        Devices without a node name are under "".
        """
        wanted = set(self._expressions(claims))
        return Counter(
            node
            for node, driver, device in self._free
            if (not node or node in nodes) and any(self._matches(each, driver, device) for each in wanted)
        )

    def _expressions(self, claims: Sequence[ResourceClaim]) -> Iterator[tuple[str, ...]]:
        for request in (each for claim in claims for ways in alternatives(claim.spec) for each in ways):
            if (device_class := self._cluster.get(DEVICE_CLASSES, "", request.device_class_name)) is not None:
                yield tuple(
                    each.cel.expression for each in (*device_class.spec.selectors, *request.selectors) if each.cel
                )

    def _matches(self, expressions: Iterable[str], driver: str, device: Device) -> bool:
        try:
            return all(self._selectors.matches(each, driver, device, lambda: None) for each in expressions)
        except SelectorError:
            return False


def own_claims(cluster: MemoryCluster, pod: Pod) -> list[ResourceClaim]:
    """Return the claims that were generated for a pod and hold devices."""
    claims = (cluster.get(RESOURCE_CLAIMS, pod.metadata.namespace, name) for name in used_claims(pod))
    return [claim for claim in claims if claim is not None and owning_pod(claim) and any(held_devices(claim))]


def held_devices(claim: ResourceClaim) -> Iterator[DeviceRequestAllocationResult]:
    """Yield the devices that are allocated to a claim, except those with admin access, which others can still use."""
    allocation = claim.status.allocation
    return (each for each in (allocation.devices.results if allocation else ()) if not each.admin_access)
