"""Watches HyperNodes, and keeps their tree between sessions."""

from __future__ import annotations

import logging
from typing import TYPE_CHECKING, Final

from scheduler.api.hypernodes import HYPER_NODES
from scheduler.cache.changes import Change
from scheduler.config.volcano.catalog import NETWORK_TOPOLOGY
from scheduler.framework.interface import Plugin
from scheduler.volcano.topology.members import NodeMembers
from scheduler.volcano.topology.tree import Tree

if TYPE_CHECKING:
    from scheduler.api.hypernodes import HyperNodeSpec
    from scheduler.cache.objects import ObjectStore
    from scheduler.cache.state import ClusterState

log = logging.getLogger(__name__)

MAX_TIER: Final = 1000


def read_specs(store: ObjectStore) -> tuple[dict[str, HyperNodeSpec], list[str]]:
    """Return the specs of the HyperNodes by name, and what is wrong with each one that cannot be used."""
    specs, unreadable = {}, []
    for stored in store.all(HYPER_NODES.key):
        try:
            spec = HYPER_NODES.read(stored).spec
        except ValueError as exc:
            unreadable.append(str(exc))
            continue
        if 0 <= spec.tier <= MAX_TIER:
            specs[stored.metadata.name] = spec
        else:
            unreadable.append(f"{stored.metadata.name}: its tier is not between 0 and {MAX_TIER}")
    return specs, sorted(unreadable)


class HyperNodeSource(Plugin):
    """The companion of network-topology-aware. `unreadable` describes the HyperNodes that the tree lacks."""

    name = NETWORK_TOPOLOGY
    watches = (HYPER_NODES,)

    def __init__(self, state: ClusterState) -> None:
        self.unreadable: list[str] = []
        self._state = state
        self._specs: dict[str, HyperNodeSpec] = {}
        self._members: NodeMembers | None = None
        self._tree: Tree | None = None
        self._objects_version = self._nodes_version = -1
        self._logged: set[str] = set()

    @property
    def error(self) -> str:
        """Why HyperNodes are not synced, or ""."""
        return self._state.objects.errors.get(HYPER_NODES.key, "")

    def tree(self) -> Tree:
        """Return the tree, which is rebuilt if a HyperNode's spec, the set of nodes or their labels changed."""
        table = self._state.nodes
        self._read()
        version = table.log.end_of(int(Change.NODE | Change.LABELS))
        if self._tree is None or version != self._nodes_version:
            self._members = NodeMembers(table, self._members)
            self._tree, self._nodes_version = Tree(self._specs, table, self._members), version
        faults = {*self.unreadable, *self._tree.faults}
        for fault in sorted(faults - self._logged):
            log.warning("The HyperNode tree is broken: %s", fault)
        self._logged = faults
        return self._tree

    def _read(self) -> None:
        store = self._state.objects
        if (version := store.version(HYPER_NODES.key)) == self._objects_version:
            return
        specs, self.unreadable = read_specs(store)
        if specs != self._specs:
            self._specs, self._tree = specs, None
        self._objects_version = version
