"""Bounds the time and memory of an evaluation beforehand, because the library cannot be interrupted.

The bound holds for every device within the API's limits. A unit is about 0.1 µs or 25 bytes. It is not Kubernetes' cost
unit: the API server applies its own estimate when it admits a claim or a class.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from itertools import zip_longest
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.devices.cel.errors import CompileError
from scheduler.devices.cel.loops import MAP_INSERT, builds_map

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
MAX_VALUES: Final = 48
"""Elements of all list-valued attributes of one device (ResourceSliceMaxAttributeValuesPerDevice)."""

_PYTHON_CALL: Final = 100
_PYTHON_ITEM: Final = 20
_BYTES_PER_UNIT: Final = 16
_COMPILED_ENTRY: Final = 2_000  # Each possible entry of a map that a loop builds is compiled.
_NUMBER_TEXT: Final = 520  # The largest double, with separators and the most decimal places.
_MESSAGE_TEXT: Final = 400

_PREDICATES: Final = frozenset({"_&&_", "_||_", "!_", "@not_strictly_false", "hasValue", "size"})
_COMPARISONS: Final = frozenset({"_==_", "_!=_", "_<_", "_<=_", "_>_", "_>=_"})
_NUMERIC: Final = frozenset(
    {"compareTo", "isGreaterThan", "isLessThan", "isInteger", "asInteger", "asApproximateFloat"}
)
_ELEMENTS: Final = frozenset({"_[_]", "_[?_]", "first", "last"})
_CHOICES: Final = frozenset({"_?_:_", "orValue", "or", "value", "of", "dyn"})
_PAIRWISE: Final = frozenset({"distinct", "contains", "intersects", "equivalent", "indexOf", "lastIndexOf"})
COMPARING: Final = frozenset(
    {"_==_", "_!=_", "@in", "includes", "indexOf", "lastIndexOf", "distinct"}
    | {f"sets.{name}" for name in ("contains", "intersects", "equivalent")}
)
"""The functions that compare values of any type, by their names in a checked expression."""
_SORTS: Final = frozenset({"sort", "@sortByAssociatedKeys"})
_URL_PARTS: Final = ("getScheme", "getHost", "getHostname", "getPort", "getEscapedPath", "getQuery")
_CALLS: Final = {
    **dict.fromkeys(("matches", "find", "findAll", "format", "validate", "sum"), 4),
    **dict.fromkeys(("ip", "isIP", "isCanonical", "cidr", "isCIDR", "containsIP", "containsCIDR"), 4),
    **dict.fromkeys(("masked", "isMask"), 4),
    **dict.fromkeys(("url", "isURL", *_URL_PARTS), 8),
}
"""The slow functions, in multiples of an ordinary call into Python."""
_SLOW_PER_BYTE: Final = frozenset({"duration", "format", "validate", "url", "isURL", *_URL_PARTS})


@dataclass(slots=True)
class Bounds:
    """The findings of the estimate that the rewriting needs, by the ids of nodes."""

    entries: dict[int, int] = field(default_factory=dict)
    """The most entries of each map that a loop builds."""
    packed: set[int] = field(default_factory=set)
    """The calls with an operand that may hold a quantity or bytes."""


class _Size(NamedTuple):
    """An upper bound on a value."""

    lengths: tuple[int, ...] = ()
    """The most elements at each level of nested lists and maps."""
    text: int = 0
    """The bytes of the longest string in it."""
    packed: bool = False
    """Whether it may hold a quantity or bytes. Those are compared and added in Python."""
    device: bool = False
    """Whether it may hold the device, whose fields are not part of `lengths`."""
    named_levels: int = 0
    """How many of the outer levels are certainly maps of domains or names."""

    @property
    def length(self) -> int:
        return self.lengths[0] if self.lengths else 1

    @property
    def element(self) -> _Size:
        return self._replace(lengths=self.lengths[1:], named_levels=max(self.named_levels - 1, 0))

    @property
    def weight(self) -> int:
        """The cost of visiting all of it."""
        weight = 1 + self.text // _BYTES_PER_UNIT + (_DEVICE_WEIGHT if self.device else 0)
        for length in reversed(self.lengths):
            weight = 1 + max(length, 1) * weight
        return weight

    def repeated(self, length: int) -> _Size:
        return self._replace(lengths=(length, *self.lengths), named_levels=0)


_SCALAR: Final = _Size()
_DOMAINS: Final = (MAX_ENTRIES, MAX_ENTRIES)
_DEVICE: Final = _Size((), MAX_TEXT, packed=True, device=True)
_DEVICE_WEIGHT: Final = (2 * MAX_ENTRIES + MAX_VALUES) * (2 + MAX_TEXT // _BYTES_PER_UNIT)


def check(root: Node, in_python: Container[str], *, list_attributes: bool = False) -> Bounds:
    """Raise CompileError if the unchecked expression may cost more than `LIMIT`.

    `in_python` holds the names of the functions that call back into Python. Unless `list_attributes` is set, the bound
    holds only for devices whose attributes are single values.
    """
    estimate = _Estimate(in_python, (*_DOMAINS, MAX_VALUES) if list_attributes else _DOMAINS)
    estimate.visit(root, {"device": _DEVICE}, 1)
    return estimate.bounds


class _Estimate:
    def __init__(self, in_python: Container[str], attributes: tuple[int, ...]) -> None:
        self._in_python = in_python
        self._fields = {
            "attributes": _Size(attributes, MAX_TEXT, named_levels=2),
            "capacity": _Size(_DOMAINS, MAX_TEXT, packed=True, named_levels=2),
        }
        self._total = 0
        self.bounds = Bounds()

    def visit(self, node: Node, scope: Mapping[str, _Size], times: int) -> _Size:
        """Charge for evaluating the node `times` times, and return the size of its value."""
        self._charge(times)
        if node.kind == "loop":
            return self._loop(node, scope, times)
        if node.kind == "variable":
            return _DEVICE if node.name == ".device" else scope.get(node.name, _SCALAR)
        if node.kind == "constant":
            is_text = node.name in ("string", "bytes")
            return _Size((), len(node.encoded) - 2, packed=node.name == "bytes") if is_text else _SCALAR
        args = [self.visit(arg, scope, times) for arg in node.args]
        if node.kind in ("select", "has") or node.calls("_?._"):
            self._charge(times * (1 + args[0].text // _BYTES_PER_UNIT))
            return _SCALAR if node.kind == "has" else self._field(args[0], node.args[-1].literal or node.name)
        if node.kind == "call":
            if _has_packed(node.name, args):
                self.bounds.packed.add(node.id)
            size = _result(node, args)
            self._charge(times * self._call(node.name, args, size))
            return size
        # Charging for all of a list or a map also limits the size of its type, which the checker spells out.
        size = _largest(args).repeated(len(args))
        self._charge(times * size.weight * (4 if node.kind == "map" else 1))
        return size

    def _field(self, operand: _Size, name: object) -> _Size:
        if not operand.device:
            return operand.element
        of_device = self._fields.get(str(name), _Size((), MAX_TEXT))
        return _largest([of_device, operand.element]) if operand.lengths else of_device

    def _loop(self, node: Node, scope: Mapping[str, _Size], times: int) -> _Size:
        over, initial, condition, step, result = node.args
        items = self.visit(over, scope, times)
        accumulator = self.visit(initial, scope, times)
        if not node.is_binding:
            # The macros accumulate a scalar, or a list that grows by at most one element in each step.
            accumulator = _Size((items.length,)) if initial.kind == "list" else accumulator
            inner = {**scope, **dict.fromkeys(node.variables, items.element), node.name: accumulator}
            if items.named_levels:
                inner[node.variables[0]] = _Size((), MAX_TEXT)
            iterations = min(times * max(items.length, 1), MAX_ITERATIONS)
            self.visit(condition, inner, iterations)
            accumulator = self.visit(step, inner, iterations)
            if builds_map(node):
                # The step's size is that of the entries it adds.
                entries = self.bounds.entries[node.id] = items.length * accumulator.length
                self._charge(entries * (_COMPILED_ENTRY + 40 * times) + iterations * entries)
                accumulator = accumulator.element.repeated(entries)
        return self.visit(result, {**scope, node.name: accumulator}, times)

    def _call(self, name: str, args: Sequence[_Size], result: _Size) -> int:
        text = sum(arg.text for arg in args) // _BYTES_PER_UNIT
        if name in _PREDICATES or name in _ELEMENTS or name in _CHOICES:
            return 1 + text
        if name == "type":
            return _PYTHON_CALL + text
        if name == "_+_":
            return result.length + text + (_PYTHON_CALL if result.packed and not result.lengths else 0)
        if name in _COMPARISONS or name == "@in":
            count = args[1].length if name == "@in" else 1
            in_python = (
                _PYTHON_CALL + _PYTHON_ITEM * (args[0].weight + args[1].weight) if _has_packed(name, args) else 0
            )
            return 10 + count * min(args[0].weight, args[1].weight) + in_python
        weights = [arg.weight for arg in args]
        cost = sum(weights) + result.weight
        if name in _PAIRWISE and args:
            pairs = max(weights) * (args[0].length if name == "distinct" else weights[-1])
            packed = any(arg.packed and arg.lengths for arg in args)
            cost += _PYTHON_CALL + _PYTHON_ITEM * pairs if packed else pairs
        if name in _SORTS:
            cost *= 1 + args[0].length.bit_length()
        if name in _CALLS or name in self._in_python:
            cost += (
                _CALLS.get(name, 1) * _PYTHON_CALL
                + _PYTHON_ITEM * sum(size.weight for size in args if size.lengths or size.device)
                + 32 * text
            )
        if name in _SLOW_PER_BYTE:
            cost += 10 * _BYTES_PER_UNIT * sum(weights)
        return cost

    def _charge(self, cost: int) -> None:
        self._total += cost
        if self._total > LIMIT:
            raise CompileError(
                "the expression is too expensive: nest fewer loops, and build fewer or smaller lists and strings"
            )


def _has_packed(function: str, args: Sequence[_Size]) -> bool:
    """Whether the call may have to look into a quantity or bytes. `in` finds any other item without that."""
    return any(arg.packed for arg in (args[:1] if function == "@in" else args))


def _result(node: Node, args: Sequence[_Size]) -> _Size:
    """Return the size of a call's result. A namespace, as in `lists.range`, is the receiver here."""
    name = node.name
    if not args or name in _PREDICATES or name in _COMPARISONS or name == "@in":
        return _SCALAR
    first, last, largest = args[0], args[-1], _largest(args[1:] if name == "_?_:_" else args)
    if name in _ELEMENTS or name in ("min", "max", "sum"):
        return first.element
    if name == "_+_":
        lengths = (first.length + last.length, *largest.lengths[1:]) if largest.lengths else ()
        return largest._replace(lengths=lengths, text=first.text + last.text)
    if name == "flatten":
        return first._replace(lengths=(_Size(first.lengths).weight, *first.lengths[1:]))
    if name == MAP_INSERT:
        return _largest(args[1:]).repeated(1) if len(args) == 3 else last
    if name in ("quantity", "add", "sub", "bytes"):
        return _Size((), max(last.text, MAX_TEXT), packed=True)
    if name in _NUMERIC:
        return _SCALAR
    if (size := _collection_result(node, args)) is not None:
        return size
    text = _text_result(node, args)
    return largest if text is None else _Size((), text)


def _collection_result(node: Node, args: Sequence[_Size]) -> _Size | None:
    """Return the size of the result, if the call makes a list or a map from something else."""
    text = args[0].text
    if node.name == "range":
        count = node.args[-1].literal
        return _Size((max(count, 0) if isinstance(count, int) else LIMIT,))
    if node.name in ("split", "findAll"):
        return _Size((text + 1,), text)
    if node.name == "getQuery":
        parameters = text // 2 + 1
        return _Size((parameters, parameters), text)
    return _Size((4,), _MESSAGE_TEXT + 8 * args[-1].text) if node.name == "validate" else None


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
    if node.name == "format":
        return first.text + last._replace(text=0).weight * (4 * last.text + _NUMBER_TEXT)
    if node.name == "getEscapedPath":
        return 3 * first.text
    return max(last.text, MAX_TEXT) if node.name == "string" else None


def _largest(sizes: Sequence[_Size]) -> _Size:
    lengths = tuple(map(max, zip_longest(*(size.lengths for size in sizes), fillvalue=0)))
    text = max((size.text for size in sizes), default=0)
    return _Size(lengths, text, any(size.packed for size in sizes), any(size.device for size in sizes))
