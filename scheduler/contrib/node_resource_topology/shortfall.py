"""Says which cell of one node lacks what. `alignment` makes the same decision for all nodes at once."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.sdk.resources import exact_quantity

if TYPE_CHECKING:
    from scheduler.contrib.node_resource_topology.demand import Demand, Part
    from scheduler.contrib.node_resource_topology.topology import Topology


def shortfalls(topology: Topology, demand: Demand, part: Part) -> list[list[str]]:
    """Return for each cell the resources that it lacks for a part."""
    asked = [
        (resource, amount if demand.is_counted(resource) else 0)
        for resource, amount in part.requests
        if amount and any(resource in cell.available for cell in topology.cells)
    ]
    return [[name for name, amount in asked if cell.available.get(name, -1) < amount] for cell in topology.cells]


def misalignment(topology: Topology, demand: Demand) -> str:
    """Describe the first part of the pod that fits in no cell, or return "" if all fit."""
    for part in demand.parts(topology.manager.scope):
        lacking = shortfalls(topology, demand, part)
        if all(lacking):
            return _describe(topology, part, lacking)
        if part.kind == "app":
            position = lacking.index([])
            topology = topology.less((position, *each) for each in part.requests if demand.is_counted(each[0]))
    return ""


def _describe(topology: Topology, part: Part, lacking: list[list[str]]) -> str:
    needed = {name: amount for name, amount in part.requests if any(name in names for names in lacking)}
    cells = [
        f"{cell.name} has " + " and ".join(_amount(name, cell.available.get(name, 0)) for name in names)
        for cell, names in zip(topology.cells, lacking, strict=True)
    ]
    who = "the pod" if part.kind == "pod" else f"container {part.name}"
    wanted = " and ".join(_amount(name, amount) for name, amount in needed.items())
    return f"{who} needs {wanted} in one NUMA cell, but {', '.join(cells)}"


def _amount(resource: str, amount: int) -> str:
    return f"{exact_quantity(resource, amount) if amount else 'no'} {resource}"
