"""Checks, copies and removes the ResourceSlices of nodes."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.devices import ResourceSlice
from scheduler.devices.copies import NodeSlices, pool_generation
from scheduler.devices.pools import selects
from scheduler.simulate.finding_log import not_simulated
from scheduler.simulate.findings import Finding, FindingKind, abbreviated

if TYPE_CHECKING:
    from collections.abc import Container, Sequence

    from scheduler.api.devices import Device, ResourceSliceSpec
    from scheduler.api.objects import Node
    from scheduler.simulate.world import World


def report_unknown_nodes(world: World) -> None:
    """Note the slices that name a node which is not in the input, as after a typo."""
    names = [
        name
        for (_, name), each in world.of(ResourceSlice).items()
        if each.spec.node_name and ("", each.spec.node_name) not in world.nodes
    ]
    if names:
        message = "spec.nodeName is not a node of the input, so no pod can use these devices"
        world.findings.append(Finding(FindingKind.NOTE, f"ResourceSlice {abbreviated(names)}", message))


def add_node_devices(world: World, like: Node, added: Sequence[Node]) -> None:
    """Copy the slices of node `like` to each added node, in new pools so that none of their devices is allocated."""
    slices, name = list(world.of(ResourceSlice).values()), like.metadata.name
    for each in slices:
        places: list[ResourceSliceSpec | Device] = [each.spec, *each.spec.devices]
        if not each.spec.node_name and any(selects(one, like) and not selects(one, added[0]) for one in places):
            message = f"its devices are not copied to the nodes like {name}, because it has no spec.nodeName"
            not_simulated(world, f"ResourceSlice {each.metadata.name}", message)
    own = NodeSlices(slices, name)
    for node in added:
        for each in own.copy_to(node.metadata.name):
            world.put(each)


def remove_node_devices(world: World, nodes: Container[str]) -> None:
    """Delete the slices of the nodes. A pool that also has other slices stays complete."""
    gone = [each for each in world.of(ResourceSlice).values() if each.spec.node_name in nodes]
    for each in gone:
        world.drop(each)
    removed = Counter(map(pool_generation, gone))
    for each in [each for each in world.of(ResourceSlice).values() if pool_generation(each) in removed]:
        pool = replace(
            each.spec.pool, resource_slice_count=each.spec.pool.resource_slice_count - removed[pool_generation(each)]
        )
        world.put(replace(each, spec=replace(each.spec, pool=pool)))
