"""Checks, copies and removes the ResourceSlices of nodes."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.devices import ResourceSlice
from scheduler.api.meta import ObjectMeta
from scheduler.api.nodeaffinity import compile_node_selector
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
    """Give each added node the slices that name `like`, in pools of its own, so that no device is allocated."""
    slices, name = list(world.of(ResourceSlice).values()), like.metadata.name
    pools = {_pool(each) for each in slices if each.spec.node_name == name}
    # The counters that a node's devices consume may be in a slice that names no node.
    own = [
        each
        for each in slices
        if each.spec.node_name == name or (_pool(each) in pools and not (each.spec.node_name or each.spec.devices))
    ]
    copied, published = Counter(map(_pool, own)), Counter(map(_pool, slices))
    for each in slices:
        places: list[ResourceSliceSpec | Device] = [each.spec, *each.spec.devices]
        if not each.spec.node_name and any(_selects(one, like) and not _selects(one, added[0]) for one in places):
            message = f"its devices are not copied to the nodes like {name}, because it has no spec.nodeName"
            not_simulated(world, f"ResourceSlice {each.metadata.name}", message)
    for node in added:
        for each in own:
            world.put(_copy(world, each, node.metadata.name, published[_pool(each)] - copied[_pool(each)]))


def remove_node_devices(world: World, nodes: Container[str]) -> None:
    """Delete the slices of the nodes. A pool that also has other slices stays complete."""
    gone = [each for each in world.of(ResourceSlice).values() if each.spec.node_name in nodes]
    for each in gone:
        world.drop(each)
    removed = Counter(map(_pool, gone))
    for each in [each for each in world.of(ResourceSlice).values() if _pool(each) in removed]:
        pool = replace(each.spec.pool, resource_slice_count=each.spec.pool.resource_slice_count - removed[_pool(each)])
        world.put(replace(each, spec=replace(each.spec, pool=pool)))


def _pool(item: ResourceSlice) -> tuple[str, str, int]:
    return item.spec.driver, item.spec.pool.name, item.spec.pool.generation


def _selects(place: ResourceSliceSpec | Device, node: Node) -> bool:
    if place.node_selector is None:
        return place.node_name == node.metadata.name
    return compile_node_selector(place.node_selector).matches(node.metadata.labels, node.metadata.name)


def _copy(world: World, item: ResourceSlice, node: str, elsewhere: int) -> ResourceSlice:
    """Return the slice for another node. `elsewhere` is the number of its pool's slices that are not copied."""
    spec = item.spec
    pool = replace(
        spec.pool,
        name=f"{node}/{spec.pool.name}",
        resource_slice_count=spec.pool.resource_slice_count - elsewhere,
    )
    spec = replace(
        spec, pool=pool, node_name=node, node_selector=None, all_nodes=False, per_device_node_selection=False
    )
    metadata = ObjectMeta(name=f"{node}-{item.metadata.name}", uid=world.uid(), labels=item.metadata.labels)
    return ResourceSlice(metadata=metadata, spec=spec)
