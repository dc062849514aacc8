"""The device indexes of a cluster state, which all profiles and plugins share."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.devices import classes
from scheduler.devices.allocator import Allocator
from scheduler.devices.inventory import Inventory
from scheduler.devices.node_groups import NodeGroups
from scheduler.devices.rules import BASE_RULES, Rules
from scheduler.devices.selectors import SelectorCache
from scheduler.devices.usage import Usage

if TYPE_CHECKING:
    from scheduler.api.devices import DeviceClass
    from scheduler.cache.state import ClusterState


class Devices:
    """The devices, their allocations, and the groups of equivalent nodes, all derived from the object store."""

    def __init__(self, state: ClusterState) -> None:
        self.objects = state.objects
        self.nodes = state.nodes
        self.rules: Rules = state.indexes.get(Rules, BASE_RULES)
        self.inventory = Inventory(state.objects, self.rules)
        self.usage = Usage(state.objects, self.rules)
        self.groups = NodeGroups(state.nodes, self.inventory, self.usage)
        self.selectors = SelectorCache()
        self.allocator = Allocator(self.usage, self.selectors)

    def class_named(self, name: str) -> DeviceClass | None:
        """Return a DeviceClass, or None."""
        return self.objects.get(classes.KIND, "", name)


def set_rules(state: ClusterState, rules: Rules) -> None:
    """Choose the rules of a cluster state, before its first scheduling cycle. Indexes with other rules are dropped."""
    if state.indexes.get(Rules, BASE_RULES) != rules:
        state.indexes[Rules] = rules
        state.indexes.pop(Devices, None)


def devices_of(state: ClusterState) -> Devices:
    """Return the indexes of a cluster state, building them on first use."""
    devices: Devices | None = state.indexes.get(Devices)
    if devices is None:
        devices = state.indexes[Devices] = Devices(state)
    return devices
