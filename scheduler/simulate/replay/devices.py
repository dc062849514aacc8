"""Follows the allocated share of each DRA device, and estimates where a pod's claims would fit."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

import numpy as np
import numpy.typing as npt

from scheduler.api.quantity import milli_value
from scheduler.client.kinds import DEVICE_CLASSES, RESOURCE_CLAIM_TEMPLATES, RESOURCE_CLAIMS, RESOURCE_SLICES
from scheduler.devices.selectors import SelectorCache, SelectorError
from scheduler.simulate.devices.claims import alternatives
from scheduler.simulate.devices.stock import held_devices

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.api.devices import Device, ExactDeviceRequest, ResourceClaim
    from scheduler.api.objects import Pod
    from scheduler.client.memory import MemoryCluster

Floats = npt.NDArray[np.float64]


class DeviceNeed(NamedTuple):
    """A request: the share of each device that it would take (infinite if not selected), and the number of devices."""

    shares: Floats
    devices: int


class Devices:
    """The devices of a cluster. A shared one counts by the largest fraction of any capacity that a claim consumes.

    - `used`: the allocated share of each device.
    - `totals`, `allocated`: the number of devices and the sum of their shares, by measure ("devices of DRIVER").
    """

    def __init__(self, cluster: MemoryCluster) -> None:
        self._cluster = cluster
        specs = sorted((each.spec for each in cluster.list(RESOURCE_SLICES)), key=lambda spec: spec.pool.generation)
        latest = {(spec.driver, spec.pool.name): spec.pool.generation for spec in specs}
        current = (spec for spec in specs if spec.pool.generation == latest[spec.driver, spec.pool.name])
        self._devices = [(spec, device) for spec in current for device in spec.devices]
        self._index = {(spec.driver, spec.pool.name, each.name): at for at, (spec, each) in enumerate(self._devices)}
        self.nodes = [spec.node_name or device.node_name or "" for spec, device in self._devices]
        self._measures = [f"devices of {spec.driver}" for spec, _ in self._devices]
        self.masks = {name: np.array(self._measures) == name for name in sorted(set(self._measures))}
        self.totals = {name: int(mask.sum()) for name, mask in self.masks.items()}
        self.allocated = dict.fromkeys(self.totals, 0.0)
        self.used: Floats = np.zeros(len(self._devices))
        self._held: dict[str, list[tuple[int, float]]] = {}
        self._selectors = SelectorCache()
        self._needs: dict[tuple[str, str], list[DeviceNeed]] = {}
        cluster.informer(RESOURCE_CLAIMS).add_handler(self._claim_changed)

    def needs(self, pod: Pod) -> list[DeviceNeed]:
        """Return the first alternative of each request in the pod's claim templates."""
        keys = [(pod.metadata.namespace, each.resource_claim_template_name or "") for each in pod.spec.resource_claims]
        for key in keys:
            if key not in self._needs:
                template = self._cluster.get(RESOURCE_CLAIM_TEMPLATES, *key)
                requests = alternatives(template.spec.spec) if template is not None else ()
                self._needs[key] = [self._need(ways[0]) for ways in requests if ways]
        return [need for key in keys for need in self._needs[key]]

    def _need(self, request: ExactDeviceRequest) -> DeviceNeed:
        shares = np.full(len(self._devices), np.inf)
        if (device_class := self._cluster.get(DEVICE_CLASSES, "", request.device_class_name)) is not None:
            expressions = [
                each.cel.expression for each in (*device_class.spec.selectors, *request.selectors) if each.cel
            ]
            wanted = request.capacity.requests if request.capacity is not None else {}
            for at, (spec, device) in enumerate(self._devices):
                if all(self._matches(each, spec.driver, device) for each in expressions):
                    shares[at] = _share(device, wanted) if device.allow_multiple_allocations else 1.0
        return DeviceNeed(shares, request.count or 1)

    def _matches(self, expression: str, driver: str, device: Device) -> bool:
        try:
            return self._selectors.matches(expression, driver, device, lambda: None)
        except SelectorError:
            return False

    def _claim_changed(self, old: ResourceClaim | None, new: ResourceClaim | None) -> None:
        self._add(self._held.pop(old.metadata.uid, []) if old is not None else [], -1)
        held = []
        for result in held_devices(new) if new is not None else ():
            if (at := self._index.get((result.driver, result.pool, result.device))) is not None:
                is_shared = result.share_id is not None
                held.append((at, _share(self._devices[at][1], result.consumed_capacity or {}) if is_shared else 1.0))
        if new is not None and held:
            self._held[new.metadata.uid] = held
            self._add(held, 1)

    def _add(self, held: list[tuple[int, float]], sign: int) -> None:
        for at, share in held:
            before = self.used.item(at)
            self.used[at] = after = round(before + sign * share, 9)
            self.allocated[self._measures[at]] += min(after, 1.0) - min(before, 1.0)


def _share(device: Device, amounts: Mapping[str, str]) -> float:
    """Return the largest fraction of a device's capacities that the amounts take, or 1 if they name none."""
    totals = {name.rpartition("/")[2]: milli_value(each.value) for name, each in device.capacity.items()}
    pairs = ((milli_value(amount), totals.get(name.rpartition("/")[2])) for name, amount in amounts.items())
    return round(max((amount / total for amount, total in pairs if total), default=1.0), 9)
