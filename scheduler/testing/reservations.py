"""Reports what the Reserve plugins would reserve for a pod on each top-scoring node."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.explain.record import ReservationRecord
from scheduler.framework.runtime.reserve_permit import run_reserve, run_unreserve
from scheduler.framework.status import Code
from scheduler.plugins.dynamic_resources.plugin import DynamicResources
from scheduler.plugins.volumebinding.plugin import VolumeBinding

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.api.devices import AllocationResult
    from scheduler.cycle.algorithm import Decision
    from scheduler.framework.runtime.profile import Profile

_NOTHING: Final = ReservationRecord(str(Code.SUCCESS))


def reservations(profile: Profile, decision: Decision) -> dict[str, ReservationRecord]:
    """Return the reservations by node, unreserving each one. The result is empty if there is nothing to reserve."""
    spec = decision.cycle.shape.pod.spec
    declared = bool(spec.volumes or spec.resource_claims)
    containers = (*spec.init_containers, *spec.containers)
    # A device class may back an extended resource, whose name has a domain.
    if not declared and not any("/" in name for container in containers for name in container.resources.requests):
        return {}
    nodes = decision.cycle.state.nodes
    held = {name: _on(profile, decision, name) for name in sorted(nodes.name(row) for row in decision.best.tolist())}
    return held if declared else {name: one for name, one in held.items() if one != _NOTHING}


def _on(profile: Profile, decision: Decision, node: str) -> ReservationRecord:
    cycle = decision.cycle
    refusal = run_reserve(profile.reserve, cycle, node)
    try:
        if refusal is not None:
            return ReservationRecord(str(refusal.code), refusal.plugin, refusal.reasons)
        volumes: dict[str, str] = {}
        claims: dict[str, AllocationResult] = {}
        for plugin in profile.reserve:
            if isinstance(plugin, VolumeBinding):
                volumes |= plugin.planned(cycle, node)
            elif isinstance(plugin, DynamicResources):
                claims |= plugin.planned(cycle)
        return ReservationRecord(str(Code.SUCCESS), volumes=volumes, claims=claims, devices=_devices(claims.values()))
    finally:
        run_unreserve(profile.reserve, cycle, node)


def _devices(allocations: Iterable[AllocationResult]) -> tuple[str, ...]:
    results = (result for allocation in allocations for result in allocation.devices.results)
    return tuple(sorted({f"{one.driver}/{one.pool}/{one.device}" for one in results if not one.admin_access}))
