"""Counts each node's devices of a class, for scoring an extended resource that the class backs.

Source: pkg/scheduler/framework/plugins/noderesources/resource_allocation.go.
"""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.concurrency.suspension import checkpoint
from scheduler.devices.pools import selects
from scheduler.devices.requests import expression_of
from scheduler.devices.selectors import SelectorError

if TYPE_CHECKING:
    from scheduler.api.devices import DeviceClass
    from scheduler.devices.node_groups import Int64s, Rows
    from scheduler.devices.state import Devices


def class_totals(devices: Devices, device_class: DeviceClass, rows: Rows) -> Int64s:
    """Return int64[2, n]: each node's number of devices of the class, and how many of them are in use.

    As in kube-scheduler, all slices count whatever the state of their pool, a failing selector gives 0, and
    selectors see `allowMultipleAllocations` as false.
    """
    expressions = tuple(expression_of(each) for each in device_class.spec.selectors if each.cel is not None)
    return devices.groups.gather(expressions, rows, partial(_count, devices, expressions))


def _count(devices: Devices, expressions: tuple[str, ...], row: int) -> tuple[int, int]:
    node, total, used = devices.nodes.node(row), 0, 0
    for pool, visible in devices.inventory.visible(node):
        uses = devices.usage.of(pool.id)
        for spec in (pool.slices[index] for index in visible):
            for device in spec.devices:
                if spec.per_device_node_selection and not selects(device, node):
                    continue
                seen = replace(device, allow_multiple_allocations=False)
                try:
                    if all(devices.selectors.matches(each, spec.driver, seen, checkpoint) for each in expressions):
                        total += 1
                        used += device.name in uses
                except SelectorError:
                    return 0, 0
    return total, used
