"""Renders a node and its pods."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.quantity_display import exact_quantity
from scheduler.explain.text.grid import Grid, Styled
from scheduler.explain.text.reservations import reservation_parts

if TYPE_CHECKING:
    from scheduler.explain.text.grid import Part
    from scheduler.explain.views import NodePods, NodesView


def node_parts(node: NodePods, nodes: NodesView) -> list[Part]:
    """Render a node's requested resources, its reservations and its pods."""
    parts: list[Part] = []
    if node.name in nodes.names:
        parts += _resource_parts(nodes, nodes.names.index(node.name))
    parts += reservation_parts(node.reservations, nodes.time)
    count = len(node.pods)
    parts.append(Styled(f"\n{count} pod{'' if count == 1 else 's'}", "bold"))
    return [*parts, *(Styled(f"  {pod}") for pod in node.pods)]


def amount(resource: str, value: int) -> str:
    """Format an amount in base units as a Kubernetes quantity."""
    return exact_quantity(resource, value)


def _resource_parts(nodes: NodesView, index: int) -> list[Part]:
    zone = f" in {nodes.zones[index]}" if nodes.zones[index] else ""
    cordoned = ", cordoned" if nodes.unschedulable[index] else ""
    parts: list[Part] = [Styled(f"{nodes.names[index]}{zone}{cordoned}", "bold")]
    if nodes.taints and nodes.taints[index]:
        parts.append(Styled(f"taints: {nodes.taints[index]}"))
    rows = [
        (
            "pods",
            str(nodes.pods[index]),
            str(nodes.allowed_pods[index]),
            _share(nodes.pods[index], nodes.allowed_pods[index]),
        )
    ]
    for resource in nodes.resources:
        allocatable, requested = nodes.allocatable[resource][index], nodes.requested[resource][index]
        if allocatable or requested:
            rows.append(
                (resource, amount(resource, requested), amount(resource, allocatable), _share(requested, allocatable))
            )
    parts.append(Grid(("RESOURCE", "REQUESTED", "OF", "SHARE"), rows, frozenset((1, 2, 3))))
    return parts


def _share(requested: int, allocatable: int) -> str:
    return f"{100 * requested / allocatable:.0f}%" if allocatable else "-"
