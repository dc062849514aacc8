"""The `format` method of strings, in the version that Kubernetes uses: numbers follow the locale en_US.

Source: github.com/google/cel-go/ext/formatting.go.
"""

from __future__ import annotations

import math
import re
from typing import Any, Final

from scheduler.devices.cel import strings
from scheduler.devices.cel.errors import unsupported
from scheduler.devices.cel.times import Duration, Timestamp
from scheduler.devices.cel.values import TypeName, type_of

MAX_PRECISION: Final = 100

_CLAUSE: Final = re.compile(r"%(?:\.([0-9]+))?(.?)", re.DOTALL)
_SUPERSCRIPT: Final = str.maketrans("-0123456789", "⁻⁰¹²³⁴⁵⁶⁷⁸⁹", "+")
_NOT_FINITE: Final = {"NaN": math.nan, "Infinity": math.inf, "-Infinity": -math.inf}


def interpolate(template: str, arguments: list[object]) -> str:
    """Return the template with each clause, such as `%d`, replaced by the next argument. Raises ValueError."""
    remaining = enumerate(arguments)

    def replacement(clause: re.Match[str]) -> str:
        if clause[0] == "%%":
            return "%"
        if (argument := next(remaining, None)) is None:
            raise ValueError(f"index {len(arguments)} out of range")
        return _clause(clause[2], clause[1] or "6", argument[1])

    return _CLAUSE.sub(replacement, template)


def as_string(value: object) -> str:
    """Return `string(value)`, for a value of a type that has it."""
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, float):
        return strings.of_double(value)
    if isinstance(value, bytes):
        try:
            return value.decode()
        except UnicodeDecodeError:
            raise ValueError("invalid UTF-8 in bytes, cannot convert to string") from None
    return str(value)


def _clause(verb: str, precision: str, value: Any) -> str:
    type_ = type_of(value)
    if verb == "s":
        return _composite(value) if isinstance(value, list | dict) else _scalar(value)
    if (type_ == "int" and verb in ("d", "b", "o", "x", "X")) or (type_, verb) == ("bool", "b"):
        return format(int(value), verb)
    if type_ in ("string", "bytes") and verb in ("x", "X"):
        digits: str = (value.encode() if type_ == "string" else value).hex()
        return digits.upper() if verb == "X" else digits
    if verb in ("f", "e") and (type_ == "double" or (type_ == "string" and value in _NOT_FINITE)):
        if float(precision) > MAX_PRECISION:
            raise unsupported(f"a precision above {MAX_PRECISION}")
        return _double(_NOT_FINITE.get(value, value), verb, int(float(precision)))
    raise ValueError(f'error during formatting: the clause "%{verb}" cannot be used on a value of type {type_}')


def _double(number: float, verb: str, precision: int) -> str:
    if not math.isfinite(number):
        text = "NaN" if math.isnan(number) else "∞" if number > 0 else "-∞"
    elif verb == "f":
        text = f"{number + 0.0:,.{precision}f}"  # The sum turns a negative zero into zero.
    else:
        digits, exponent = f"{number + 0.0:e}".split("e")
        text = f"{digits}\N{MULTIPLICATION SIGN}10{exponent.translate(_SUPERSCRIPT)}"
    # cel-go takes the precision of %e for a width.
    return text.rjust(precision) if verb == "e" else text


def _scalar(value: object) -> str:
    if value is None:
        return "null"
    if not isinstance(value, int | float | str | bytes | Duration | Timestamp | TypeName):
        raise ValueError(f"error during formatting: no formatting function for {type_of(value)}")
    return as_string(value)


def _composite(value: object) -> str:
    """Return a list, a map or an element of one, which is written much like a literal."""
    if isinstance(value, list):
        return f"[{', '.join(map(_composite, value))}]"
    if isinstance(value, dict):
        entries = sorted((_composite(key), _composite(each)) for key, each in value.items())
        return "{" + ", ".join(map(":".join, entries)) + "}"
    if isinstance(value, float):
        return f"{value:f}" if math.isfinite(value) else f'"{strings.of_double(value)}"'
    text = _scalar(value)
    if isinstance(value, Duration | Timestamp):
        return f'{type_of(value)}("{text}")'
    if isinstance(value, str | bytes):
        return ("b" if isinstance(value, bytes) else "") + strings.go_quote(text)
    return text
