"""Rewrites a checked expression into one that the library evaluates as Kubernetes evaluates the original.

- The functions in `functions` become calls into Python, and those in `loops` become loops.
- Built-in functions refuse the bytes that stand for a version, and skip the mark of a selector's own (see `values`).
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING, Final

from scheduler.devices.cel import functions, loops, patterns, strings
from scheduler.devices.cel.cost import Bounds
from scheduler.devices.cel.errors import unsupported
from scheduler.devices.cel.syntax import OPTIONAL, Node, call, choice, constant, let, method
from scheduler.devices.cel.values import (
    BYTES_MARK,
    CIDR,
    FIRST_OPAQUE_MARK,
    IP,
    OPAQUE,
    QUANTITY,
    TIME_MARKS,
    TypeName,
    pack,
)

if TYPE_CHECKING:
    from collections.abc import Callable

INVOKE: Final = "berth.invoke"
"""The one function that calls into Python. It takes a name from `functions` and a list of arguments."""

ORDERINGS: Final = ("_<_", "_<=_", "_>_", "_>=_")
_NO_OVERLOAD: Final = call(INVOKE, constant(""), Node("list"))
_EXAMPLES: Final = {
    "string": constant(""),
    "bytes": constant(b""),
    "list": Node("list"),
    "int": constant(0),
    "uint": call("uint", constant(0)),
    "duration": call("duration", constant("0s")),
    "timestamp": call("timestamp", constant(0)),
}
"""The zero of each type."""


def rewrite(root: Node, bounds: Bounds | None = None, *, untyped_optionals: bool = True) -> Node:
    """Return the expression to evaluate. Raises CompileError if there is no equivalent one.

    `untyped_optionals` says that a value may hold an optional although its type does not show it.
    """
    has_times = any(node.type in TIME_MARKS for node in root.walk())
    return _Rewriter(bounds or Bounds(), has_times=has_times, untyped_optionals=untyped_optionals).visit(root)


class _Rewriter:
    """Each handler takes a call whose arguments are rewritten, and have kept their types."""

    def __init__(self, bounds: Bounds, *, has_times: bool, untyped_optionals: bool) -> None:
        self._bounds = bounds
        self._has_times = has_times
        self._untyped_optionals = untyped_optionals
        self._handlers: dict[str, Callable[[Node], Node]] = {
            **dict.fromkeys(("_==_", "_!=_"), self._equality),
            **dict.fromkeys(("sets.contains", "sets.equivalent", "sets.intersects", "distinct"), self._set_function),
            **dict.fromkeys(("matches", "find", "findAll"), self._pattern),
            **dict.fromkeys(("sort", "@sortByAssociatedKeys"), self._sort),
            **dict.fromkeys(("min", "max"), self._extreme),
            **dict.fromkeys(("optional.unwrap", "unwrapOpt"), lambda node: loops.unwrapped(node.args[0])),
            **dict.fromkeys(strings.CONVERSIONS, self._conversion),
            **dict.fromkeys(ORDERINGS, _ordering),
            "@in": self._membership,
            "_+_": self._addition,
            "_[?_]": lambda node: replace(node, args=(node.args[0], _key(node.args[1]))),
            "sum": self._sum,
            "string": self._string,
            "bytes": lambda node: self._invoke("@bytes", *node.args),
            "getMilliseconds": self._unless_duration,
            "validate": lambda node: call("optional.ofNonZeroValue", self._invoke("@validate", *node.args)),
            "format.named": lambda node: method("first", self._invoke("@named", *node.args)),
            "optional.ofNonZeroValue": _unless_zero,
            "size": _size,
            "type": _type,
        }

    def visit(self, node: Node) -> Node:
        if node.kind == "variable" and node.name.lstrip(".") in (IP, CIDR):
            return replace(constant(bytes(pack(TypeName(node.name.lstrip("."))))), type=node.type)
        if node.kind == "constant" and node.name == "bytes":
            return replace(constant(BYTES_MARK + node.content), type=node.type)
        if node.calls("string") and node.args[0].calls("timestamp"):
            return replace(self._timestamp_text(node.args[0]), type=node.type)
        if not node.args and node.kind != "call":
            return node
        result = node = replace(node, args=tuple([self.visit(arg) for arg in node.args]))
        if loops.builds_map(node):
            result = loops.built_map(node, self._bounds.entries[node.id])
        elif node.kind == "call" and node.name in self._handlers:
            result = self._handlers[node.name](node)
        elif node.kind == "call" and (signature := "." * node.member + node.name) in functions.NAMES:
            result = self._invoke(signature, *node.args)
        return result if result is node else replace(result, type=node.type)

    def _invoke(self, name: str, *args: Node) -> Node:
        """Return a call into Python with arguments of any type."""
        # The library corrupts its memory when it converts an optional.
        if any(OPTIONAL in arg.type for arg in args):
            raise unsupported(f"{name.lstrip('.@').strip('_')} with an optional in an operand")
        if self._untyped_optionals and any(arg.kind != "constant" for arg in args):
            raise unsupported(f"{name.lstrip('.@').strip('_')} in an expression that mixes optionals with other types")
        return _invoke(name, *(map(_with_exact_times, args) if self._has_times else args))

    def _is_packed(self, node: Node, *types: str) -> bool:
        """Whether an operand may hold a quantity or a selector's bytes, and has one of the types or dyn in its type."""
        return node.id in self._bounds.packed and any(each in arg.type for arg in node.args for each in (*types, "dyn"))

    def _equality(self, node: Node) -> Node:
        packed = self._is_packed(node, QUANTITY)

        def compare(left: Node, right: Node) -> Node:
            if left.type.startswith(OPTIONAL) and right.type.startswith(OPTIONAL):
                both = call("_&&_", method("hasValue", left), method("hasValue", right))
                return choice(both, compare(_value(left), _value(right)), call(node.name, left, right))
            if packed:
                return self._invoke("@" + node.name, left, right)
            if node.name == "_==_" and left.type in {"dyn", *OPAQUE} and right.type not in {"null", *OPAQUE}:
                other = call("_&&_", call("!_", _has_type(right, "bytes")), call("_!=_", right, constant(None)))
                return choice(call("_&&_", _is_opaque(left), other), _NO_OVERLOAD, call("_==_", left, right))
            return call(node.name, left, right)

        first, second = node.args
        if first.type in ("dyn", *OPAQUE) or first.type.startswith(OPTIONAL):
            return let(first, lambda left: let(second, lambda right: compare(left, right)))
        return compare(first, second)

    def _membership(self, node: Node) -> Node:
        item, items = node.args
        if items.kind == "list" and all(each.kind == "constant" and each.name != "bytes" for each in items.args):
            # cel-go makes such a list a hash set, which fails for a version, and skips the test if it is empty.
            return call("@in", _plain(item), items) if items.args else constant(False)
        if not items.type.startswith("map") and self._is_packed(node, QUANTITY):
            return self._invoke("@in", items, item)
        return node

    def _set_function(self, node: Node) -> Node:
        if not self._is_packed(node, QUANTITY):
            return node
        if node.name != "distinct":
            return self._invoke("@" + node.name, *node.args)
        return let(
            node.args[0], lambda items: loops.mapped(self._invoke("@distinct", items), lambda at: _at(items, at))
        )

    def _addition(self, node: Node) -> Node:
        if any(arg.type not in ("dyn", "bytes") for arg in node.args):
            return node

        def add(left: Node, right: Node) -> Node:
            both = call("_&&_", _has_type(left, "bytes"), _has_type(right, "bytes"))
            return choice(both, _invoke("@_+_", left, right), call("_+_", left, right))

        return let(node.args[0], lambda left: let(node.args[1], lambda right: add(left, right)))

    def _sort(self, node: Node) -> Node:
        def checked(keys: Node) -> Node:
            return choice(self._invoke("@comparable", keys), keys, _NO_OVERLOAD)

        keys = node.args[-1]
        return replace(node, args=(*node.args[:-1], let(keys, checked))) if keys.type in ("dyn", "list(dyn)") else node

    def _extreme(self, node: Node) -> Node:
        return let(node.args[0], lambda items: _at(items, self._invoke("@" + node.name, items)))

    def _sum(self, node: Node) -> Node:
        def added(items: Node, type_: str) -> Node:
            return loops.fold(items, _EXAMPLES[type_], lambda total, item: call("_+_", total, item))

        def by_first_item(items: Node) -> Node:
            result = self._invoke("@sum", items)
            for type_ in ("uint", "duration"):
                first = method("orValue", method("first", items), constant(0))
                result = choice(_has_type(first, type_), added(items, type_), result)
            return result

        if node.type in ("uint", "duration"):
            return added(node.args[0], node.type)
        if node.type == "dyn":
            return let(node.args[0], by_first_item)
        return call(node.type, self._invoke("@sum", *node.args))  # The conversion is for an empty list.

    def _string(self, node: Node) -> Node:
        (value,) = node.args
        return node if value.type in ("string", "int", "uint", "bool") else self._invoke("@string", value)

    def _timestamp_text(self, conversion: Node) -> Node:
        """Return `string(timestamp(x))`, which has the UTC offset of x."""

        def text(source: Node) -> Node:
            instant = replace(self._conversion(replace(conversion, args=(source,))), type="timestamp")
            return self._invoke("@timestampText", instant, source)

        return let(self.visit(conversion.args[0]), text)

    def _conversion(self, node: Node) -> Node:
        name, (argument,) = node.name, node.args

        def checked(value: Node) -> Node:
            result = choice(_has_type(value, "string"), _invoke("@convertible", value, constant(name)), value)
            if name == "timestamp":
                return choice(_has_type(value, "int"), _invoke("@noteOffset", value), result)
            return result

        if name == "int" and self._has_times and argument.type in ("duration", "dyn"):
            return self._unless_duration(node, lambda value: call(name, checked(value)))
        if argument.type in ("string", "dyn") or (name, argument.type) == ("timestamp", "int"):
            return call(name, let(argument, checked))
        return node

    def _unless_duration(self, node: Node, otherwise: Callable[[Node], Node] | None = None) -> Node:
        """Return the call, made in Python if its one operand is a duration."""

        def dispatch(value: Node) -> Node:
            built_in = otherwise(value) if otherwise else replace(node, args=(value,))
            return choice(_has_type(value, "duration"), _invoke("@" + node.name, _marked(value, "duration")), built_in)

        return let(node.args[0], dispatch) if len(node.args) == 1 else node

    def _pattern(self, node: Node) -> Node:
        name, args = node.name, node.args

        def search(pair: Node) -> Node:
            text, pattern = (_at(pair, constant(at)) for at in (0, 1))
            if name == "matches":
                return method(name, text, pattern)
            return call("regex.replace", text, pattern, constant(patterns.MARKED_MATCH))

        found = let(self._invoke("@beforeMatch" if name == "matches" else "@beforeFind", *args[:2]), search)
        return found if name == "matches" else self._invoke("@" + name, found, *args[2:])


def _ordering(node: Node) -> Node:
    return (
        replace(node, args=tuple(map(_plain, node.args))) if {a.type for a in node.args} <= {"dyn", "bytes"} else node
    )


def _size(node: Node) -> Node:
    def size(value: Node) -> Node:
        unmarked = call("_-_", call("size", _plain(value)), constant(len(BYTES_MARK)))
        return choice(_has_type(value, "bytes"), unmarked, call("size", value))

    return let(node.args[0], size) if node.args[0].type in ("dyn", "bytes") else node


def _type(node: Node) -> Node:
    (argument,) = node.args
    if argument.type == "type":
        return call("type", call("type", argument))  # The argument may be a packed `TypeName`.
    if argument.type in ("dyn", *OPAQUE):
        return let(argument, lambda value: choice(_is_opaque(value), _invoke("@type", value), call("type", value)))
    return node


def _unless_zero(node: Node) -> Node:
    def optional(value: Node) -> Node:
        return choice(call("_==_", value, constant(BYTES_MARK)), call("optional.none"), call(node.name, value))

    return let(node.args[0], optional) if node.args[0].type in ("dyn", "bytes") else node


def _with_exact_times(value: Node) -> Node:
    """Return the value with its durations and timestamps as marked text, as far as its type shows where they are."""

    def by_type(each: Node) -> Node:
        result = each
        for type_ in TIME_MARKS:
            result = choice(_has_type(each, type_), _marked(each, type_), result)
        return result

    if value.type in TIME_MARKS:
        return _marked(value, value.type)
    if value.type == "dyn":
        return let(value, by_type)
    if value.kind == "list" and not value.optional:
        return replace(value, args=tuple(map(_with_exact_times, value.args)))
    if value.type.startswith("list(") and any(type_ in value.type for type_ in ("dyn", *TIME_MARKS)):
        return loops.mapped(value, lambda each: _with_exact_times(replace(each, type=value.parameter)))
    return value


def _marked(time: Node, type_: str) -> Node:
    return call("_+_", constant(TIME_MARKS[type_]), call("bytes", call("string", time)))


def _invoke(name: str, *args: Node) -> Node:
    """Return a call into Python with arguments that cannot hold an optional or a time."""
    return call(INVOKE, constant(name), Node("list", "", args))


def _at(items: Node, position: Node) -> Node:
    return call("_[_]", items, position)


def _value(optional: Node) -> Node:
    return replace(method("value", optional), type=optional.parameter)


def _has_type(value: Node, type_: str) -> Node:
    # A variable of the expression could shadow the name of the type.
    return call("_==_", call("type", value), call("type", _EXAMPLES[type_]))


def _is_opaque(value: Node) -> Node:
    return call("_&&_", _has_type(value, "bytes"), call("_>=_", value, constant(FIRST_OPAQUE_MARK)))


def _plain(operand: Node) -> Node:
    """Return the operand, made to fail if it has one of Kubernetes' types although the checker did not see that."""
    if operand.type != "dyn":
        return operand
    return let(operand, lambda value: choice(_is_opaque(value), _NO_OVERLOAD, value))


def _key(operand: Node) -> Node:
    """Return the operand, made to fail if it is a list or bytes. An optional lookup would just not find those."""

    def checked(value: Node) -> Node:
        return choice(call("_||_", _has_type(value, "bytes"), _has_type(value, "list")), _NO_OVERLOAD, value)

    return operand if operand.type in ("string", "int") or operand.kind == "constant" else let(operand, checked)
