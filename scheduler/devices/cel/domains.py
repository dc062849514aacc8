"""Makes an unknown domain in `device.attributes` or `device.capacity` give an empty map.

The library's maps have no default, so each lookup in one of these two is rewritten. That requires knowing where they
are: they may be bound to a variable, but not be mixed with other values.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Final

from scheduler.devices.cel.errors import unsupported
from scheduler.devices.cel.syntax import LOOKUPS, Node, call, choice, constant, let, method
from scheduler.devices.cel.values import DEVICE

_BY_DOMAIN: Final = ("attributes", "capacity")
# These take a map as a whole, and their result does not contain it.
_CONSUMERS: Final = frozenset({"size", "@in", "_==_", "_!=_", "type", "includes", "hasValue", "format"})
_MIXED: Final = "putting device.attributes or device.capacity in a list, a map, an optional, a conditional or dyn()"


def with_defaults(root: Node) -> Node:
    """Return the checked expression with its lookups of domains rewritten. Raises CompileError."""
    if any(node.kind != "select" and node.hides(DEVICE) for node in root.walk()):
        raise unsupported("mixing device with values of other types")
    return _visit(root, frozenset())


def is_domain_map(node: Node) -> bool:
    """Whether the checked node selects `attributes` or `capacity` of the device."""
    return node.kind == "select" and node.name in _BY_DOMAIN and node.args[0].type == DEVICE


def with_plain_fields(node: Node) -> Node:
    """Return the checked tree with `device.?x` as `optional.of(device.x)`. All fields of a device are set."""
    node = replace(node, args=tuple([with_plain_fields(arg) for arg in node.args])) if node.args else node
    if node.calls("_?._") and node.args[0].type == DEVICE:
        field = Node("select", str(node.args[1].literal), node.args[:1], type=node.parameter)
        return replace(node, name="optional.of", args=(field,))
    if node.calls("value", "orValue") and node.args[0].calls("optional.of") and is_domain_map(node.args[0].args[0]):
        return node.args[0].args[0]
    return node


def _visit(node: Node, maps: frozenset[str], *, whole: bool = False) -> Node:
    """`maps` names the variables that hold a map of domains. `whole` says that the node may be or contain one."""
    if _is_map(node, maps) and not whole:
        raise unsupported(_MIXED)
    if node.kind == "loop":
        return _loop(node, maps)
    if node.kind in ("select", "has") or node.calls(*LOOKUPS):
        operand = node.args[0]
        if operand.type == f"optional_type({DEVICE})" and {node.name, node.args[-1].literal} & {*_BY_DOMAIN}:
            raise unsupported(_MIXED)
        optional = operand.calls("optional.of")
        if _is_map(operand := operand.args[0] if optional else operand, maps):
            domain = _visit(node.args[1], maps) if node.kind == "call" else constant(node.name)
            optional = optional or node.name in LOOKUPS[1:]
            found = _lookup(_visit(operand, maps, whole=True), domain, has=node.kind == "has", optional=optional)
            return replace(found, type=node.type)
    whole = node.calls(*_CONSUMERS) or (whole and (node.kind in ("list", "map") or node.calls("optional.of", "dyn")))
    return replace(node, args=tuple([_visit(arg, maps, whole=whole) for arg in node.args]))


def _loop(node: Node, maps: frozenset[str]) -> Node:
    over, initial, condition, step, result = node.args
    after = maps - {node.name}
    inside = after.difference(node.variables)
    if node.is_binding and _is_map(initial, maps):
        after |= {node.name}
    args = (
        _visit(over, maps, whole=_is_map(over, maps)),
        _visit(initial, maps, whole=_is_map(initial, maps)),
        _visit(condition, inside),
        _visit(step, inside),
        _visit(result, after),
    )
    return replace(node, args=args)


def _is_map(node: Node, maps: frozenset[str]) -> bool:
    return is_domain_map(node) or (node.kind == "variable" and node.name in maps)


def _lookup(domains: Node, domain: Node, *, has: bool, optional: bool) -> Node:
    def lookup(key: Node) -> Node:
        found = call("_[?_]", domains, key)
        names = method("orValue", found, Node("map"))
        with_default = constant(True) if has else call("optional.of", names) if optional else names
        if domains.kind != "variable":
            return with_default
        # cel-go replaces an empty map that is bound to a variable with an ordinary one, which has no default.
        ordinary = constant(False) if has else found if optional else call("_[_]", domains, key)
        return choice(call("_==_", call("size", domains), constant(0)), ordinary, with_default)

    return let(domain, lookup)
