"""Scores an extended resource that a DeviceClass backs by the devices of the nodes that have no device plugin."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np

from scheduler.api.kinds import built_in
from scheduler.devices import classes
from scheduler.devices.state import devices_of
from scheduler.devices.totals import class_totals

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterable

    from scheduler.api.devices import DeviceClass
    from scheduler.api.kinds import Kind
    from scheduler.cache.nodes import NodeView
    from scheduler.cache.state import ClusterState
    from scheduler.config.args.scoring import ResourceSpec
    from scheduler.plugins.noderesources.resource_allocation import Int64s, ScoredResources


def watches(resources: Iterable[ResourceSpec]) -> tuple[Kind[Any], ...]:
    """Return the kinds that scoring these resources reads."""
    if not any(classes.may_be_backed(resource.name) for resource in resources):
        return ()
    return built_in("DeviceClass", "ResourceSlice", "ResourceClaim", optional=True)


def backed(scored: ScoredResources, state: ClusterState) -> list[tuple[int, DeviceClass]]:
    """Return the position and the class of each scored resource that has one."""
    found = ((position, classes.class_for(name, state.objects)) for position, name in scored.extended)
    return [(position, device_class) for position, device_class in found if device_class is not None]


def epoch(scored: ScoredResources, state: ClusterState) -> Hashable:
    """Return a value that changes whenever `with_devices` may."""
    if not backed(scored, state):
        return None
    groups = devices_of(state).groups
    groups.sync()
    return state.objects.version(classes.KIND), groups.version


def with_devices(
    scored: ScoredResources, state: ClusterState, nodes: NodeView, requested: Int64s
) -> tuple[Int64s, Int64s]:
    """Return the requested and allocatable amounts, as int64[A, n], with devices in place of missing resources."""
    requested, allocatable = requested.copy(), scored.allocatable(nodes).copy()
    for position, device_class in backed(scored, state):
        lacking = np.flatnonzero(allocatable[position] == 0)
        totals = class_totals(devices_of(state), device_class, nodes.indices[lacking])
        allocatable[position, lacking], requested[position, lacking] = totals
    return requested, allocatable
