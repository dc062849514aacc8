"""Reads and writes the syntax trees that the library serializes, without a protobuf runtime.

Source of the field numbers: cel.dev/expr, syntax.proto and checked.proto.
"""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass, field
from itertools import count
from typing import TYPE_CHECKING, Any, Final, Literal

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

OPTIONAL: Final = "optional_type"
LOOKUPS: Final = ("_[_]", "_[?_]", "_?._")

_PARSED: Final = b"type.googleapis.com/cel.expr.ParsedExpr"
_CONSTANTS: Final = {1: "null", 2: "bool", 3: "int", 4: "uint", 5: "double", 6: "string", 7: "bytes"}
_PRIMITIVES: Final = {1: "bool", 2: "int", 3: "uint", 4: "double", 5: "string", 6: "bytes"}
_LOOP_PARTS: Final = (2, 4, 5, 6, 7)
# These return one of several operands, or all of them together.
_JOINS: Final = ("_?_:_", "_+_", "or", "orValue", "dyn", "cel.@mapInsert")
_MAKE_OPTIONALS: Final = ("_[?_]", "_?._", "first", "last", "validate")
_UNWRAPS: Final = ("value", "orValue", "optional.unwrap", "unwrapOpt")
_numbers: Final = count()


@dataclass(slots=True, frozen=True)
class Node:
    """An expression. Macros are already expanded into loops.

    | kind | name | args |
    |---|---|---|
    | constant | its type | |
    | variable | its name | |
    | select, has | the field | the operand |
    | call | the function | the receiver if `member`, then the arguments |
    | list | | the elements |
    | map | the message type, if any | keys and values in turn |
    | loop | the accumulator | range, initial value, condition, step, result |
    """

    kind: Literal["constant", "variable", "select", "has", "call", "list", "map", "loop"]
    name: str = ""
    args: tuple[Node, ...] = ()
    member: bool = False
    encoded: bytes = b""
    """A constant's serialized value."""
    optional: tuple[int, ...] = ()
    """The positions of the elements or entries that are marked with `?`."""
    variables: tuple[str, ...] = ()
    """A loop's one or two iteration variables."""
    type: str = "dyn"
    """The type that the checker found, such as `list(string)`."""
    id: int = field(default=0, compare=False)
    """The parser's number for it, which the checker keeps."""

    @property
    def parameter(self) -> str:
        """The type of the elements of a list, or of the value of an optional."""
        return self.type.partition("(")[2][:-1] or "dyn"

    @property
    def content(self) -> bytes:
        """The value of a bytes constant."""
        return b"".join(_fields(self.encoded)[7])

    @property
    def literal(self) -> str | int | None:
        """The value of a string or int constant."""
        if self.kind != "constant" or self.name not in ("string", "int"):
            return None
        fields = _fields(self.encoded)
        if self.name == "string":
            return _text(fields, 6)
        return int.from_bytes(fields[3][0].to_bytes(8), signed=True)

    @property
    def is_binding(self) -> bool:
        """Whether this is a loop that only gives its initial value a name, as `cel.bind` does."""
        return self.kind == "loop" and self.variables == ("#unused",)

    def calls(self, *functions: str) -> bool:
        """Whether this is a call of one of the functions."""
        return self.kind == "call" and self.name in functions

    def hides(self, type_: str) -> bool:
        """Whether the value may contain an operand's value of the type, although its own type does not show that."""
        joins = self.kind in ("list", "map") or self.calls(*_JOINS)
        if type_ == OPTIONAL and self.calls(*_MAKE_OPTIONALS) and not self.type.startswith(OPTIONAL):
            return True
        if not (joins or (self.kind in ("call", "select") and "dyn" in self.type)):
            return False
        unwrapped = [0] if self.calls(*_UNWRAPS) else [2 * at + 1 if self.kind == "map" else at for at in self.optional]
        skipped = set(unwrapped) if type_ == OPTIONAL else ()
        shown = self.type.count(type_)
        return any(arg.type.count(type_) - (at in skipped) > shown for at, arg in enumerate(self.args))

    def walk(self) -> Iterator[Node]:
        """Yield this node and all below it."""
        pending = [self]
        while pending:
            node = pending.pop()
            yield node
            pending += node.args


def call(function: str, *args: Node) -> Node:
    """Return a call of a global function or an operator."""
    return Node("call", function, args)


def method(function: str, *args: Node) -> Node:
    """Return a call whose receiver is the first argument."""
    return Node("call", function, args, member=True)


def constant(value: str | bytes | int | None) -> Node:
    """Return a constant. An int must not be negative."""
    if isinstance(value, str | bytes):
        number = 6 if isinstance(value, str) else 7
    else:
        number = 1 if value is None else 2 if isinstance(value, bool) else 3
    return Node("constant", _CONSTANTS[number], encoded=_field(number, 0 if value is None else value))


def choice(condition: Node, then: Node, otherwise: Node) -> Node:
    """Return `condition ? then : otherwise`."""
    return call("_?_:_", condition, then, otherwise)


def fresh(type_: str = "dyn") -> Node:
    """Return a variable that no other has the name of."""
    return Node("variable", f"@value{next(_numbers)}", type=type_)


def let(value: Node, use: Callable[[Node], Node]) -> Node:
    """Return `use(value)` with the value evaluated only once."""
    if value.kind in ("constant", "variable"):
        return use(value)
    variable = fresh(value.type)
    return bind(variable, value, use(variable))


def bind(variable: Node, value: Node, result: Node) -> Node:
    """Return `cel.bind(variable, value, result)`."""
    return Node("loop", variable.name, (Node("list"), value, constant(False), variable, result), variables=("#unused",))


def decode(serialized: bytes) -> Node:
    """Return the tree of a serialized expression, with types if it was checked."""
    envelope = _fields(serialized)
    message = _fields(envelope[2][0])
    if envelope[1][0] == _PARSED:
        return _node(message[2][0], {})
    entries = [_fields(entry) for entry in message[3]]
    names = {encoded: _type(encoded) for encoded in {entry[2][0] for entry in entries}}
    return _node(message[4][0], {entry[1][0]: names[entry[2][0]] for entry in entries})


def encode(root: Node) -> bytes:
    """Return the tree as a serialized unchecked expression."""
    return _field(1, _PARSED) + _field(2, _field(2, _expression(root, count(1))))


def _node(encoded: bytes, types: dict[int, str]) -> Node:
    fields = _fields(encoded)
    id_ = fields.pop(2, [0])[0]
    type_ = types.get(id_, "dyn")
    ((number, (content,)),) = fields.items()
    body = _fields(content)

    def children(parts: list[bytes]) -> tuple[Node, ...]:
        return tuple([_node(part, types) for part in parts])

    match number:
        case 3:
            return Node("constant", _CONSTANTS[next(iter(body))], encoded=content, type=type_)
        case 4:
            return Node("variable", _text(body, 1), type=type_)
        case 5:
            return Node("has" if any(body[3]) else "select", _text(body, 2), children(body[1]), type=type_)
        case 6:
            return Node("call", _text(body, 2), children(body[1] + body[3]), member=bool(body[1]), type=type_, id=id_)
        case 7:
            return Node("list", "", children(body[1]), optional=tuple(_packed(b"".join(body[2]))), type=type_)
        case 8:
            entries = [_fields(entry) for entry in body[2]]
            optional = tuple(position for position, entry in enumerate(entries) if any(entry[5]))
            parts = [part for entry in entries for part in entry[3] + entry[4]]
            return Node("map", _text(body, 1), children(parts), optional=optional, type=type_)
    variables = tuple(name.decode() for name in body[1] + body[8])
    parts = [body[part][0] for part in _LOOP_PARTS]
    return Node("loop", _text(body, 3), children(parts), variables=variables, type=type_, id=id_)


def _type(encoded: bytes) -> str:
    match next(iter(_fields(encoded).items()), None):
        case (2, _):
            return "null"
        case (3, [primitive]):
            return _PRIMITIVES[primitive]
        case (5, [known]) if known > 1:
            return "timestamp" if known == 2 else "duration"
        case (6 | 7 as number, [content]):
            body = _fields(content)
            return f"{'list' if number == 6 else 'map'}({', '.join(map(_type, body[1] + body[2]))})"
        case (11, _):
            return "type"
        case (14, [content]):
            body = _fields(content)
            return _text(body, 1) + (f"({', '.join(map(_type, body[2]))})" if body[2] else "")
    return "dyn"


def _expression(node: Node, ids: Iterator[int]) -> bytes:
    args = [_expression(arg, ids) for arg in node.args]
    match node.kind:
        case "constant":
            number, body = 3, node.encoded
        case "variable":
            number, body = 4, _field(1, node.name)
        case "select" | "has":
            number, body = 5, _field(1, args[0]) + _field(2, node.name) + _field(3, node.kind == "has")
        case "call":
            receiver = _field(1, args.pop(0)) if node.member else b""
            number, body = 6, receiver + _field(2, node.name) + b"".join(_field(3, arg) for arg in args)
        case "list":
            positions = b"".join(map(_varint, node.optional))
            number, body = 7, b"".join([*(_field(1, arg) for arg in args), _field(2, positions)])
        case "map":
            entries = (
                _field(1, next(ids)) + _field(3, key) + _field(4, value) + _field(5, at in node.optional)
                for at, (key, value) in enumerate(zip(args[::2], args[1::2], strict=True))
            )
            number, body = 8, b"".join(_field(2, entry) for entry in entries)
        case "loop":
            parts = [_field(3, node.name), *map(_field, _LOOP_PARTS, args), *map(_field, (1, 8), node.variables)]
            number, body = 9, b"".join(parts)
    return _field(2, next(ids)) + _field(number, body)


def _fields(message: bytes) -> defaultdict[int, list[Any]]:
    """Return the values of each field number: an int for a varint, and otherwise bytes."""
    fields: defaultdict[int, list[Any]] = defaultdict(list)
    at = 0
    while at < len(message):
        tag, at = _read_varint(message, at)
        number, at = (8, at) if tag & 7 == 1 else _read_varint(message, at)
        if tag & 7 == 0:
            fields[tag >> 3].append(number)
        else:
            fields[tag >> 3].append(message[at : at + number])
            at += number
    return fields


def _text(fields: defaultdict[int, list[Any]], number: int) -> str:
    return b"".join(fields[number]).decode()


def _packed(data: bytes) -> Iterator[int]:
    at = 0
    while at < len(data):
        number, at = _read_varint(data, at)
        yield number


def _read_varint(data: bytes, at: int) -> tuple[int, int]:
    number = shift = 0
    while data[at] >= 0x80:
        number |= (data[at] & 0x7F) << shift
        shift += 7
        at += 1
    return number | data[at] << shift, at + 1


def _field(number: int, value: int | str | bytes) -> bytes:
    if isinstance(value, int):
        return _varint(number << 3) + _varint(value)
    content = value.encode() if isinstance(value, str) else value
    return _varint(number << 3 | 2) + _varint(len(content)) + content


def _varint(number: int) -> bytes:
    if number < 0x80:
        return bytes((number,))
    return bytes((number & 0x7F | 0x80,)) + _varint(number >> 7)
