"""A resource pool, and the part of it that one node can use.

Source: k8s.io/dynamic-resource-allocation/structured/internal/incubating/pools_incubating.go.
"""

from __future__ import annotations

import hashlib
from functools import lru_cache
from typing import TYPE_CHECKING, Any, Final, NamedTuple, TypeVar
from weakref import WeakValueDictionary

import msgspec
from msgspec.structs import replace

from scheduler.api.nodeaffinity import compile_node_selector
from scheduler.api.quantity import QuantityError
from scheduler.devices.capacity import nanos, without_shadowed
from scheduler.devices.ledger import Ledger, ledger_of
from scheduler.devices.masks import mask_of
from scheduler.devices.rules import BASE_RULES, Rules
from scheduler.devices.unsupported import DeviceField, counter_fields, device_fields

if TYPE_CHECKING:
    from collections.abc import Callable, Container, Hashable, Iterable, Sequence

    from scheduler.api.devices import Device, DeviceTaint, DeviceTaintRule, ResourceSlice, ResourceSliceSpec
    from scheduler.api.node import Node

K = TypeVar("K", bound="Hashable")
T = TypeVar("T")

INCOMPLETE: Final = "being updated"
INVALID: Final = "invalid"
_MAX_DERIVED: Final = 32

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
    """A device in its slice. `taints` include those from DeviceTaintRules, and `rules` apply to its allocation."""

    pool: PoolId
    device: Device
    slice: ResourceSliceSpec
    taints: tuple[DeviceTaint, ...]
    rules: Rules = BASE_RULES

    def __str__(self) -> str:
        return f"{self.pool}/{self.device.name}"

    @property
    def location(self) -> Device | ResourceSliceSpec:
        """The object whose fields say which nodes can use the device."""
        return self.device if self.slice.per_device_node_selection else self.slice


class Layout(msgspec.Struct, frozen=True, eq=False, weakref=True):
    """A pool's devices without their names and attribute values. The pools of equal hardware share one layout.

    `attributes` has the names of all attributes. `shared` is the mask of the devices that allow multiple allocations.
    `selects_nodes` is true if some device has its own node fields. `consumption` has what each device takes from the
    `counters`, in their order. `unsupported` has the mask of the devices that use each unsupported field, and
    `skipping` that of the devices whose slice has `skipNodeOperations`.
    """

    digest: bytes = b""
    attributes: tuple[str, ...] = ()
    shared: int = 0
    selects_nodes: bool = False
    counters: Counters = {}
    consumption: tuple[Counters, ...] = ()
    ledger: Ledger = ledger_of({}, (), ())
    unsupported: tuple[tuple[str, int], ...] = ()
    skipping: int = 0


_layouts: WeakValueDictionary[bytes, Layout] = WeakValueDictionary()


class PoolView(msgspec.Struct, frozen=True, eq=False):
    """The newest generation of a pool, as a node sees it.

    `state` is "", INCOMPLETE or INVALID, with the cause in `detail`; such a pool has no devices. `others` are the
    devices of slices for other nodes, which use the same `counters`. `indices` has each device's index by its name.
    """

    id: PoolId
    state: str = ""
    detail: str = ""
    devices: tuple[PoolDevice, ...] = ()
    others: tuple[Device, ...] = ()
    counters: Counters = {}
    layout: Layout = Layout()
    indices: dict[str, int] = {}
    has_binding_conditions: bool = False
    """Whether some device needs preparation before binding. Such pools are tried last."""
    _derived: dict[Hashable, Any] = {}
    unsupported: DeviceField | None = None
    """A field for which some slice is ignored, so that the node cannot use its devices in `withheld`."""
    withheld: tuple[PoolDevice, ...] = ()

    def remember(self, key: K, derive: Callable[[PoolView, K], T]) -> T:
        """Return `derive(self, key)`, which is computed once unless very many other keys are used."""
        found: T | None = self._derived.get(key)
        if found is None:
            if len(self._derived) >= _MAX_DERIVED:
                self._derived.clear()
            found = self._derived[key] = derive(self, key)
        return found


class Pool:
    """All slices of a pool, of any generation, in name order. Immutable.

    `node` is the only node that can use it, or "" if it is shared. Pools of equal `digest` differ only in their names
    and nodes. `skips` is true if some slice has `skipNodeOperations`. `node_allocatable` names the devices that have
    `nodeAllocatableResources`.
    """

    __slots__ = ("_allocation_rules", "_rules", "_views", "digest", "id", "node", "node_allocatable", "skips", "slices")

    def __init__(
        self,
        pool_id: PoolId,
        slices: Iterable[ResourceSlice],
        rules: Iterable[DeviceTaintRule],
        allocation_rules: Rules = BASE_RULES,
    ) -> None:
        self.id = pool_id
        self._allocation_rules = allocation_rules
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
        self.skips = any(spec.skip_node_operations for spec in self.slices)
        self.node_allocatable = tuple([d.name for s in self.slices for d in s.devices if d.node_allocatable_resources])
        content = [
            (s.pool.generation, s.pool.resource_slice_count, s.devices, s.shared_counters, s.skip_node_operations)
            for s in self.slices
        ]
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
        """As in kube-scheduler, a slice whose counters need a gate that is off is ignored, and so its whole pool."""
        ignored = {id(spec): field for spec in self.slices if (field := next(counter_fields(spec), None))}
        view = self._gather([spec for spec in visible if id(spec) not in ignored], ignored)
        if not ignored or (view is not None and view.state != INCOMPLETE):
            return view
        generation = max(spec.pool.generation for spec in self.slices)
        field = next(
            (ignored[id(s)] for s in self.slices if s.pool.generation == generation and id(s) in ignored), None
        )
        current = [spec for spec in visible if spec.pool.generation == generation]
        if field is None or not current:
            return view
        state, detail = "" if view is None else view.state, f"a slice uses {field.clause}"
        return PoolView(self.id, state, detail, unsupported=field, withheld=self._entries(current))

    def _gather(self, own: list[ResourceSliceSpec], ignored: Container[int]) -> PoolView | None:
        if not own:
            return None
        generation = max(spec.pool.generation for spec in own)
        own = every = [spec for spec in own if spec.pool.generation == generation]
        expected = own[0].pool.resource_slice_count
        if len(own) != expected:
            if any(spec.pool.generation > generation for spec in self.slices):
                return None
            every = [s for s in self.slices if s.pool.generation == generation and id(s) not in ignored]
            if len(every) != expected:
                return PoolView(self.id, INCOMPLETE, f"{len(every)} of {expected} slices exist")
        devices = self._entries(own)
        seen = set(map(id, own))
        others = tuple([device for spec in every if id(spec) not in seen for device in spec.devices])
        try:
            indices, layout = _indices(devices), _layout(self.id.driver, devices, others, every)
        except (_InvalidPoolError, QuantityError) as exc:
            return PoolView(self.id, INVALID, str(exc))
        if self._allocation_rules.refuses_negatives and (
            layout.ledger.refunds or min(layout.counters.values(), default=0) < 0
        ):
            return PoolView(self.id, INVALID, "a counter has a negative value")
        waits = any(each.device.binding_conditions for each in devices)
        return PoolView(self.id, "", "", devices, others, layout.counters, layout, indices, waits)

    def _entries(self, slices: Iterable[ResourceSliceSpec]) -> tuple[PoolDevice, ...]:
        return tuple(
            [self._entry(spec, device) for spec in slices if not spec.shared_counters for device in spec.devices]
        )

    def _entry(self, spec: ResourceSliceSpec, device: Device) -> PoolDevice:
        rules = self._allocation_rules
        if rules.qualified_capacities and len(device.capacity) > 1:
            capacity = without_shadowed(device.capacity, self.id.driver)
            device = replace(device, capacity=capacity) if len(capacity) < len(device.capacity) else device
        return PoolDevice(self.id, device, spec, self._taints(device) if self._rules else device.taints, rules)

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


def _unsupported(devices: Sequence[PoolDevice]) -> tuple[tuple[str, int], ...]:
    masks: dict[str, int] = {}
    for index, each in enumerate(devices):
        for field in device_fields(each.slice, each.device, each.rules):
            masks[field.name] = masks.get(field.name, 0) | 1 << index
    return tuple(masks.items())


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


def _indices(devices: Sequence[PoolDevice]) -> dict[str, int]:
    indices: dict[str, int] = {}
    for index, each in enumerate(devices):
        if indices.setdefault(each.device.name, index) != index:
            raise _InvalidPoolError(f"duplicate device name {each.device.name}")
    return indices


def _layout(
    driver: str, devices: Sequence[PoolDevice], others: Sequence[Device], slices: Sequence[ResourceSliceSpec]
) -> Layout:
    """Return the layout, which is validated and built only if no other pool has it."""
    own = [
        (list(d.attributes), d.capacity, d.consumes_counters, d.allow_multiple_allocations, each.taints)
        for each in devices
        for d in (each.device,)
    ]
    selects_nodes = any(spec.per_device_node_selection for spec in slices)
    counter_sets = [spec.shared_counters for spec in slices]
    unsupported, skipping = _unsupported(devices), mask_of(each.slice.skip_node_operations for each in devices)
    elsewhere = [device.consumes_counters for device in others]
    content = driver, own, elsewhere, counter_sets, selects_nodes, repr((unsupported, skipping))
    digest = hashlib.sha256(msgspec.json.encode(content)).digest()
    layout = _layouts.get(digest)
    if layout is None:
        counters = _counters(slices)
        needs = [consumption(device) for device in (*(each.device for each in devices), *others)]
        for counter_set, name in (counter for need in needs for counter in need if counter not in counters):
            raise _InvalidPoolError(f"counter {name} not found in counter set {counter_set}")
        attributes = tuple(sorted({name for each in devices for name in each.device.attributes}))
        shared = mask_of(each.device.allow_multiple_allocations for each in devices)
        order = {counter: index for index, counter in enumerate(counters)}
        taken = tuple(
            {each: need[each] for each in sorted(need, key=order.__getitem__)} for need in needs[: len(devices)]
        )
        ledger = ledger_of(counters, taken, needs[len(devices) :])
        layout = _layouts[digest] = Layout(
            digest, attributes, shared, selects_nodes, counters, taken, ledger, unsupported, skipping
        )
    return layout
