"""A fuzz target for device selectors, which tenants write and a C++ library evaluates inside the scheduler."""

from __future__ import annotations

import re
from contextlib import suppress
from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.api.devices import Device
from scheduler.devices.cel import CompileError, EvaluationError, compile_selector

if TYPE_CHECKING:
    from collections.abc import Iterator

_DRIVER: Final = "gpu.example.com"
_ATTRIBUTES: Final = {"model": {"string": "a100"}, "version": {"version": "1.2.3"}, "index": {"int": 0}}
_DEVICE: Final = msgspec.convert({"name": "d", "attributes": _ATTRIBUTES, "capacity": {"a": {"value": "1"}}}, Device)
_DEPTH: Final = 4
_LEAVES: Final = (
    *("1", "0u", "1.5", "true", "null", '"a"', '"%s"', 'b"a"', "[]", "{}", "int", "x", "x", "y"),
    *('duration("1s")', 'timestamp("2024-01-01T00:00:00Z")', 'quantity("1")', 'semver("1.2.3")', 'url("/a?b=c")'),
    *('ip("::1")', 'cidr("10.0.0.0/8")', "format.uri()", "optional.none()", "optional.of(1)", "device"),
    *("device.attributes", "device.capacity", f'device.attributes["{_DRIVER}"]', f'device.capacity["{_DRIVER}"]'),
    *(f'device.attributes["{_DRIVER}"].{field}' for field in ("model", "?model", "?missing", "version", "index")),
)
_FORMS: Final = (
    *("dyn(@)", "dyn(@)", "[@]", "[@, @]", "[?@]", "{1: @}", '{"a": @}', "{@: @}", '{?"a": @}', "type(@)"),
    *("(@)[0]", "(@)[@]", "(@)[?@]", "(@).a", "(@).?a", "(true ? @ : @)", "cel.bind(x, @, @)", "cel.bind(y, @, @)"),
    *(f"(@ {operator} @)" for operator in ("==", "!=", "<", "+", "in")),
    *(f"{name}(@)" for name in ("optional.of", "optional.ofNonZeroValue", "optional.unwrap", "string", "bytes", "int")),
    *(f"(@).{name}()" for name in ("value", "size", "sort", "distinct", "flatten", "reverse", "first", "last")),
    *(f"(@).{name}()" for name in ("sum", "min", "max", "isSorted", "join", "getQuery", "unwrapOpt")),
    *(f"(@).{name}(@)" for name in ("orValue", "or", "includes", "indexOf", "compareTo", "validate", "findAll")),
    *(f"(@).{name}(x, @)" for name in ("map", "filter", "optMap", "optFlatMap", "sortBy", "exists")),
    *(f"(@).{name}(x, y, @)" for name in ("transformList", "transformMap", "transformMapEntry", "all")),
    *('"%s".format([@])', '"%s".format(@)', "sets.contains(@, @)", "sets.intersects(@, @)", "format.named(@)"),
)
_TESTS: Final = ("[@].size() == 1", "@ == @", "[@].includes(@)", '"%s".format([@]) == ""', "dyn(@)")


def expression(data: bytes) -> str:
    """Return a selector whose parts the bytes choose. Its types are often hidden behind `dyn`, and often wrong."""
    choices = iter(data)
    return _filled(_TESTS[next(choices, 0) % len(_TESTS)], choices, _DEPTH)


def _filled(form: str, choices: Iterator[int], depth: int) -> str:
    def part(_: re.Match[str]) -> str:
        kind, index = next(choices, 0), next(choices, 0)
        if not depth or kind < 100:
            text = _LEAVES[index % len(_LEAVES)]
        else:
            text = _filled(_FORMS[index % len(_FORMS)], choices, depth - 1)
        return f"dyn({text})" if kind % 4 == 1 else text

    return re.sub("@", part, form)


def device_selectors(data: bytes) -> None:
    """Check that a selector gives a result or one of its two errors, and does not end the process."""
    with suppress(CompileError, EvaluationError):
        assert isinstance(compile_selector(expression(data)).matches(_DRIVER, _DEVICE), bool)


SEEDS: Final = [bytes(range(start, 256, 7)) for start in range(100, 105)]
