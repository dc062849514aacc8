"""Bounds the time and memory of an evaluation beforehand, because the library cannot be interrupted.

The bound holds for every device within the API's limits. A unit is about 0.1 µs or 25 bytes. It is not Kubernetes' cost
unit: the API server applies its own estimate when it admits a claim or a class.
"""

from __future__ import annotations

from itertools import zip_longest
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.devices.cel.errors import CompileError

if TYPE_CHECKING:
    from collections.abc import Container, Mapping, Sequence

    from scheduler.devices.cel.syntax import Node

LIMIT: Final = 2_000_000
MAX_ITERATIONS: Final = 10_000
"""The library stops an evaluation after this many iterations of all loops together."""
MAX_ENTRIES: Final = 32
"""Attributes and capacities of one device (ResourceSliceMaxAttributesAndCapacitiesPerDevice)."""
MAX_TEXT: Final = 64
"""Bytes of a value, a name or a domain (DeviceAttributeMaxValueLength)."""

_PYTHON_CALL: Final = 100
_PYTHON_ITEM: Final = 20
_BYTES_PER_UNIT: Final = 16

_PREDICATES: Final = frozenset({"_&&_", "_||_", "!_", "@not_strictly_false", "hasValue", "size"})
_COMPARISONS: Final = frozenset({"_==_", "_!=_", "_<_", "_<=_", "_>_", "_>=_"})
_ELEMENTS: Final = frozenset({"_[_]", "_[?_]", "_?._", "first", "last"})
_CHOICES: Final = frozenset({"_?_:_", "orValue", "or", "value", "of", "dyn"})
_PAIRWISE: Final = frozenset({"distinct", "contains", "intersects", "equivalent", "indexOf", "lastIndexOf"})
_SORTS: Final = frozenset({"sort", "@sortByAssociatedKeys"})
_CALLS: Final = dict.fromkeys(
    (
        "matches",
        "find",
        "findAll",
        "ip",
        "isIP",
        "isCanonical",
        "cidr",
        "isCIDR",
        "masked",
        "containsIP",
        "containsCIDR",
    ),
    4,
)
"""The slow functions, in multiples of an ordinary call into Python."""


class _Size(NamedTuple):
    """An upper bound on a value."""

    lengths: tuple[int, ...] = ()
    """The most elements at each level of nested lists and maps."""
    text: int = 0
    """The bytes of the longest string in it."""
    quantity: bool = False
    """Whether it may hold a quantity. Those are compared in Python."""

    @property
    def length(self) -> int:
        return self.lengths[0] if self.lengths else 1

    @property
    def element(self) -> _Size:
        return _Size(self.lengths[1:], self.text, self.quantity)

    @property
    def weight(self) -> int:
        """The cost of visiting all of it."""
        weight = 1 + self.text // _BYTES_PER_UNIT
        for length in reversed(self.lengths):
            weight = 1 + max(length, 1) * weight
        return weight

    def repeated(self, length: int) -> _Size:
        return _Size((length, *self.lengths), self.text, self.quantity)


_SCALAR: Final = _Size()
_DOMAINS: Final = (MAX_ENTRIES, MAX_ENTRIES)
_FIELDS: Final = {"attributes": _Size(_DOMAINS, MAX_TEXT), "capacity": _Size(_DOMAINS, MAX_TEXT, quantity=True)}


def check(root: Node, in_python: Container[str]) -> None:
    """Raise CompileError if the unchecked expression may cost more than `LIMIT`.

    `in_python` holds the names of the functions that call back into Python.
    """
    _Estimate(in_python).visit(root, {}, 1)


class _Estimate:
    def __init__(self, in_python: Container[str]) -> None:
        self._in_python = in_python
        self._total = 0

    def visit(self, node: Node, scope: Mapping[str, _Size], times: int) -> _Size:
        """Charge for evaluating the node `times` times, and return the size of its value."""
        self._charge(times)
        if node.kind == "loop":
            return self._loop(node, scope, times)
        if node.kind == "variable":
            return scope.get(node.name, _SCALAR)
        if node.kind == "constant":
            return _Size((), len(node.encoded) - 2) if node.name == "string" else _SCALAR
        args = [self.visit(arg, scope, times) for arg in node.args]
        if node.kind == "call":
            size = _result(node, args)
            self._charge(times * self._call(node.name, args, size))
            return size
        if node.kind in ("list", "map"):
            # Charging for all of it also limits the size of its type, which the checker spells out.
            size = _largest(args).repeated(len(args))
            self._charge(times * size.weight * (4 if node.kind == "map" else 1))
            return size
        if node.args[0].kind == "variable" and node.args[0].name.lstrip(".") == "device":
            return _FIELDS.get(node.name, _Size((), MAX_TEXT))
        return args[0].element

    def _loop(self, node: Node, scope: Mapping[str, _Size], times: int) -> _Size:
        over, initial, condition, step, result = node.args
        items = self.visit(over, scope, times)
        accumulator = self.visit(initial, scope, times)
        if not node.is_binding:
            # The macros accumulate a scalar, or a list that grows by at most one element in each step.
            accumulator = _Size((items.length,)) if initial.kind == "list" else accumulator
            inner = {**scope, **dict.fromkeys(node.variables, items.element), node.name: accumulator}
            iterations = min(times * max(items.length, 1), MAX_ITERATIONS)
            self.visit(condition, inner, iterations)
            accumulator = self.visit(step, inner, iterations)
        return self.visit(result, {**scope, node.name: accumulator}, times)

    def _call(self, name: str, args: Sequence[_Size], result: _Size) -> int:
        text = sum(arg.text for arg in args) // _BYTES_PER_UNIT
        if name in _PREDICATES or name in _ELEMENTS or name in _CHOICES:
            return 1 + text
        if name == "_+_":
            return result.length + text
        if name in _COMPARISONS or name == "@in":
            count = args[1].length if name == "@in" else 1
            in_python = _PYTHON_CALL + _PYTHON_ITEM * count if args[0].quantity else 0
            return 10 + count * min(args[0].weight, args[1].weight) + in_python
        weights = [arg.weight for arg in args]
        cost = sum(weights) + result.weight
        if name in _PAIRWISE and args:
            cost += max(weights) * (args[0].length if name == "distinct" else weights[-1])
        if name in _SORTS:
            cost *= 1 + args[0].length.bit_length()
        if name in _CALLS or name in self._in_python:
            cost += (
                _CALLS.get(name, 1) * _PYTHON_CALL
                + _PYTHON_ITEM * sum(size.weight for size in args if size.lengths)
                + 32 * text
            )
        return cost

    def _charge(self, cost: int) -> None:
        self._total += cost
        if self._total > LIMIT:
            raise CompileError(
                "the expression is too expensive: nest fewer loops, and build fewer or smaller lists and strings"
            )


def _result(node: Node, args: Sequence[_Size]) -> _Size:
    """Return the size of a call's result. A namespace, as in `lists.range`, is the receiver here."""
    name = node.name
    if not args or name in _PREDICATES or name in _COMPARISONS or name == "@in":
        return _SCALAR
    first, last, largest = args[0], args[-1], _largest(args)
    if name in _ELEMENTS or name in ("min", "max", "sum"):
        return first.element
    if name == "_+_":
        lengths = (first.length + last.length, *largest.lengths[1:]) if largest.lengths else ()
        return _Size(lengths, first.text + last.text, largest.quantity)
    if name == "range":
        count = node.args[-1].literal
        return _Size((max(count, 0) if isinstance(count, int) else LIMIT,))
    if name == "flatten":
        return _Size((_Size(first.lengths).weight, *first.lengths[1:]), first.text, first.quantity)
    if name in ("split", "findAll"):
        return _Size((first.text + 1,), first.text)
    if name in ("quantity", "add", "sub"):
        return _Size((), MAX_TEXT, quantity=True)
    text = _text_result(node, args)
    return largest if text is None else _Size((), text)


def _text_result(node: Node, args: Sequence[_Size]) -> int | None:
    """Return the length of the result, if the call can make a string that is longer than its arguments."""
    first, last = args[0], args[-1]
    if node.name == "replace" and len(args) > 2:
        old, new = node.args[1].literal, args[2].text
        if isinstance(old, str) and old:
            return max(first.text, -(-first.text * new // len(old)))
        return first.text + (first.text + 1) * new
    if node.name == "join":
        return first.length * (first.text + (last.text if len(args) > 1 else 0))
    if node.name == "quote":
        return 2 * last.text + 2
    return max(last.text, MAX_TEXT) if node.name == "string" else None


def _largest(sizes: Sequence[_Size]) -> _Size:
    lengths = tuple(map(max, zip_longest(*(size.lengths for size in sizes), fillvalue=0)))
    return _Size(lengths, max((size.text for size in sizes), default=0), any(size.quantity for size in sizes))
