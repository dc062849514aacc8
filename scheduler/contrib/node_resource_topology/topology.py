"""Reads NodeResourceTopology objects (scheduler-plugins pkg/noderesourcetopology/nodeconfig, pluginhelpers.go)."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any, Final, NamedTuple

import msgspec

from scheduler import sdk
from scheduler.contrib.node_resource_topology.demand import amount_of

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping, Sequence

TOPOLOGIES: Final = sdk.Kind(
    "topology.node.k8s.io/v1alpha2", "NodeResourceTopology", "noderesourcetopologies", namespaced=False
)
"""Read as dicts, so that an invalid object reaches `read_topology` and affects only its node."""

SINGLE_CELL: Final = "single-numa-node"
UNKNOWN_DISTANCE: Final = 255

_POLICIES: Final = ("none", "best-effort", "restricted", SINGLE_CELL)
_DEPRECATED_POLICIES: Final = {
    f"{prefix}{scope.title()}Level": (policy, scope)
    for prefix, policy in (("SingleNUMANode", SINGLE_CELL), ("BestEffort", "best-effort"), ("Restricted", "restricted"))
    for scope in ("pod", "container")
}
_CELL_NAME: Final = re.compile(r"node-([0-9]{1,9})")
_CELL_IDS: Final = 64
_MAX_CELLS: Final = 1024


class _Attribute(msgspec.Struct):
    name: str
    value: str


class _Cost(msgspec.Struct):
    name: str
    value: int


class _Resource(msgspec.Struct):
    name: str
    available: str | int | float


class _Zone(msgspec.Struct):
    name: str
    type: str
    resources: list[_Resource] | None = None
    costs: list[_Cost] | None = None


class _Object(msgspec.Struct, rename="camel"):
    zones: list[_Zone]
    attributes: list[_Attribute] | None = None
    topology_policies: list[str] | None = None


class Manager(NamedTuple):
    """The configuration of a kubelet's topology manager."""

    policy: str = "none"
    scope: str = "container"
    max_cells: int = 8


class Cell(NamedTuple):
    """A NUMA cell and its free milli-CPU, bytes and counts."""

    name: str
    available: Mapping[str, int]


class Topology(NamedTuple):
    """A node's cells, in the order of their ids. With a `problem`, the node takes only exempt pods.

    - `distances`: between each two cells, by position.
    - `resources`: those that any zone reports, whether or not it is a cell.
    - `fingerprint`: of the pods that the exporter counted. `method` is None if it came from the annotation.
    """

    manager: Manager = Manager()
    cells: tuple[Cell, ...] = ()
    distances: tuple[tuple[int, ...], ...] = ()
    resources: frozenset[str] = frozenset()
    fingerprint: str = ""
    method: str | None = None
    problem: str = ""

    def less(self, taken: Iterable[tuple[int, str, int]]) -> Topology:
        """Return the topology without each (cell position, resource, amount). Amounts stop at zero."""
        free = [dict(cell.available) for cell in self.cells]
        for position, resource, amount in taken:
            if position < len(free) and resource in free[position]:
                free[position][resource] = max(free[position][resource] - amount, 0)
        return self._replace(cells=tuple(Cell(cell.name, left) for cell, left in zip(self.cells, free, strict=True)))


def read_topology(manifest: Mapping[str, Any]) -> Topology:
    """Return the topology in an object. An invalid object gives one with a `problem`."""
    try:
        found = msgspec.convert(manifest, _Object)
        zones = _cell_zones(found.zones)
        cells, manager = tuple(map(_cell, zones.values())), _manager(found)
        if manager.policy == SINGLE_CELL and not cells:
            raise ValueError("no zone has the type Node and a name such as node-0")
    except ValueError as exc:
        return Topology(problem=f"its NodeResourceTopology is invalid: {exc}")
    attributes = {each.name: each.value for each in reversed(found.attributes or ())}
    fingerprint, method = attributes.get("nodeTopologyPodsFingerprint"), None
    if fingerprint is None:
        fingerprint = (manifest["metadata"].get("annotations") or {}).get("topology.node.k8s.io/fingerprint", "")
    else:
        method = attributes.get("nodeTopologyPodsFingerprintMethod", "all")
    resources = frozenset(each.name for zone in found.zones for each in zone.resources or ())
    distances = tuple(_distances(zone, zones) for zone in zones.values())
    return Topology(manager, cells, distances, resources, fingerprint, method)


def _cell_id(name: str) -> int | None:
    match = _CELL_NAME.fullmatch(name)
    return int(match[1]) if match and int(match[1]) < _CELL_IDS else None


def _cell_zones(zones: Sequence[_Zone]) -> dict[int, _Zone]:
    found: dict[int, _Zone] = {}
    for zone in zones:
        if zone.type == "Node" and (number := _cell_id(zone.name)) is not None:
            if number in found:
                raise ValueError(f"zone {zone.name} is listed twice")
            found[number] = zone
    return dict(sorted(found.items()))


def _cell(zone: _Zone) -> Cell:
    try:
        return Cell(zone.name, {each.name: amount_of(each.name, str(each.available)) for each in zone.resources or ()})
    except ValueError as exc:
        raise ValueError(f"zone {zone.name}: {exc}") from exc


def _distances(zone: _Zone, ids: Iterable[int]) -> tuple[int, ...]:
    costs = {_cell_id(cost.name): min(max(cost.value, 0), 1 << 32) for cost in zone.costs or ()}
    return tuple(costs.get(number, UNKNOWN_DISTANCE) for number in ids)


def _manager(found: _Object) -> Manager:
    """Valid attributes override the deprecated `topologyPolicies`."""
    manager = Manager(*_DEPRECATED_POLICIES.get((found.topology_policies or [""])[0], ("none", "container")))
    for each in found.attributes or ():
        if each.name == "topologyManagerPolicy" and each.value in _POLICIES:
            manager = manager._replace(policy=each.value)
        elif each.name == "topologyManagerScope" and each.value in ("pod", "container"):
            manager = manager._replace(scope=each.value)
        elif each.name == "topologyManagerMaxNUMANodes" and re.fullmatch(r"\+?[0-9]{1,18}", each.value):
            manager = manager._replace(max_cells=min(int(each.value), _MAX_CELLS)) if int(each.value) > 1 else manager
    return manager
