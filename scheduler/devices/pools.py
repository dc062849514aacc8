"""A resource pool, and the part of it that one node can use.

Source: k8s.io/dynamic-resource-allocation/structured/internal/incubating/pools_incubating.go.
"""

from __future__ import annotations

import hashlib
from functools import lru_cache
from typing import TYPE_CHECKING, Final, NamedTuple

import msgspec

from scheduler.api.nodeaffinity import compile_node_selector
from scheduler.api.quantity import QuantityError
from scheduler.devices.capacity import nanos

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence

    from scheduler.api.devices import Device, DeviceTaint, DeviceTaintRule, ResourceSlice, ResourceSliceSpec
    from scheduler.api.node import Node

INCOMPLETE: Final = "being updated"
INVALID: Final = "invalid"

Counters = dict[tuple[str, str], int]
"""Amounts in billionths, by counter set and counter."""

_compiled = lru_cache(maxsize=4096)(compile_node_selector)


class PoolId(NamedTuple):
    """The identity of a pool."""

    driver: str
    name: str

    def __str__(self) -> str:
        return f"{self.driver}/{self.name}"


class PoolDevice(msgspec.Struct, frozen=True, gc=False, eq=False):
    """A device in its slice. `taints` include those from DeviceTaintRules."""

    pool: PoolId
    device: Device
    slice: ResourceSliceSpec
    taints: tuple[DeviceTaint, ...]

    def __str__(self) -> str:
        return f"{self.pool}/{self.device.name}"

    @property
    def location(self) -> Device | ResourceSliceSpec:
        """The object whose fields say which nodes can use the device."""
        return self.device if self.slice.per_device_node_selection else self.slice


class PoolView(msgspec.Struct, frozen=True, eq=False):
    """The newest generation of a pool, as a node sees it.

    `state` is "", INCOMPLETE or INVALID, with the cause in `detail`; such a pool has no devices. `others` are the
    devices of slices for other nodes, which use the same `counters`.
    """

    id: PoolId
    state: str = ""
    detail: str = ""
    devices: tuple[PoolDevice, ...] = ()
    others: tuple[Device, ...] = ()
    counters: Counters = {}

    @property
    def has_binding_conditions(self) -> bool:
        """Whether some device needs preparation before binding. Such pools are tried last."""
        return any(each.device.binding_conditions for each in self.devices)


class Pool:
    """All slices of a pool, of any generation, in name order. Immutable.

    `node` is the only node that can use it, or "" if it is shared. Pools of equal `digest` differ only in their names
    and nodes.
    """

    __slots__ = ("_rules", "_views", "digest", "id", "node", "slices")

    def __init__(self, pool_id: PoolId, slices: Iterable[ResourceSlice], rules: Iterable[DeviceTaintRule]) -> None:
        self.id = pool_id
        self.slices = tuple(each.spec for each in sorted(slices, key=lambda each: each.metadata.name))
        self._rules = tuple(
            (selector.device, rule.spec.taint)
            for rule in rules
            if (selector := rule.spec.device_selector) is not None
            and selector.driver in (None, pool_id.driver)
            and selector.pool in (None, pool_id.name)
        )
        nodes = {spec.node_name or "" for spec in self.slices}
        self.node = nodes.pop() if len(nodes) == 1 else ""
        content = [(s.pool.generation, s.pool.resource_slice_count, s.devices, s.shared_counters) for s in self.slices]
        self.digest = hashlib.sha256(msgspec.json.encode((pool_id.driver, content, self._rules))).digest()
        self._views: dict[tuple[int, ...], PoolView | None] = {}

    def visible(self, node: Node) -> tuple[int, ...]:
        """Return the indices of the slices that a node can use."""
        return tuple([index for index, spec in enumerate(self.slices) if is_visible(spec, node)])

    def view(self, visible: tuple[int, ...]) -> PoolView | None:
        """Return the pool for a node that sees these slices, or None if they are obsolete or there are none."""
        if visible not in self._views:
            self._views[visible] = self._build([self.slices[index] for index in visible])
        return self._views[visible]

    def whole(self) -> PoolView | None:
        """Return the view with all slices."""
        return self.view(tuple(range(len(self.slices))))

    def _build(self, visible: Sequence[ResourceSliceSpec]) -> PoolView | None:
        # A slice with compatibility groups needs a feature gate that is off, so its pool counts as incomplete.
        own = [spec for spec in visible if not _has_compatibility_groups(spec)]
        if not own:
            return None
        generation = max(spec.pool.generation for spec in own)
        own = every = [spec for spec in own if spec.pool.generation == generation]
        expected = own[0].pool.resource_slice_count
        if len(own) != expected:
            if any(spec.pool.generation > generation for spec in self.slices):
                return None
            every = [s for s in self.slices if s.pool.generation == generation and not _has_compatibility_groups(s)]
            if len(every) != expected:
                return PoolView(self.id, INCOMPLETE, f"{len(every)} of {expected} slices exist")
        devices = tuple(
            PoolDevice(self.id, device, spec, self._taints(device))
            for spec in own
            if not spec.shared_counters
            for device in spec.devices
        )
        seen = set(map(id, own))
        others = tuple(device for spec in every if id(spec) not in seen for device in spec.devices)
        try:
            counters = _counters(every)
            _validate([each.device for each in devices], others, counters)
        except (_InvalidPoolError, QuantityError) as exc:
            return PoolView(self.id, INVALID, str(exc))
        return PoolView(self.id, devices=devices, others=others, counters=counters)

    def _taints(self, device: Device) -> tuple[DeviceTaint, ...]:
        added = [taint for name, taint in self._rules if name in (None, device.name)]
        return (*device.taints, *added) if added else device.taints


class _InvalidPoolError(Exception):
    """The slices of a pool contradict each other."""


def selects(location: Device | ResourceSliceSpec, node: Node) -> bool:
    """Return whether the node fields of a slice or device include a node."""
    if location.node_name:
        return location.node_name == node.metadata.name
    if location.all_nodes:
        return True
    selector = location.node_selector
    return selector is not None and _compiled(selector).matches(node.metadata.labels, node.metadata.name)


def is_visible(spec: ResourceSliceSpec, node: Node) -> bool:
    """Return whether a slice, or any of its devices, is for a node."""
    if spec.per_device_node_selection:
        return any(selects(device, node) for device in spec.devices)
    return selects(spec, node)


def consumption(device: Device) -> Counters:
    """Return what a device takes from its pool's counters."""
    taken: Counters = {}
    for use in device.consumes_counters:
        for name, counter in use.counters.items():
            taken[use.counter_set, name] = taken.get((use.counter_set, name), 0) + nanos(counter.value)
    return taken


def _has_compatibility_groups(spec: ResourceSliceSpec) -> bool:
    return any(use.compatibility_groups for device in spec.devices for use in device.consumes_counters)


def _counters(slices: Iterable[ResourceSliceSpec]) -> Counters:
    counters: Counters = {}
    names = set()
    for spec in slices:
        for counter_set in spec.shared_counters:
            if counter_set.name in names:
                raise _InvalidPoolError(f"duplicate counter set name {counter_set.name}")
            names.add(counter_set.name)
            counters.update({(counter_set.name, name): nanos(c.value) for name, c in counter_set.counters.items()})
    return counters


def _validate(devices: Sequence[Device], others: Sequence[Device], counters: Counters) -> None:
    names = set()
    for device in devices:
        if device.name in names:
            raise _InvalidPoolError(f"duplicate device name {device.name}")
        names.add(device.name)
    for device in (*devices, *others):
        for counter_set, name in consumption(device).keys() - counters.keys():
            raise _InvalidPoolError(f"counter {name} not found in counter set {counter_set}")
