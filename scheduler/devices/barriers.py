"""Finds the devices that no request can have on a node, because of an unsupported field or a feature that it lacks."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.devices.masks import indices, union_of
from scheduler.devices.requests import AllocationError, Cause, Rejection
from scheduler.devices.unsupported import BY_NAME, CONSUMED_COUNTERS, SKIP_NODE_OPERATIONS
from scheduler.devices.usage import records_counters

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

    from scheduler.api.node import Node
    from scheduler.devices.pools import PoolDevice, PoolView
    from scheduler.devices.requests import Request
    from scheduler.devices.selectors import SelectorCache
    from scheduler.devices.unsupported import DeviceField
    from scheduler.devices.usage import PoolUses, Usage

NODE_FEATURE: Final = SKIP_NODE_OPERATIONS.gate
"""The feature that a node declares if its kubelet honors `skipNodeOperations`."""


def has_node_feature(node: Node) -> bool:
    """Return whether a node can use the devices of a slice with `skipNodeOperations`."""
    return NODE_FEATURE in node.status.declared_features


def barriers(view: PoolView, uses: PoolUses, node: Node) -> list[tuple[Rejection, int]]:
    """Return each reason with the mask of the pool's devices that it bars. A device may have several."""
    layout = view.layout
    found = [(Rejection(Cause.UNSUPPORTED, name), mask) for name, mask in layout.unsupported]
    if layout.skipping and not has_node_feature(node):
        found.append((Rejection(Cause.NODE_FEATURE, NODE_FEATURE), layout.skipping))
    if layout.ledger.consumers and records_counters(uses):
        found.append((Rejection(Cause.UNSUPPORTED, CONSUMED_COUNTERS.name), layout.ledger.consumers))
    return found


def barred(view: PoolView, uses: PoolUses, node: Node) -> int:
    """Return the mask of all devices that `barriers` names."""
    found = barriers(view, uses, node)
    return union_of(mask for _, mask in found) if found else 0


def field_in_the_way(
    requests: Sequence[Request],
    node: Node,
    views: Sequence[PoolView],
    usage: Usage,
    selectors: SelectorCache,
    tick: Callable[[], None],
) -> DeviceField | None:
    """Return an unsupported field that withholds a device which one of the requests selects."""
    for view in views:
        for field, entry in _withheld(view, usage.of(view.id), node):
            for request in requests:
                try:
                    if request.check_selectors(entry, node, selectors, tick) is None:
                        return field
                except AllocationError:
                    continue
    return None


def _withheld(view: PoolView, uses: PoolUses, node: Node) -> Iterator[tuple[DeviceField, PoolDevice]]:
    if view.unsupported is not None:
        yield from ((view.unsupported, entry) for entry in view.withheld)
    for (cause, name), mask in barriers(view, uses, node):
        if cause is Cause.UNSUPPORTED:
            yield from ((BY_NAME[str(name)], view.devices[index]) for index in indices(mask))
