"""Compiles a device selector and evaluates it for a device.

Source: k8s.io/dynamic-resource-allocation/cel/compile.go and errors.go.
"""

from __future__ import annotations

import re
from functools import cache
from typing import TYPE_CHECKING, Final, TypeVar

from cel_expr_python import cel

from scheduler.api import quantity
from scheduler.devices.cel import (
    cost,
    domains,
    environment,
    functions,
    patterns,
    semver,
    source,
    strings,
    syntax,
    times,
)
from scheduler.devices.cel.errors import NO_OVERLOAD, CompileError, EvaluationError, unsupported
from scheduler.devices.cel.reads import names_read
from scheduler.devices.cel.rewrite import rewrite
from scheduler.devices.cel.values import DEVICE, FIELDS, pack, type_of, unpack

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from scheduler.api.devices import Device, DeviceAttribute, DeviceCapacity

T = TypeVar("T")

MAX_LENGTH: Final = 10 * 1024
"""Bytes of an expression (CELSelectorExpressionMaxLength)."""

_IN_PYTHON: Final = strings.CONVERSIONS | {"sort", "@sortByAssociatedKeys"}.union(
    name.rpartition(".")[2].lstrip("@") for name in functions.NAMES if "sets" not in name and name != "@distinct"
)
# Kubernetes declares these, but gives a selector no value to call them on.
_AUTHORIZER: Final = frozenset(
    {"path", "group", "serviceAccount", "resource", "subresource", "namespace", "name", "check"}
    | {"allowed", "reason", "errored", "error", "fieldSelector", "labelSelector"}
)

_STATUS: Final = re.compile(r"\A[A-Z_]+: | \[[A-Z_]+\]\Z")
_MISSING_KEY: Final = re.compile(r"""Key not found in map : (["']?)(.*)\1""", re.DOTALL)
_HINT: Final = (
    "consider using CEL optional chaining (.? followed by orValue()) or guarding the check with has() for optional "
    "fields"
)


class Selector:
    """A compiled expression."""

    __slots__ = ("_for_lists", "_program", "reads")

    def __init__(
        self,
        program: cel.Expression,
        reads: frozenset[str] | None,
        for_lists: Callable[[], cel.Expression] | None = None,
    ) -> None:
        """`for_lists` returns the program for a device with list-valued attributes, on which it may cost more."""
        self._program = program
        self._for_lists = for_lists
        self.reads = reads
        """The unqualified names of the only attributes and capacities that affect the result; None if any may."""

    def matches(self, driver: str, device: Device) -> bool:
        """Whether the device satisfies the expression. Raises EvaluationError."""
        try:
            attributes = self._by_domain("attribute", driver, device.attributes, _attribute)
            fields = {
                "driver": _bounded(driver),
                "allowMultipleAllocations": device.allow_multiple_allocations,
                "attributes": attributes,
                "capacity": self._by_domain("capacity", driver, device.capacity, _capacity),
            }
            has_lists = any(isinstance(value, list) for names in attributes.values() for value in names.values())
            program = self._for_lists() if has_lists and self._for_lists else self._program
            times.parsed.offsets.clear()
            patterns.meter.spent = 0
            result = program.eval(data={"device": fields})
        except (RuntimeError, ValueError, LookupError) as error:
            raise EvaluationError(_as_in_go(str(error))) from None
        if patterns.meter.spent > cost.LIMIT:  # `||` and `&&` can absorb the error
            raise EvaluationError(patterns.TOO_EXPENSIVE)
        type_ = result.type()
        if type_ == cel.Type.BOOL:
            return bool(result.value())
        if type_ == cel.Type.ERROR:
            raise EvaluationError(_as_in_go(result.value()))
        name = type_of(unpack(result.value())) if type_ == cel.Type.BYTES else type_.name().lower()
        raise EvaluationError(f"CEL result of type {name} could not be converted to bool")

    def _by_domain(
        self, kind: str, driver: str, entries: Mapping[str, T], convert: Callable[[T], object]
    ) -> dict[str, dict[str, object]]:
        if self.reads is None and len(entries) > cost.MAX_ENTRIES:
            raise ValueError(f"a device may have at most {cost.MAX_ENTRIES} attributes and capacities")
        domains: dict[str, dict[str, object]] = {}
        for qualified, entry in entries.items():
            domain, name = qualified.split("/", 1) if "/" in qualified else (driver, qualified)
            shadowed = qualified == name and f"{driver}/{name}" in entries
            if not shadowed and (self.reads is None or name in self.reads):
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
    text = source.respell(expression)
    program, checked = _compile(text, list_attributes=False)
    return Selector(program, names_read(checked), cache(lambda: _compile(text, list_attributes=True)[0]))


def _compile(text: str, *, list_attributes: bool) -> tuple[cel.Expression, syntax.Node]:
    """Return the program, and the checked tree that it is made from. Raises CompileError."""
    try:
        parsed = syntax.decode(environment.checker().compile(text, disable_check=True).serialize())
        for node in parsed.walk():
            _require_support(node)
        bounds = cost.check(source.without_accessors(parsed), _IN_PYTHON, list_attributes=list_attributes)
        checked = syntax.decode(environment.checker().compile(text).serialize())
        if checked.type not in ("bool", "dyn"):
            raise CompileError(f"must evaluate to bool or the unknown type, not {checked.type}")
        untyped_optionals = any(node.hides(syntax.OPTIONAL) for node in checked.walk())
        if untyped_optionals and checked.type == "dyn":  # the library cannot convert such a result safely
            raise unsupported("a result that may be an optional")
        checked = domains.with_plain_fields(source.without_accessors(checked))
        rewritten = rewrite(domains.with_defaults(checked), bounds, untyped_optionals=untyped_optionals)
        program = environment.runtime().deserialize(syntax.encode(rewritten))
    except CompileError:
        raise
    except (RuntimeError, ValueError, LookupError) as error:
        raise _compile_error(_STATUS.sub("", str(error))) from None
    return program, checked


def _require_support(node: syntax.Node) -> None:
    if node.calls(*_AUTHORIZER) and node.member:
        raise unsupported(f"the authorizer's {node.name}()")
    if node.kind == "map" and node.name:
        raise unsupported(f"the message {node.name}")
    if isinstance(text := node.literal, str) and "\0" in text:
        raise unsupported("a NUL character in a string")


def _compile_error(message: str) -> CompileError:
    if "recursion" in message or message.startswith("Cannot parse serialized"):
        return CompileError("the expression is nested too deeply: Berth supports about 30 levels")
    # The library lists up to a hundred errors, each with its line of source.
    first = source.as_written(message.split("\nERROR: ")[0]).replace(
        f"expression of type '{DEVICE}' cannot be the operand of a select operation",
        f"undefined field: a device has only {', '.join(FIELDS)}",
    )
    return CompileError(f"compilation failed: {first if len(first) < 1000 else first.splitlines()[0]}")


def _as_in_go(message: str) -> str:
    message = _STATUS.sub("", message)
    if missing := _MISSING_KEY.fullmatch(message):
        return f"no such key: {missing[2]}. {_HINT}"
    if message.startswith("No matching overloads found"):
        return NO_OVERLOAD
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
    if attribute.version is not None:
        return _version(attribute.version)
    items = attribute.ints or attribute.bools or attribute.strings or attribute.versions
    if not items:
        raise ValueError("unsupported attribute value")
    if len(items) > cost.MAX_VALUES:
        raise ValueError(f"a list may have at most {cost.MAX_VALUES} values")
    convert = _version if items is attribute.versions else _bounded
    return [convert(item) if isinstance(item, str) else item for item in items]


def _version(text: str) -> object:
    try:
        return pack(semver.parse(_bounded(text)))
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
