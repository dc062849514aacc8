"""The string functions whose edge cases differ between Go and Python, and checks for conversions from strings.

Source: github.com/google/cel-go/ext/strings.go and common/types/string.go.
"""

from __future__ import annotations

import math
import re
from decimal import Decimal
from string import ascii_lowercase, ascii_uppercase
from typing import Final

from scheduler.config.duration import Duration
from scheduler.devices.cel import times

SPACE: Final = "\t\n\v\f\r \x85\xa0\u1680\u2028\u2029\u202f\u205f\u3000" + "".join(map(chr, range(0x2000, 0x200B)))
"""The characters that Go's strings.TrimSpace removes."""

LOWER: Final = str.maketrans(ascii_uppercase, ascii_lowercase)
UPPER: Final = str.maketrans(ascii_lowercase, ascii_uppercase)

_ESCAPES: Final = {ord(raw): "\\" + letter for raw, letter in zip('\a\b\f\n\r\t\v\\"', 'abfnrtv\\"', strict=True)}
_DECIMAL: Final = r"(?:[0-9]++\.?[0-9]*+|\.[0-9]++)"
_CONVERTIBLE: Final = {
    "bool": re.compile(r"[01tTfF]|[tT]rue|TRUE|[fF]alse|FALSE"),
    "int": re.compile(r"[+-]?[0-9]+"),
    "uint": re.compile(r"[0-9]+"),
    "double": re.compile(rf"(?ai)[+-]?(?:(?P<finite>{_DECIMAL}(?:e[+-]?[0-9]+)?)|inf|infinity)|nan"),
    "timestamp": re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:[0-5]\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)", re.ASCII),
}
CONVERSIONS: Final = frozenset({*_CONVERTIBLE, "duration"})


def convertible(text: str, type_: str) -> str:
    """Return the text to convert, if Go converts `text` to the type.

    The library accepts more, such as spaces around a number.
    """
    if type_ == "duration":
        return f"{Duration.parse(text).nanoseconds}ns"
    match = _CONVERTIBLE[type_].fullmatch(text)
    if match is None or (match.lastgroup == "finite" and math.isinf(float(text))):
        raise ValueError(f"type conversion error from 'string' to '{type_}'")
    if type_ == "timestamp":
        times.note_offset(text)
    return text.lower() if type_ == "bool" else text


def of_double(number: float) -> str:
    """Return the number as Go's `%g` writes it."""
    if not math.isfinite(number):
        return "NaN" if math.isnan(number) else "+Inf" if number > 0 else "-Inf"
    shortest = Decimal(repr(number)).normalize()
    if -4 <= shortest.adjusted() < 6:
        return f"{shortest:f}"
    digits, exponent = f"{shortest:e}".split("e")
    return f"{digits}e{int(exponent):+03}"


def char_at(text: str, index: int) -> str:
    """Return the character at `index`, or "" just after the last."""
    return text[_position(index, len(text)) : index + 1]


def index_of(text: str, part: str, start: int = 0) -> int:
    """Return the first position of `part` from `start` on, or -1."""
    _position(start, start)
    return text.find(part, start) if part else min(start, len(text))


def last_index_of(text: str, part: str, start: int | None = None) -> int:
    """Return the last position of `part` up to `start`, or -1."""
    if start is None:
        return text.rfind(part)
    _position(start, start)
    if not part:
        return min(start, len(text))
    return text.rfind(part, 0, start + len(part)) if start < len(text) else -1


def substring(text: str, start: int, end: int | None = None) -> str:
    """Return the characters from `start` up to, but excluding, `end`."""
    if end is not None and start > end:
        raise ValueError(f"invalid substring range. start: {start}, end: {end}")
    return text[_position(start, len(text)) : None if end is None else _position(end, len(text))]


def split(text: str, separator: str, limit: int = -1) -> list[str]:
    """Return at most `limit` parts, or all if it is negative. An empty separator splits between characters."""
    if limit == 0:
        return []
    if separator:
        return text.split(separator, max(limit - 1, -1))
    return [*text[: limit - 1], text[limit - 1 :]] if 0 < limit < len(text) else list(text)


def join(parts: list[object], separator: str = "") -> str:
    """Return the strings joined."""
    for part in parts:
        if not isinstance(part, str):
            raise ValueError(f"join: invalid input: {part}")
    return separator.join(map(str, parts))


def quote(text: str) -> str:
    """Return the text as a string literal."""
    return f'"{text.translate(_ESCAPES)}"'


def go_quote(text: str) -> str:
    """Return the text as Go's `%q` writes it. A surrogate stands for a byte that is not UTF-8."""
    quoted = quote(text)
    return quoted if quoted.isprintable() else "".join(each if each.isprintable() else _escape(each) for each in quoted)


def _escape(character: str) -> str:
    code = ord(character)
    if code < 0x80 or 0xDC80 <= code <= 0xDCFF:
        return f"\\x{code & 0xFF:02x}"
    return f"\\u{code:04x}" if code <= 0xFFFF else f"\\U{code:08x}"


def _position(index: int, last: int) -> int:
    if not 0 <= index <= last:
        raise ValueError(f"index out of range: {index}")
    return index
