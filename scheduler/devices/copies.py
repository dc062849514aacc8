"""Copies a node's ResourceSlices to a hypothetical node."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.devices import ResourceSlice, ResourceSliceSpec
from scheduler.api.meta import ObjectMeta

if TYPE_CHECKING:
    from collections.abc import Iterable


class NodeSlices:
    """The slices that name a node, and the counters of their pools, which may be in a slice that names none."""

    def __init__(self, slices: Iterable[ResourceSlice], node: str) -> None:
        slices = list(slices)
        pools = {pool_generation(each) for each in slices if each.spec.node_name == node}
        self._own: list[ResourceSlice] = []
        self._elsewhere: Counter[tuple[str, str, int]] = Counter()
        for each in slices:
            if pool_generation(each) not in pools:
                continue
            if each.spec.node_name == node or not (each.spec.node_name or each.spec.devices):
                self._own.append(each)
            else:
                self._elsewhere[pool_generation(each)] += 1

    def copy_to(self, node: str) -> list[ResourceSlice]:
        """Return the slices for another node, in pools of its own, so that none of its devices is allocated."""
        return [self._copy(each, node) for each in self._own]

    def _copy(self, item: ResourceSlice, node: str) -> ResourceSlice:
        old = item.spec
        count = old.pool.resource_slice_count - self._elsewhere[pool_generation(item)]
        pool = replace(old.pool, name=f"{node}/{old.pool.name}", resource_slice_count=count)
        spec = ResourceSliceSpec(
            driver=old.driver,
            pool=pool,
            node_name=node,
            devices=old.devices,
            shared_counters=old.shared_counters,
            skip_node_operations=old.skip_node_operations,
        )
        name = f"{node}-{item.metadata.name}"
        return ResourceSlice(metadata=ObjectMeta(name=name, uid=name, labels=item.metadata.labels), spec=spec)


def pool_generation(item: ResourceSlice) -> tuple[str, str, int]:
    """Return a slice's driver, pool and generation."""
    return item.spec.driver, item.spec.pool.name, item.spec.pool.generation
