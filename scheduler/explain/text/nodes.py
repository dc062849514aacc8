"""Renders a node and its pods."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.quantity_display import exact_quantity
from scheduler.explain.text.grid import Grid, Styled

if TYPE_CHECKING:
    from scheduler.explain.text.grid import Part
    from scheduler.explain.views import NodePods, NodesView


def node_parts(node: NodePods, nodes: NodesView) -> list[Part]:
    """What of the node is taken, and by which pods."""
    parts: list[Part] = []
    if node.name in nodes.names:
        parts += _room(nodes, nodes.names.index(node.name))
    count = len(node.pods)
    parts.append(Styled(f"\n{count} pod{'' if count == 1 else 's'}", "bold"))
    return [*parts, *(Styled(f"  {pod}") for pod in node.pods)]


def amount(resource: str, value: int) -> str:
    """An amount in base units as people write it."""
    return exact_quantity(resource, value)


def _room(nodes: NodesView, at: int) -> list[Part]:
    zone = f" in {nodes.zones[at]}" if nodes.zones[at] else ""
    closed = ", cordoned" if nodes.unschedulable[at] else ""
    parts: list[Part] = [Styled(f"{nodes.names[at]}{zone}{closed}", "bold")]
    if nodes.taints and nodes.taints[at]:
        parts.append(Styled(f"taints: {nodes.taints[at]}"))
    rows = [("pods", str(nodes.pods[at]), str(nodes.allowed_pods[at]), _share(nodes.pods[at], nodes.allowed_pods[at]))]
    for resource in nodes.resources:
        whole, taken = nodes.allocatable[resource][at], nodes.requested[resource][at]
        if whole or taken:
            rows.append((resource, amount(resource, taken), amount(resource, whole), _share(taken, whole)))
    parts.append(Grid(("RESOURCE", "REQUESTED", "OF", "SHARE"), rows, frozenset((1, 2, 3))))
    return parts


def _share(taken: int, whole: int) -> str:
    return f"{100 * taken / whole:.0f}%" if whole else "-"
