"""Indexes the ResourceSlices by pool and by node."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.devices.pools import Pool, PoolId
from scheduler.devices.rules import BASE_RULES

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.api.devices import DeviceTaintRule, ResourceSlice
    from scheduler.api.node import Node
    from scheduler.cache.objects import Name, ObjectStore
    from scheduler.devices.pools import PoolView
    from scheduler.devices.rules import Rules

SLICES: Final = "ResourceSlice"
TAINT_RULES: Final = "DeviceTaintRule"


class Inventory:
    """The pools of a cluster, built on first use. `changed` collects the pools that changed, once it is a set."""

    def __init__(self, objects: ObjectStore, rules: Rules = BASE_RULES) -> None:
        self._objects = objects
        self._allocation_rules = rules
        self._by_name: dict[str, ResourceSlice] = {}
        self._slices: dict[PoolId, dict[str, ResourceSlice]] = {}
        self._by_node: dict[str, dict[PoolId, int]] = {}
        """The number of slices by node name and pool. Slices without a node name are under ""."""
        self._rules: dict[str, DeviceTaintRule] = {}
        self._pools: dict[PoolId, Pool] = {}
        self.changed: set[PoolId] | None = None
        for kind, update in ((SLICES, self._update_slice), (TAINT_RULES, self._update_rule)):
            objects.listen(kind, update)
            for item in objects.all(kind):
                update(("", item.metadata.name))

    def pool(self, pool_id: PoolId) -> Pool | None:
        """Return a pool, or None if it has no slice."""
        pool = self._pools.get(pool_id)
        if pool is None and pool_id in self._slices:
            slices = self._slices[pool_id].values()
            pool = self._pools[pool_id] = Pool(pool_id, slices, self._rules.values(), self._allocation_rules)
        return pool

    def visible(self, node: Node) -> list[tuple[Pool, tuple[int, ...]]]:
        """Return the pools with slices for a node, in name order, each with the indices of those slices."""
        found = []
        for pool_id in sorted({*self._by_node.get(node.metadata.name, ()), *self._by_node.get("", ())}):
            pool = self.pool(pool_id)
            if pool is not None and (visible := pool.visible(node)):
                found.append((pool, visible))
        return found

    def views(self, node: Node) -> list[PoolView]:
        """Return a node's pools in the order in which the allocator tries them."""
        views = [view for pool, visible in self.visible(node) if (view := pool.view(visible)) is not None]
        return sorted(views, key=lambda view: view.has_binding_conditions) if len(views) > 1 else views

    def _update_slice(self, key: Name) -> None:
        name = key[1]
        if (old := self._by_name.pop(name, None)) is not None:
            pool_id, node = _pool_of(old), old.spec.node_name or ""
            del self._slices[pool_id][name]
            self._by_node[node][pool_id] -= 1
            if not self._by_node[node][pool_id]:
                del self._by_node[node][pool_id]
            if not self._by_node[node]:
                del self._by_node[node]
            if not self._slices[pool_id]:
                del self._slices[pool_id]
            self._invalidate([pool_id])
        if (new := self._objects.get(SLICES, *key)) is not None:
            pool_id = _pool_of(new)
            self._by_name[name] = self._slices.setdefault(pool_id, {})[name] = new
            counts = self._by_node.setdefault(new.spec.node_name or "", {})
            counts[pool_id] = counts.get(pool_id, 0) + 1
            self._invalidate([pool_id])

    def _update_rule(self, key: Name) -> None:
        old, new = self._rules.pop(key[1], None), self._objects.get(TAINT_RULES, *key)
        if new is not None:
            self._rules[key[1]] = new
        if old is not None and new is not None and old.spec == new.spec:
            return
        for rule in filter(None, (old, new)):
            if (selector := rule.spec.device_selector) is not None:
                self._invalidate(
                    pool_id
                    for pool_id in self._slices
                    if selector.driver in (None, pool_id.driver) and selector.pool in (None, pool_id.name)
                )

    def _invalidate(self, pool_ids: Iterable[PoolId]) -> None:
        for pool_id in pool_ids:
            self._pools.pop(pool_id, None)
            if self.changed is not None:
                self.changed.add(pool_id)


def _pool_of(item: ResourceSlice) -> PoolId:
    return PoolId(item.spec.driver, item.spec.pool.name)
