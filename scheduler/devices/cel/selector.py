"""Compiles a device selector and evaluates it for a device.

Source: k8s.io/dynamic-resource-allocation/cel/compile.go and errors.go.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Final, TypeVar

from cel_expr_python import cel

from scheduler.api import quantity
from scheduler.devices.cel import cost, environment, functions, patterns, semver, strings, syntax
from scheduler.devices.cel.errors import CompileError, EvaluationError
from scheduler.devices.cel.reads import names_read
from scheduler.devices.cel.rewrite import rewrite, unsupported
from scheduler.devices.cel.values import SEMVER, pack

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from scheduler.api.devices import Device, DeviceAttribute, DeviceCapacity

T = TypeVar("T")

MAX_LENGTH: Final = 10 * 1024
"""Bytes of an expression (CELSelectorExpressionMaxLength)."""

_IN_PYTHON: Final = strings.CONVERSIONS | {"sort", "@sortByAssociatedKeys", "string"}.union(
    name.rpartition(".")[2] for name in functions.NAMES
)
_UNSUPPORTED: Final = {
    **{name: f"{name}()" for name in ("url", "isURL", "format", "bytes", "unwrap", "unwrapOpt")},
    "exists_one": "exists_one() with two variables, another name for existsOne(),",
    "validate": "the format library",
    "named": "the format library",
    "cel.@mapInsert": "transformMap() or transformMapEntry()",
}

# Comments and string literals match too, so that nothing in them is replaced.
_FIELD: Final = r"driver|attributes|capacity|allowMultipleAllocations"
_FIELD_TEST: Final = re.compile(
    r"//[^\n]*"
    r"""|\b[rR](?P<raw>"{3}|'{3}|["']).*?(?:(?P=raw)|\Z)"""
    r"""|(?P<quote>"{3}|'{3}|["'])(?:\\.?|[^\\])*?(?:(?P=quote)|\Z)"""
    rf"|(?<![\w.])(?:(?P<has>has\s*\(\s*device\s*\.\s*(?:{_FIELD})\s*\))|device\s*\.\s*\?\s*(?P<field>{_FIELD})\b)",
    re.DOTALL,
)
_STATUS: Final = re.compile(r"\A[A-Z_]+: | \[[A-Z_]+\]\Z")
_MISSING_KEY: Final = re.compile(r"""Key not found in map : (["']?)(.*)\1""", re.DOTALL)
_HINT: Final = (
    "consider using CEL optional chaining (.? followed by orValue()) or guarding the check with has() for optional "
    "fields"
)


class Selector:
    """A compiled expression."""

    __slots__ = ("_program", "reads")

    def __init__(self, program: cel.Expression, reads: frozenset[str] | None) -> None:
        self._program = program
        self.reads = reads
        """The unqualified names of the only attributes and capacities that affect the result; None if any may."""

    def matches(self, driver: str, device: Device) -> bool:
        """Whether the device satisfies the expression. Raises EvaluationError."""
        try:
            variables = {
                "device.driver": _bounded(driver),
                "device.allowMultipleAllocations": device.allow_multiple_allocations,
                "device.attributes": self._by_domain("attribute", driver, device.attributes, _attribute),
                "device.capacity": self._by_domain("capacity", driver, device.capacity, _capacity),
            }
            patterns.meter.spent = 0
            result = self._program.eval(data=variables)
        except (RuntimeError, ValueError, LookupError) as error:
            raise EvaluationError(_as_in_go(str(error))) from None
        if patterns.meter.spent > cost.LIMIT:  # `||` and `&&` can absorb the error
            raise EvaluationError(patterns.TOO_EXPENSIVE)
        type_ = result.type()
        if type_ == cel.Type.BOOL:
            return bool(result.value())
        if type_ == cel.Type.ERROR:
            raise EvaluationError(_as_in_go(result.value()))
        name = SEMVER if type_ == cel.Type.BYTES else type_.name().lower()
        raise EvaluationError(f"CEL result of type {name} could not be converted to bool")

    def _by_domain(
        self, kind: str, driver: str, entries: Mapping[str, T], convert: Callable[[T], object]
    ) -> dict[str, dict[str, object]]:
        if self.reads is None and len(entries) > cost.MAX_ENTRIES:
            raise ValueError(f"a device may have at most {cost.MAX_ENTRIES} attributes and capacities")
        domains: dict[str, dict[str, object]] = {}
        for qualified, entry in entries.items():
            domain, name = qualified.split("/", 1) if "/" in qualified else (driver, qualified)
            if self.reads is None or name in self.reads:
                try:
                    domains.setdefault(_bounded(domain), {})[_bounded(name)] = convert(entry)
                except ValueError as error:
                    raise ValueError(f"{kind} {qualified}: {error}") from None
        return domains


def compile_selector(expression: str) -> Selector:
    """Compile an expression. Raises CompileError."""
    if len(expression.encode(errors="replace")) > MAX_LENGTH:
        raise CompileError(f"the expression is longer than {MAX_LENGTH} bytes")
    if re.search("[\ud800-\udfff]", expression):
        raise CompileError("the expression is not valid Unicode")
    source = _FIELD_TEST.sub(_without_field_test, expression)
    try:
        parsed = syntax.decode(environment.checker().compile(source, disable_check=True).serialize())
        for node in parsed.walk():
            _require_support(node)
        cost.check(parsed, _IN_PYTHON)
        checked = syntax.decode(environment.checker().compile(source).serialize())
        if checked.type not in ("bool", "dyn"):
            raise CompileError(f"must evaluate to bool or the unknown type, not {checked.type}")
        program = environment.runtime().deserialize(syntax.encode(rewrite(checked)))
    except CompileError:
        raise
    except (RuntimeError, ValueError, LookupError) as error:
        raise _compile_error(_STATUS.sub("", str(error))) from None
    return Selector(program, names_read(checked))


def _without_field_test(match: re.Match[str]) -> str:
    """Replace `has(device.x)` and `device.?x`, which cannot be checked without `device`. Its fields are always set."""
    if match["has"]:
        return " true".ljust(len(match[0]))
    return f"optional.of(device.{match['field']})" if match["field"] else match[0]


def _require_support(node: syntax.Node) -> None:
    if node.kind == "call" and node.name in _UNSUPPORTED:
        raise unsupported(_UNSUPPORTED[node.name])
    if node.kind in ("constant", "variable") and node.name == "bytes":
        raise unsupported("the bytes type")
    if node.kind == "map" and node.name:
        raise unsupported(f"the message {node.name}")
    if node.kind == "loop" and "device" in (node.name, *node.variables):
        raise unsupported("another variable named device")
    if isinstance(text := node.literal, str) and "\0" in text:
        raise unsupported("a NUL character in a string")


def _compile_error(message: str) -> CompileError:
    if "recursion" in message or message.startswith("Cannot parse serialized"):
        return CompileError("the expression is nested too deeply: Berth supports about 30 levels")
    if "undeclared reference to 'device'" in message:
        fields = ", ".join(f"device.{field}" for field in _FIELD.split("|"))
        return CompileError(f"compilation failed: device can be used only as {fields}")
    # The library lists up to a hundred errors, each with its line of source.
    first = message.split("\nERROR: ")[0]
    return CompileError(f"compilation failed: {first if len(first) < 1000 else first.splitlines()[0]}")


def _as_in_go(message: str) -> str:
    message = _STATUS.sub("", message)
    if missing := _MISSING_KEY.fullmatch(message):
        return f"no such key: {missing[2]}. {_HINT}"
    if message.startswith("No matching overloads found"):
        return functions.NO_OVERLOAD
    if message == "double out of int64 range":
        return "integer overflow"
    if message == "Iteration budget exceeded":
        return (
            f"operation cancelled: the expression is too expensive: it needs {cost.MAX_ITERATIONS} iterations or more"
        )
    return message


def _attribute(attribute: DeviceAttribute) -> object:
    if attribute.int_value is not None:
        return attribute.int_value
    if attribute.bool_value is not None:
        return attribute.bool_value
    if attribute.string is not None:
        return _bounded(attribute.string)
    if attribute.version is None:
        raise ValueError("unsupported attribute value")
    try:
        return pack(semver.parse(_bounded(attribute.version)))
    except ValueError as error:
        raise ValueError(f"parse semantic version: {error}") from None


def _capacity(capacity: DeviceCapacity) -> object:
    return pack(quantity.parse(capacity.value))


def _bounded(text: str) -> str:
    """Return a device's string if the cost bound holds for it, and if the library would not cut it short."""
    if len(text.encode()) > cost.MAX_TEXT:
        raise ValueError(f"a string may have at most {cost.MAX_TEXT} bytes")
    if "\0" in text:
        raise ValueError("a NUL character in a string is not supported by Berth")
    return text
