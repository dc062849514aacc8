"""Converts YAML to JSON values as kubectl does.

Plain scalars follow Go's parser: "on", "yes" and "y" are booleans, "0755" is octal, and "22:22" and dates are strings.
Numeric and boolean keys become strings.

Source: resolve.go of go.yaml.in/yaml/v2, yaml.go of sigs.k8s.io/yaml.
"""

from __future__ import annotations

import math
import re
from typing import TYPE_CHECKING, Any, Final

import yaml

from scheduler.config.aliases import AliasBudget
from scheduler.simulate.inputs.duplicate_keys import JoinedObjectsError, duplicate_key_warning

if TYPE_CHECKING:
    from collections.abc import Iterator

_LOADER: Final[Any] = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
_TAG: Final = "tag:yaml.org,2002:"
_MERGE: Final = "<<"

_WORDS: Final[dict[str, Any]] = {
    **dict.fromkeys(("y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"), True),
    **dict.fromkeys(("n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"), False),
    **dict.fromkeys(("", "~", "null", "Null", "NULL")),
    **dict.fromkeys((".nan", ".NaN", ".NAN"), math.nan),
    **dict.fromkeys((".inf", ".Inf", ".INF", "+.inf", "+.Inf", "+.INF"), math.inf),
    **dict.fromkeys(("-.inf", "-.Inf", "-.INF"), -math.inf),
}
_INTEGER: Final = re.compile(r"([-+]?)(?:0[xX]([0-9a-fA-F]+)|0[bB]([01]+)|0[oO]?([0-7]+)|([0-9]+))")
_BASES: Final = (16, 2, 8, 10)
_FLOAT: Final = re.compile(r"[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?")
_NUMBERS_BEGIN: Final = frozenset("0123456789+-.")
_EXPONENT_THRESHOLD: Final = 1e21
"""Whole numbers below this are written to JSON without an exponent."""


class YamlError(ValueError):
    """The text is invalid YAML or has no JSON equivalent. `line` and `column` start at 1, and are 0 if unknown."""

    def __init__(self, detail: str, line: int = 0, column: int = 0) -> None:
        super().__init__(detail)
        self.detail = detail
        self.line = line
        self.column = column


def documents(text: str, warnings: list[str] | None = None) -> Iterator[tuple[int, Any]]:
    """Yield (first line, value) of each document, even if empty. Duplicate keys go to `warnings`. Raises YamlError."""
    try:
        yield from _Reader(text, [] if warnings is None else warnings).documents()
    except yaml.YAMLError as exc:
        mark = getattr(exc, "problem_mark", None)
        detail = getattr(exc, "problem", None) or getattr(exc, "reason", None) or str(exc)
        raise YamlError(detail, *((mark.line + 1, mark.column + 1) if mark is not None else ())) from exc
    except RecursionError as exc:
        raise YamlError("nested too deeply") from exc


def plain_scalar(text: str) -> Any:
    """Convert an unquoted scalar to a string, number, boolean or None."""
    if text in _WORDS:
        return _WORDS[text]
    if text[0] not in _NUMBERS_BEGIN:
        return text
    digits = text.replace("_", "") if text[0] != "." else text
    found = _INTEGER.fullmatch(digits)
    if found is not None:
        base, body = next((base, body) for base, body in zip(_BASES, found.groups()[1:], strict=True) if body)
        if len(body) <= 64:
            number = int(found[1] + body, base)
            if -(2**63) <= number < 2**64:
                return number
    if _FLOAT.fullmatch(digits):
        value = float(digits)
        return int(value) if value.is_integer() and abs(value) < _EXPONENT_THRESHOLD else value
    return text


class _Reader:
    """Builds values from the parser's events, which takes half the time of PyYAML's own constructors."""

    def __init__(self, text: str, warnings: list[str]) -> None:
        self._warnings = warnings
        self._loader = _LOADER(text)
        self._next = self._loader.get_event
        self._plain: dict[str, Any] = {}
        self._anchors: dict[str, tuple[Any, int, int]] = {}
        self._built = 0
        self._characters = 0
        self._budget = AliasBudget()

    def documents(self) -> Iterator[tuple[int, Any]]:
        try:
            while True:
                event = self._next()
                if isinstance(event, yaml.StreamEndEvent):
                    return
                if isinstance(event, yaml.DocumentStartEvent):
                    self._anchors.clear()
                    first = self._next()
                    yield first.start_mark.line + 1, self._value(first)
        finally:
            self._loader.dispose()

    def _value(self, event: Any) -> Any:
        if isinstance(event, yaml.AliasEvent):
            return self._alias(event)
        built, characters = self._built, self._characters
        self._built += 1
        if isinstance(event, yaml.ScalarEvent):
            self._characters += len(event.value)
            value = self._scalar(event)
        elif isinstance(event, yaml.SequenceStartEvent):
            value = self._sequence()
        else:
            value = self._mapping()
        if event.anchor is not None:
            self._anchors[event.anchor] = value, self._built - built, self._characters - characters
        return value

    def _alias(self, event: Any) -> Any:
        if event.anchor not in self._anchors:
            raise _error_at(event, f"anchor '{event.anchor}' is undefined, or its value contains itself")
        value, size, characters = self._anchors[event.anchor]
        self._built += size
        self._characters += characters
        try:
            self._budget.spend(size, characters)
        except ValueError as exc:
            raise _error_at(event, str(exc)) from exc
        return value

    def _scalar(self, event: Any) -> Any:
        text: str = event.value
        if event.implicit[0]:
            try:
                value = self._plain[text]
            except KeyError:
                value = self._plain[text] = plain_scalar(text)
        elif event.tag in (f"{_TAG}int", f"{_TAG}float", f"{_TAG}bool", f"{_TAG}null"):
            value = plain_scalar(text)
        else:
            return text
        if isinstance(value, float) and not math.isfinite(value):
            raise _error_at(event, f"{text} is not a valid JSON number")
        return value

    def _sequence(self) -> list[Any]:
        items = []
        while not isinstance(event := self._next(), yaml.SequenceEndEvent):
            items.append(self._value(event))
        return items

    def _mapping(self) -> dict[str, Any]:
        found: dict[str, Any] = {}
        merged: list[dict[str, Any]] = []
        while not isinstance(event := self._next(), yaml.MappingEndEvent):
            if isinstance(event, yaml.ScalarEvent) and event.implicit[0] and event.value == _MERGE:
                merged += self._merged(self._next())
                continue
            key = self._key(event)
            if key in found:
                self._report_duplicate(event, key, found)
            found[key] = self._value(self._next())
        if merged:
            return {key: value for mapping in (*reversed(merged), found) for key, value in mapping.items()}
        return found

    def _report_duplicate(self, event: Any, key: str, mapping: dict[str, Any]) -> None:
        try:
            self._warnings.append(f"line {event.start_mark.line + 1}: {duplicate_key_warning(key, mapping)}")
        except JoinedObjectsError as exc:
            raise _error_at(event, str(exc)) from exc

    def _key(self, event: Any) -> str:
        key = self._value(event)
        if isinstance(key, str):
            return key
        if isinstance(key, bool):
            return "true" if key else "false"
        if isinstance(key, int | float):
            return f"{key:g}" if isinstance(key, float) else str(key)
        raise _error_at(event, "a key must be a string, a number or a boolean")

    def _merged(self, event: Any) -> list[dict[str, Any]]:
        value = self._value(event)
        values = value if isinstance(value, list) else [value]
        if not all(isinstance(item, dict) for item in values):
            raise _error_at(event, "map merge requires map or sequence of maps as the value")
        return values


def _error_at(event: Any, detail: str) -> YamlError:
    return YamlError(detail, event.start_mark.line + 1, event.start_mark.column + 1)
