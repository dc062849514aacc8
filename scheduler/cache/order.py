"""kube-scheduler's zone-interleaved node order, which determines sampling (backend/cache/node_tree.go)."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np
import numpy.typing as npt

from scheduler.api.topology_labels import BETA_REGION_LABEL, BETA_ZONE_LABEL, REGION_LABEL, ZONE_LABEL

if TYPE_CHECKING:
    from scheduler.api.objects import Node

_ZONE_LABELS: Final = (BETA_ZONE_LABEL, ZONE_LABEL)
_REGION_LABELS: Final = (BETA_REGION_LABEL, REGION_LABEL)


def zone_key(node: Node) -> tuple[str, str]:
    """Region and zone of a node, ("", "") for none (component-helpers/node/topology/helpers.go, GetZoneKey)."""
    labels = node.metadata.labels

    def first(keys: tuple[str, str]) -> str:
        return labels[keys[0]] if keys[0] in labels else labels.get(keys[1], "")

    return first(_REGION_LABELS), first(_ZONE_LABELS)


class NodeOrder:
    """Lists nodes round-robin across zones. Zones, and the nodes in each, are in order of arrival.

    The list is rebuilt on read, and only if the set of nodes changed. Until then, a node that changed zone or was
    removed and added again keeps its position (backend/cache/cache.go, UpdateSnapshot).
    """

    __slots__ = ("_changed", "_names", "_rows", "_zones")

    def __init__(self) -> None:
        self._zones: dict[tuple[str, str], dict[str, int]] = {}
        self._names: list[str] = []
        self._rows: npt.NDArray[np.intp] = np.empty(0, np.intp)
        self._changed = False

    def set(self, old: Node | None, node: Node, row: int) -> None:
        """Add a node, or move it if its zone changed."""
        zone = zone_key(node)
        if old is not None:
            if zone_key(old) == zone:
                return
            self.remove(old)
        self._zones.setdefault(zone, {})[node.metadata.name] = row
        self._changed = True

    def remove(self, node: Node) -> None:
        """Remove a node."""
        zone = zone_key(node)
        nodes = self._zones[zone]
        del nodes[node.metadata.name]
        if not nodes:
            del self._zones[zone]
        self._changed = True

    def rows(self) -> npt.NDArray[np.intp]:
        """Return the used rows in order. Call it once per cycle, as kube-scheduler does."""
        if self._changed:
            rows = {name: row for nodes in self._zones.values() for name, row in nodes.items()}
            if len(rows) != len(self._names) or not all(name in rows for name in self._names):
                self._names = self._listed()
            self._rows = np.fromiter((rows[name] for name in self._names), np.intp, len(rows))
            self._changed = False
        return self._rows

    def names(self) -> list[str]:
        """Return the node names as of the last read. Do not modify the list."""
        return self._names

    def restore(self, names: list[str]) -> None:
        """Restore an earlier result of `names` for the current nodes."""
        if names is not self._names:
            self._names = names
            self._changed = True

    def _listed(self) -> list[str]:
        zones = [list(nodes) for nodes in self._zones.values()]
        longest = max(map(len, zones), default=0)
        return [zone[turn] for turn in range(longest) for zone in zones if turn < len(zone)]
