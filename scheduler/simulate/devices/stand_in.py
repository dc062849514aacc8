"""Simulates the resource-claim controller and the device drivers for an in-memory cluster."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.devices import AllocatedDeviceStatus, DeviceCondition
from scheduler.client.kinds import PODS, RESOURCE_CLAIMS
from scheduler.simulate.devices.claims import refers_to, released, used_claims
from scheduler.simulate.findings import Finding, FindingKind

if TYPE_CHECKING:
    from scheduler.api.devices import ResourceClaim
    from scheduler.api.objects import Pod
    from scheduler.client.memory import MemoryCluster


class DeviceStandIn:
    """Frees the devices of deleted pods, and meets binding conditions at once.

    Create it after the scheduler is connected, which configures the informers, and before the cluster syncs.
    """

    def __init__(self, cluster: MemoryCluster) -> None:
        self._cluster = cluster
        self._assumed: dict[str, set[str]] = {}
        """The binding conditions that were set, by driver."""
        for claim in cluster.list(RESOURCE_CLAIMS):
            self._claim_changed(None, claim)
        cluster.informer(RESOURCE_CLAIMS).add_handler(self._claim_changed)
        cluster.informer(PODS).add_handler(self._pod_changed)

    def findings(self) -> list[Finding]:
        """Return a note for each driver whose binding conditions were assumed."""
        return [
            Finding(
                FindingKind.NOTE,
                f"driver {driver}",
                f"its binding conditions ({', '.join(sorted(types))}) are assumed to be met at once",
            )
            for driver, types in sorted(self._assumed.items())
        ]

    def _pod_changed(self, old: Pod | None, new: Pod | None) -> None:
        if old is None or new is not None:
            return
        for name in used_claims(old):
            if (claim := self._cluster.get(RESOURCE_CLAIMS, old.metadata.namespace, name)) is None:
                continue
            if (after := released(claim, lambda reference: refers_to(reference, old))) is None:
                self._cluster.delete(RESOURCE_CLAIMS, old.metadata.namespace, name)
            elif after is not claim:
                self._cluster.put(after)

    def _claim_changed(self, _old: ResourceClaim | None, new: ResourceClaim | None) -> None:
        # A later change may already be stored and wait for its delivery.
        claim = new and self._cluster.get(RESOURCE_CLAIMS, new.metadata.namespace, new.metadata.name)
        if claim is None or claim.status.allocation is None:
            return
        devices = {(each.driver, each.pool, each.device): each for each in claim.status.devices}
        changed = False
        for result in claim.status.allocation.devices.results:
            key = result.driver, result.pool, result.device
            device = devices.get(key) or AllocatedDeviceStatus(driver=key[0], pool=key[1], device=key[2])
            met = {each.type for each in device.conditions if each.status == "True"}
            unmet = [name for name in result.binding_conditions if name not in met]
            if unmet and met.isdisjoint(result.binding_failure_conditions):
                others = (each for each in device.conditions if each.type not in unmet)
                added = (DeviceCondition(type=name, status="True", reason="Simulated") for name in unmet)
                devices[key] = replace(device, conditions=(*others, *added))
                self._assumed.setdefault(result.driver, set()).update(unmet)
                changed = True
        if changed:
            self._cluster.put(replace(claim, status=replace(claim.status, devices=tuple(devices.values()))))
