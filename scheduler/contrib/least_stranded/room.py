"""Reads the free amounts of resources and devices, before or after a pod."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from scheduler import sdk
from scheduler.contrib.least_stranded.shapes import Shape, claim_keys, request_key, request_of
from scheduler.sdk.devices import DeviceRequests, ExactDeviceRequest, class_for, free_devices, may_be_backed

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.sdk.devices import DeviceMatch

Floats = npt.NDArray[np.float64]
Rows = npt.NDArray[np.intp]

PODS: Final = "pods"
_MAX_MATCHES: Final = 256


def class_key(name: str) -> bytes:
    """Return the `request_key` for any device of a class."""
    return request_key(ExactDeviceRequest(device_class_name=name))


class Supply:
    """The devices for each request. It is valid while the nodes' allocatable amounts and devices stay the same."""

    def __init__(self, state: sdk.ClusterState) -> None:
        self.state = state
        self.devices = free_devices(state)
        self._matches: dict[bytes, DeviceMatch | None] = {}

    def match(self, key: bytes) -> DeviceMatch | None:
        """Return the devices for a `request_key`, or None if they are unknown."""
        if key not in self._matches:
            if len(self._matches) >= _MAX_MATCHES:
                self._matches.clear()
            self._matches[key] = self.devices.match(request_of(key))
        return self._matches[key]

    def backing(self, resource: str) -> bytes | None:
        """Return the `request_key` of the devices that stand in for an extended resource, or None."""
        device_class = class_for(resource, self.state.objects) if may_be_backed(resource) else None
        return None if device_class is None else class_key(device_class.metadata.name)


class Room:
    """A matrix of free amounts, with a line for each resource and two for each device request.

    `lines` has the index of each resource, and of each request's slots. `free_lines` has that of its free capacity.
    """

    def __init__(self, supply: Supply, resources: Iterable[str], requests: Iterable[bytes]) -> None:
        self._supply, self._table = supply, supply.state.nodes
        names = [PODS, *sorted({*resources} - {PODS})]
        backed = {name: key for name in names if (key := supply.backing(name)) is not None}
        matches = {key: match for key in sorted({*requests, *backed.values()}) if (match := supply.match(key))}
        keys: list[str | bytes] = [*names, *matches]
        self.lines = {key: line for line, key in enumerate(keys)}
        self.free_lines = {key: self.lines[key] + len(matches) for key in matches}
        self._names, self._backed = names, {name: key for name, key in backed.items() if key in matches}
        self._indices = np.array([self._table.lookup(name) for name in names])[:, None]
        self._matches = DeviceRequests(list(matches.values())) if matches else None

    def total(self) -> Floats:
        """Return float[line, node] for all rows, as if no pod were running."""
        rows = np.arange(self._table.size)
        amounts = self._table.allocatable[self._indices, rows].astype(float)
        amounts[0] = self._table.allowed_pods[rows]
        return self._with_devices(amounts, rows, self._supply.devices.amounts_without(rows, None), None)

    def free(self, rows: Rows, after: Shape | None = None, without: sdk.PodInfo | None = None) -> Floats:
        """Return float[line, node] with a pod of shape `after` on each node, and `without` one that is there."""
        table, devices = self._table, self._supply.devices
        cells = self._indices, rows
        amounts: Floats = (table.allocatable[cells] - table.requested[cells]).astype(float)
        amounts[0] = table.allowed_pods[rows] - table.pod_count[rows] - (after is not None)
        for name, amount in () if after is None else after.requests:
            if name in self.lines:
                amounts[self.lines[name]] -= amount
        if without is not None:
            returned = [1, *(without.usage.requests.get(name, 0) for name in self._names[1:])]
            amounts[:, rows == without.row] += np.array(returned, float)[:, None]
        if self._matches is None:
            return amounts
        free = devices.amounts(rows)
        if without is not None:
            claims, own = claim_keys(without), rows == without.row
            if (status := without.extended_claim_status) is not None:
                claims.append((without.namespace, status.resource_claim_name))
            free[own] = devices.amounts_without(rows[own], claims) if own.any() else 0
        return self._with_devices(amounts, rows, free, after)

    def _with_devices(self, amounts: Floats, rows: Rows, free: Floats, after: Shape | None) -> Floats:
        if self._matches is None:
            return amounts
        devices, nodes = self._supply.devices, sdk.NodeView(self._table, rows)
        from_devices = {name: nodes.allocatable(name) == 0 for name in self._backed}
        if after is not None:
            extended = [
                (self._backed[name], n * from_devices[name]) for name, n in after.requests if name in self._backed
            ]
            for key, count in (*after.devices, *extended):
                if (match := self._supply.match(key)) is not None:
                    devices.take(free, rows, match, count)
        room = devices.room(free, rows, self._matches)
        amounts = np.concatenate([amounts, room.slots.T, room.free.T])
        for name, key in self._backed.items():
            np.copyto(amounts[self.lines[name]], amounts[self.lines[key]], where=from_devices[name])
        return amounts
