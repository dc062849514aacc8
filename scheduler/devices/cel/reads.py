"""Finds the names of the attributes and capacities that an expression can read."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.devices.cel.cost import COMPARING
from scheduler.devices.cel.domains import is_domain_map
from scheduler.devices.cel.syntax import LOOKUPS
from scheduler.devices.cel.values import DEVICE

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.devices.cel.syntax import Node

# How many lookups lie between a value and a single attribute or capacity.
_OTHER, _NAMES, _DOMAINS = 0, 1, 2
# The functions that look at all of a device. Any other only passes it on.
_WHOLE: Final = (*COMPARING, "format")


def names_read(root: Node) -> frozenset[str] | None:
    """Return the unqualified names that the checked expression can read, or None if it may read any.

    The names are known if a domain's map is only ever bound to a variable, or looked into with constant names.
    """
    names: set[str | None] = set()
    if _depth(root, {}, names) != _OTHER or None in names:
        return None
    return frozenset(name for name in names if name is not None)


def _depth(node: Node, scope: Mapping[str, int], names: set[str | None]) -> int:
    """Add what the node reads to `names`, None standing for anything, and return the depth of its value."""
    if node.kind == "variable":
        return scope.get(node.name, _OTHER)
    if is_domain_map(node):
        _depth(node.args[0], scope, names)
        return _DOMAINS
    if node.is_binding:
        bound = _depth(node.args[1], scope, names)
        if bound == _DOMAINS:
            names.add(None)  # its default depends on whether it is empty
        return _depth(node.args[4], {**scope, node.name: bound}, names)
    # A loop variable that shadows a map is taken for that map, which only adds names.
    depths = [_depth(arg, scope, names) for arg in node.args]
    if node.calls(*_WHOLE) and any(DEVICE in arg.type for arg in node.args):
        names.add(None)
    if node.calls("optional.of"):
        return depths[0]
    return _lookup(node, depths, names) if any(depths) else _OTHER


def _lookup(node: Node, depths: list[int], names: set[str | None]) -> int:
    """Do the work of `_depth` for a node with a map among its operands."""
    function = node.name if node.kind == "call" else None
    key: str | int | None = None
    if node.kind in ("select", "has"):
        key = node.name
    elif function in LOOKUPS and depths[1] == _OTHER:
        key = node.args[1].literal
        if depths[0] == _DOMAINS:
            return _NAMES
    elif function == "@in" and depths == [_OTHER, _NAMES]:
        key = node.args[0].literal
    if key is not None and depths[0] == _DOMAINS:
        return _OTHER if node.kind == "has" else _NAMES
    names.add(key if isinstance(key, str) else None)
    return _OTHER
