"""Rewrites a checked expression into one that the library evaluates as Kubernetes evaluates the original.

- An unknown domain in `device.attributes` or `device.capacity` gives an empty map.
- The functions in `functions` become calls into Python.
- Built-in functions refuse the bytes that stand for a version (see `values`).
"""

from __future__ import annotations

from dataclasses import replace
from itertools import count
from typing import TYPE_CHECKING, Final

from scheduler.devices.cel import functions, patterns, strings
from scheduler.devices.cel.errors import CompileError
from scheduler.devices.cel.syntax import Node, bind, call, constant, method
from scheduler.devices.cel.values import CIDR, IP, OPAQUE, QUANTITY

if TYPE_CHECKING:
    from collections.abc import Callable

INVOKE: Final = "berth.invoke"
"""The one function that calls into Python. It takes a name from `functions` and a list of arguments."""

_DOMAIN_MAPS: Final = frozenset({"device.attributes", "device.capacity"})
_LOOKUPS: Final = ("_[_]", "_[?_]", "_?._")
_TAKE_BYTES: Final = frozenset({"size", "_+_", "_<_", "_<=_", "_>_", "_>=_"})
_PASS_QUANTITIES: Final = frozenset(
    {*_LOOKUPS, "_?_:_", "_+_", "or", "orValue", "value", "optional.of", "first", "last", "slice", "reverse", "flatten"}
)
_REFUSED_OPERANDS: Final = {"string": ("duration", "timestamp"), "type": (IP, CIDR), "getMilliseconds": ("duration",)}
_NO_OVERLOAD: Final = call(INVOKE, constant(""), Node("list"))


def rewrite(root: Node) -> Node:
    """Return the expression to evaluate. Raises CompileError if there is no equivalent one."""
    return _Rewriter().visit(root, _DOMAIN_MAPS)


def unsupported(what: str) -> CompileError:
    """Return the error for something that Kubernetes has and Berth lacks."""
    return CompileError(f"{what} is not supported by Berth (see docs/device-selectors.md)")


class _Rewriter:
    """`maps` is always the names of the variables that hold `device.attributes` or `device.capacity`."""

    def __init__(self) -> None:
        self._numbers = count()

    def visit(self, node: Node, maps: frozenset[str]) -> Node:
        if node.kind == "variable":
            if _is_map(node, maps):
                raise unsupported("using device.attributes or device.capacity as a whole")
            return replace(node, name=node.name.lstrip("."))
        if node.kind == "loop":
            return self._loop(node, maps)
        if lookup := self._domain(node, maps):
            return lookup
        whole = {"size": 0, "@in": 1}.get(node.name) if node.kind == "call" else None
        args = tuple([self._operand(arg, maps, whole=at == whole) for at, arg in enumerate(node.args)])
        if node.kind in ("list", "map"):
            _keep_quantities_typed(node)
        # `node` keeps the types of the original arguments.
        return self._call(node, args) if node.kind == "call" else replace(node, args=args)

    def _operand(self, node: Node, maps: frozenset[str], *, whole: bool) -> Node:
        return Node("variable", node.name.lstrip(".")) if whole and _is_map(node, maps) else self.visit(node, maps)

    def _loop(self, node: Node, maps: frozenset[str]) -> Node:
        over, initial, condition, step, result = node.args
        after = maps - {node.name}
        inside = after.difference(node.variables)
        if node.is_binding and _is_map(initial, maps):
            after |= {node.name}
        args = (
            self._operand(over, maps, whole=True),
            self._operand(initial, maps, whole=True),
            self.visit(condition, inside),
            self.visit(step, inside),
            self.visit(result, after),
        )
        return replace(node, args=args)

    def _domain(self, node: Node, maps: frozenset[str]) -> Node | None:
        """Return the replacement of a lookup of a domain, or None if the node is something else."""
        if not (node.kind in ("select", "has") or (node.kind == "call" and node.name in _LOOKUPS)):
            return None
        operand = node.args[0]
        optional = operand.kind == "call" and operand.name == "optional.of"
        if optional:
            operand = operand.args[0]
        if not _is_map(operand, maps):
            return None
        key = self.visit(node.args[1], maps) if node.kind == "call" else constant(node.name)
        if node.args[-1].type == "dyn":
            key = self._let(key, _plain)
        domains = self._operand(operand, maps, whole=True)
        optional = optional or node.name in _LOOKUPS[1:]
        return self._let(key, lambda domain: _lookup(domains, domain, has=node.kind == "has", optional=optional))

    def _call(self, node: Node, args: tuple[Node, ...]) -> Node:
        name, types = node.name, [arg.type for arg in node.args]
        if (signature := "." + name if node.member else name) in functions.NAMES:
            result = _invoke(signature, *args)
            return call("double", result) if (name, node.type) == ("sum", "double") else result  # of an empty list
        if name in ("_==_", "_!=_", "@in") and types[0] == QUANTITY and QUANTITY in types[1]:
            return _invoke("@" + name, *args)
        _keep_quantities_typed(node)
        if name in ("matches", "find", "findAll"):
            return self._pattern(name, args)
        if name in _REFUSED_OPERANDS and types[0] in _REFUSED_OPERANDS[name]:
            raise unsupported(f"{name}() of a {types[0]}")
        if name == "string" and types[0] in ("dyn", "double", IP, CIDR):
            return _invoke("@string", *args)
        if name in strings.CONVERSIONS and types[0] in ("string", "dyn"):
            return call(name, self._let(args[0], lambda value: _convertible(value, name)))
        return self._guarded(replace(node, args=args), types)

    def _guarded(self, node: Node, types: list[str]) -> Node:
        """Return the call of a built-in function, made to fail where Kubernetes has no overload for a version."""
        name, args = node.name, node.args
        if name == "_==_" and types[0] in {"dyn", *OPAQUE} and types[1] not in {"null", *OPAQUE}:
            return self._let(args[0], lambda left: self._let(args[1], lambda right: _equals(left, right)))
        if name == "_==_" and all(type_.startswith("optional") for type_ in types):
            return self._let(args[0], lambda left: self._let(args[1], lambda right: _optionals_equal(left, right)))
        if name == "_[?_]" and types[1] == "dyn":
            return call(name, args[0], self._let(args[1], _plain))
        if name in _TAKE_BYTES and set(types) == {"dyn"}:
            return replace(node, args=(self._let(args[0], _plain), *args[1:]))
        if name in ("sort", "@sortByAssociatedKeys") and types[-1] in ("dyn", "list(dyn)"):
            return replace(node, args=(*args[:-1], _invoke("@comparable", args[-1])))
        if name == "@in" and args[1].kind == "list" and all(item.kind == "constant" for item in args[1].args):
            # cel-go makes such a list a hash set, which fails for a version, and skips the test if it is empty.
            item = self._let(args[0], _plain) if types[0] == "dyn" else args[0]
            return call(name, item, args[1]) if args[1].args else constant(False)
        return node

    def _pattern(self, name: str, args: tuple[Node, ...]) -> Node:
        def search(pair: Node) -> Node:
            text, pattern = (call("_[_]", pair, constant(at)) for at in (0, 1))
            if name == "matches":
                return method(name, text, pattern)
            return call("regex.replace", text, pattern, constant(patterns.MARKED_MATCH))

        found = self._let(_invoke("@beforeMatch" if name == "matches" else "@beforeFind", *args[:2]), search)
        return found if name == "matches" else _invoke("@" + name, found, *args[2:])

    def _let(self, value: Node, use: Callable[[Node], Node]) -> Node:
        """Return `use(value)` with the value evaluated only once."""
        if value.kind in ("constant", "variable"):
            return use(value)
        variable = Node("variable", f"@value{next(self._numbers)}")
        return bind(variable, value, use(variable))


def _is_map(node: Node, maps: frozenset[str]) -> bool:
    return node.kind == "variable" and node.name.lstrip(".") in maps


def _lookup(domains: Node, domain: Node, *, has: bool, optional: bool) -> Node:
    found = call("_[?_]", domains, domain)
    names = method("orValue", found, Node("map"))
    with_default = constant(True) if has else call("optional.of", names) if optional else names
    if domains.name in _DOMAIN_MAPS:
        return with_default
    # cel-go replaces an empty map that is bound to a variable with an ordinary one, which has no default.
    ordinary = constant(False) if has else found if optional else call("_[_]", domains, domain)
    return call("_?_:_", call("_==_", call("size", domains), constant(0)), ordinary, with_default)


def _keep_quantities_typed(node: Node) -> None:
    """Refuse whatever lets the library compare quantities, now or later as `dyn`: it would compare their bytes."""
    if not any(QUANTITY in arg.type for arg in node.args) or node.name in ("size", "hasValue", *_LOOKUPS):
        return
    if node.name == "@in" and node.args[1].type.startswith("map(string"):
        return
    if QUANTITY not in node.type or (node.kind == "call" and node.name not in _PASS_QUANTITIES):
        operands = ", ".join(dict.fromkeys(arg.type for arg in node.args))
        raise unsupported(f"{node.name or 'a ' + node.kind} with ({operands})")


def _invoke(name: str, *args: Node) -> Node:
    return call(INVOKE, constant(name), Node("list", "", args))


def _has_type(value: Node, example: str | bytes) -> Node:
    # A variable of the expression could shadow the name of the type.
    return call("_==_", call("type", value), call("type", constant(example)))


def _plain(value: Node) -> Node:
    return call("_?_:_", _has_type(value, b""), _NO_OVERLOAD, value)


def _convertible(value: Node, type_: str) -> Node:
    return call("_?_:_", _has_type(value, ""), _invoke("@convertible", value, constant(type_)), value)


def _equals(left: Node, right: Node) -> Node:
    other_type = call("_&&_", call("!_", _has_type(right, b"")), call("_!=_", right, constant(None)))
    return call("_?_:_", call("_&&_", _has_type(left, b""), other_type), _NO_OVERLOAD, call("_==_", left, right))


def _optionals_equal(left: Node, right: Node) -> Node:
    both = call("_&&_", method("hasValue", left), method("hasValue", right))
    return call("_?_:_", both, _equals(method("value", left), method("value", right)), call("_==_", left, right))
