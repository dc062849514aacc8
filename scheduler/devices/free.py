"""A read-only view of the free capacity of each node's own devices, for plugins that score nodes by it."""

from __future__ import annotations

import math
from functools import lru_cache
from typing import TYPE_CHECKING, Final, NamedTuple

import numpy as np
import numpy.typing as npt

from scheduler.api.devices import ResourceClaim
from scheduler.api.quantity import QuantityError
from scheduler.concurrency.suspension import checkpoint
from scheduler.devices import classes
from scheduler.devices.barriers import barred
from scheduler.devices.capacity import nanos
from scheduler.devices.inventory import SLICES, TAINT_RULES
from scheduler.devices.plan import Criteria, criteria_key
from scheduler.devices.requests import Request, expression_of
from scheduler.devices.state import devices_of
from scheduler.devices.usage import free_counters, total_consumed

if TYPE_CHECKING:
    from collections.abc import Collection, Hashable, Iterator, Sequence

    from scheduler.api.devices import Device, ExactDeviceRequest
    from scheduler.cache.objects import Name
    from scheduler.cache.state import ClusterState
    from scheduler.devices.node_groups import Int64s, Rows
    from scheduler.devices.pools import PoolDevice, PoolView
    from scheduler.devices.state import Devices
    from scheduler.devices.usage import Use

Floats = npt.NDArray[np.float64]

WHOLE: Final = 1000
"""One device, in the unit of `DeviceRoom.free`."""
_MAX_DEVICES: Final = 256
_MAX_HARDWARE: Final = 64
_MAX_SELECTORS: Final = 512
"""Characters. With `_MAX_HARDWARE`, it bounds the time that one tenant's selectors add to another's attempt."""
_LOOPS: Final = ("all(", "exists(", "exists_one(", "existsOne(", "map(", "filter(", "transform", "sortBy(", "range(")
_MILLI: Final = 10**6
_NOTHING: Final = 0.25 / WHOLE
"""Stands in for a divisor of 0, so that the capacity sets no limit."""


class FreeDevice(NamedTuple):
    """A device of one node. `free` has what is left of each capacity, in thousandths of its unit.

    `available` is false if a claim has the whole device, if its pool's counters no longer suffice, or if it is never
    allocated on this node.
    """

    driver: str
    pool: str
    device: Device
    available: bool
    free: dict[str, int]


class DeviceMatch(NamedTuple):
    """A request's view of all nodes. It is valid until `FreeDevices.version` changes.

    `takes` is float[hardware, device, capacity], infinite for unsuitable devices. `hardware` has its index by row.
    """

    hardware: Rows
    takes: Floats


class DeviceRequests:
    """One or more matches, joined for `FreeDevices.room`. `hardware` is int[row, request]."""

    def __init__(self, matches: Sequence[DeviceMatch]) -> None:
        offsets = np.cumsum([0, *(len(match.takes) for match in matches[:-1])])
        self.hardware: Rows = np.stack([match.hardware for match in matches], axis=1) + offsets
        self.inverses: Floats = 1 / np.maximum(np.concatenate([match.takes for match in matches]), _NOTHING)


class DeviceRoom(NamedTuple):
    """For each node and request: how often one device's share of it fits, and what is free on the devices where it
    fits, in thousandths of a device. Both are float[node, request] with whole values.
    """

    slots: Floats
    free: Floats


class FreeDevices:
    """The devices of the pools that belong to a single node, without what claims have or are being given."""

    def __init__(self, state: ClusterState) -> None:
        self._state = state
        self._version: Hashable = None
        self._views: list[list[PoolView]] = []
        self._hardware: dict[frozenset[str] | None, tuple[Rows, list[int]]] = {}
        self._total: Floats = np.zeros((0, 0, 1))
        self._free = self._scales = self._total
        self._stamps: Int64s = np.zeros(0, np.int64)

    @property
    def _devices(self) -> Devices:
        """Not kept, because a plugin can ask for this view before the rules are chosen."""
        return devices_of(self._state)

    @property
    def version(self) -> Hashable:
        """A value that changes with the nodes, devices, device taints and classes, but not with their use."""
        version = self._state.objects.version
        return self._state.nodes.version, version(SLICES), version(TAINT_RULES), version(classes.KIND)

    def on_node(self, name: str, *, without: Collection[Name] = ()) -> list[FreeDevice]:
        """Return a node's devices in the order of allocation, as if the claims in `without` had none."""
        row = self._state.nodes.rows[name]
        return list(self._list(row, self._own_pools(row), without))

    def stamps(self) -> Int64s:
        """Return a number for each row that changes whenever the node's devices or their use do."""
        if self._version != self.version:
            self._read_inventory()
        stamps = self._devices.groups.stamps()
        for row in np.flatnonzero(stamps != self._stamps).tolist():
            self._update(row)
        self._stamps = stamps
        return stamps

    def match(self, request: ExactDeviceRequest) -> DeviceMatch | None:
        """Return the devices that suit a request, or None if its class is missing or its selectors cost too much."""
        device_class = self._devices.class_named(request.device_class_name)
        own = "".join("".join(map(expression_of, request.selectors)).split())
        if device_class is None or len(own) > _MAX_SELECTORS or any(loop in own for loop in _LOOPS):
            return None
        self.stamps()
        expressions = tuple(map(expression_of, (*device_class.spec.selectors, *request.selectors)))
        hardware, samples = self._hardware_for(self._devices.selectors.reads(expressions, checkpoint))
        if len(samples) > _MAX_HARDWARE and request.selectors:
            return None
        exact = Request(ResourceClaim(), (0, 0, 0), request.name, request, device_class, self._devices.rules)
        criteria = Criteria(exact, criteria_key(expressions, request), expressions, needs_all=False)
        takes = np.full((len(samples), *self._total.shape[1:]), math.inf)
        for index, row in enumerate(samples):
            for position, amounts in self._takes(criteria, self._views[row]):
                takes[index, position] = 0
                takes[index, position, : len(amounts)] = amounts
        return DeviceMatch(hardware, takes)

    def amounts(self, rows: Rows) -> Floats:
        """Return float[node, device, capacity] for `take` and `room`, as of the last call of `stamps`."""
        return self._free[rows]

    def amounts_without(self, rows: Rows, claims: Collection[Name] | None) -> Floats:
        """Return `amounts` as if these claims had no devices. None stands for all claims."""
        return self._total[rows] if claims is None else np.array([self._amounts(row, claims) for row in rows.tolist()])

    def take(self, amounts: Floats, rows: Rows, match: DeviceMatch, counts: Int64s | int) -> None:
        """Subtract a request from the first `counts` devices of each node that have room, as the allocator does."""
        takes = match.takes[match.hardware[rows]]
        fits = (amounts >= takes).all(2)
        chosen = fits & (fits.cumsum(1) <= np.reshape(counts, (-1, 1)))
        amounts[chosen] -= takes[chosen]

    def room(self, amounts: Floats, rows: Rows, requests: DeviceRequests) -> DeviceRoom:
        """Return the room in `amounts` for each of the requests."""
        slots: Floats | float = WHOLE
        share: Floats | float = WHOLE
        hardware, scales = requests.hardware[rows], self._scales[rows]
        for capacity in range(amounts.shape[2]):  # There is usually one, over which NumPy would reduce slowly.
            left = amounts[:, :, capacity] + 0.5
            slots = np.minimum(slots, left[:, None] * requests.inverses[hardware, :, capacity])
            share = np.minimum(share, left * scales[:, :, capacity])
        slots = np.floor(slots)
        free = np.einsum("nrd,nd->nr", np.minimum(slots, 1), np.floor(share))
        return DeviceRoom(np.einsum("nrd->nr", slots), free)

    def _own_pools(self, row: int) -> list[PoolView]:
        inventory, node = self._devices.inventory, self._state.nodes.objects[row]
        views = [] if node is None else inventory.views(node)
        return [view for view in views if (pool := inventory.pool(view.id)) is not None and pool.node]

    def _list(self, row: int, views: Sequence[PoolView], without: Collection[Name] | None) -> Iterator[FreeDevice]:
        for view in views:
            uses = {} if without is None else self._devices.usage.of(view.id)
            if without:
                kept = {name: [use for use in own if use.claim not in without] for name, own in uses.items()}
                uses = {name: own for name, own in kept.items() if own}
            counters = free_counters(view, uses) if view.counters else {}
            never = barred(view, uses, self._state.nodes.node(row))
            for index, (entry, needs) in enumerate(zip(view.devices, view.layout.consumption, strict=True)):
                device, own = entry.device, uses.get(entry.device.name, ())
                fits = all(counters[counter] >= amount for counter, amount in needs.items())
                available = not never >> index & 1 and (_is_shared(device, own) if own else fits)
                free = _left(entry, own)
                yield FreeDevice(*view.id, device, available, free if available else dict.fromkeys(free, 0))

    def _update(self, row: int) -> None:
        """Store what is free on a node. Unless it has counters or barriers, only the devices in use are visited."""
        views, free, offset = self._views[row], self._free[row], 0
        if any(view.layout.skipping for view in views):  # Equal hardware can differ in the node's features.
            self._total[row] = self._amounts(row, None)
            self._scales[row] = WHOLE / np.maximum(self._total[row], _NOTHING)
        if any(view.counters or view.layout.unsupported or view.layout.skipping for view in views):
            free[:] = self._amounts(row, ())
            return
        free[:] = self._total[row]
        for view in views:
            for name, uses in self._devices.usage.of(view.id).items():
                if (index := view.indices.get(name)) is None or offset + index >= len(free):
                    continue
                entry = view.devices[index]
                if not _is_shared(entry.device, uses):
                    free[offset + index] = 0
                    continue
                for capacity, amount in enumerate(_left(entry, uses).values()):
                    free[offset + index, capacity] = amount
            offset += len(view.devices)

    def _amounts(self, row: int, without: Collection[Name] | None) -> Floats:
        """Return float[device, capacity]. A device that cannot be shared has one capacity, of 1."""
        amounts = np.zeros(self._total.shape[1:])
        for position, each in zip(range(len(amounts)), self._list(row, self._views[row], without), strict=False):
            if not each.available:
                continue
            if _is_divisible(each.device):
                amounts[position, : len(each.free)] = list(each.free.values())
            else:
                amounts[position, 0] = 1
        return amounts

    def _read_inventory(self) -> None:
        size = self._state.nodes.size
        self._views, self._hardware = [self._own_pools(row) for row in range(size)], {}
        layouts = {view.layout: view for views in self._views for view in views}.values()
        width = max((sum(len(view.devices) for view in views) for views in self._views), default=0)
        depths = (len(e.device.capacity) for view in layouts for e in view.devices if _is_divisible(e.device))
        self._total = np.zeros((size, min(width, _MAX_DEVICES), max(depths, default=1)))
        hardware, samples = self._hardware_for(frozenset())
        if samples:
            self._total = np.array([self._amounts(row, None) for row in samples])[hardware]
        self._scales = WHOLE / np.maximum(self._total, _NOTHING)
        self._free, self._stamps = self._total.copy(), np.full(size, -1, np.int64)
        self._version = self.version

    def _hardware_for(self, reads: frozenset[str] | None) -> tuple[Rows, list[int]]:
        """Group the rows whose devices are equal in these attributes. Return each row's group, and a row of each."""
        if reads not in self._hardware:
            if len(self._hardware) >= _MAX_HARDWARE:
                self._hardware.clear()
            first: dict[Hashable, int] = {}
            digest = self._devices.allocator.matches.digest
            keys = (tuple([digest(view, reads) for view in views]) for views in self._views)
            rows = np.array([first.setdefault(key, row) for row, key in enumerate(keys)], np.intp)
            samples, groups = np.unique(rows, return_inverse=True)
            self._hardware[reads] = groups, samples.tolist()
        return self._hardware[reads]

    def _takes(self, criteria: Criteria, views: Sequence[PoolView]) -> Iterator[tuple[int, Sequence[int]]]:
        """Yield the position of each suitable device, and what the request would take from it."""
        offset = 0
        for view in views:
            count = max(min(len(view.devices), _MAX_DEVICES - offset), 0)
            found = self._devices.allocator.matches.of(criteria, view, (1 << count) - 1, math.inf, checkpoint)
            for index, entry in enumerate(view.devices[:count]):
                if (found.suitable & ~found.tainted) >> index & 1:
                    shares = found.amounts.get(index, ()) if _is_divisible(entry.device) else (_MILLI,)
                    yield offset + index, [-(-amount // _MILLI) for amount in shares]
            offset += len(view.devices)


def free_devices(state: ClusterState) -> FreeDevices:
    """Return the view for a cluster state, which all plugins share."""
    view: FreeDevices | None = state.indexes.get(FreeDevices)
    if view is None:
        view = state.indexes[FreeDevices] = FreeDevices(state)
    return view


def _is_divisible(device: Device) -> bool:
    return device.allow_multiple_allocations and bool(device.capacity)


def _is_shared(device: Device, uses: Sequence[Use]) -> bool:
    return device.allow_multiple_allocations and all(use.consumed is not None for use in uses)


def _left(entry: PoolDevice, uses: Sequence[Use]) -> dict[str, int]:
    device, used = entry.device, total_consumed(uses, entry)
    return {name: max(_nanos(each.value) - used.get(name, 0), 0) // _MILLI for name, each in device.capacity.items()}


@lru_cache(maxsize=1024)
def _nanos(quantity: str) -> int:
    try:
        return nanos(quantity)
    except QuantityError:
        return 0
