"""Decodes the arguments of resource-strategy-fit.

Volcano reads them with the library mapstructure, unlike those of other plugins: the names of nested fields ignore case,
an integer may be written as a float, null is zero, and any other wrong type ends the process.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from scheduler.config.errors import child, invalid, show_value
from scheduler.config.volcano.catalog import PLUGINS, RESOURCE_STRATEGY, listed_names
from scheduler.config.volcano.reader import with_hint
from scheduler.config.volcano.types import Arguments

if TYPE_CHECKING:
    from collections.abc import Collection, Mapping

    from scheduler.config.volcano.reader import Reader

WEIGHT: Final = "resourceStrategyFitWeight"
LEAST_ALLOCATED: Final = "LeastAllocated"
MOST_ALLOCATED: Final = "MostAllocated"

_EXPECTED: Final = {bool: "true or false", str: "a string", int: "an integer", float: "a number", dict: "a mapping"}
_STRATEGY: Final = {"type": str, "weight": int}
_SRA: Final = {"enable": bool, "resources": str, "weight": int, "resourceWeight": dict}
_PROPORTIONAL: Final = {"enable": bool, "resources": str, "resourceProportion": dict}


def decode_strategy(reader: Reader, value: Any, path: str) -> Arguments:
    """Return the arguments with exact names and types, and without the values that Volcano replaces by defaults."""
    given = reader.mapping(value, path, PLUGINS[RESOURCE_STRATEGY])
    result: dict[str, Any] = {}
    if WEIGHT in given:
        result |= _amounts(reader, {WEIGHT: given[WEIGHT]}, path, int, [WEIGHT])
    for key, decode in (("resources", _resources), ("sra", _sra), ("proportional", _proportional)):
        if key in given:
            result[key] = decode(reader, given[key], child(path, key))
    return Arguments(result)


def is_valid_pattern(name: str) -> bool:
    """Return whether a key of `resources` is a name, or a prefix with one `*` at its end."""
    return name != "*" and "*" not in name.removesuffix("*")


def _resources(reader: Reader, value: Any, path: str) -> dict[str, Any]:
    result = {}
    for name, entry in reader.mapping(value, path).items():
        where = child(path, name)
        fields = result[name] = _fields(reader, entry, where, _STRATEGY)
        if not is_valid_pattern(name):  # It stays, because it keeps the default resources from applying.
            reader.ignore(where, 'a pattern needs a prefix and one * at its end, as in "nvidia.com/*"')
        if fields.get("type", LEAST_ALLOCATED) not in (LEAST_ALLOCATED, MOST_ALLOCATED):
            kind = fields.pop("type")
            reason = f"{show_value(kind)} is unknown, so {LEAST_ALLOCATED} applies"
            reader.ignore(child(where, "type"), with_hint(reason, kind, (LEAST_ALLOCATED, MOST_ALLOCATED)))
        if fields.get("weight", 1) < 1:
            reader.ignore(child(where, "weight"), f"{fields.pop('weight')} is not positive, so 1 applies")
    return result


def _sra(reader: Reader, value: Any, path: str) -> dict[str, Any]:
    fields = _fields(reader, value, path, _SRA)
    if weights := fields.get("resourceWeight"):
        known = listed_names(fields.get("resources", ""))
        fields["resourceWeight"] = _amounts(reader, weights, child(path, "resourceWeight"), int, known)
    if fields.get("enable") and fields.get("weight", 0) < 1:
        reader.ignore(path, "it needs a positive weight")
    return fields


def _proportional(reader: Reader, value: Any, path: str) -> dict[str, Any]:
    fields = _fields(reader, value, path, _PROPORTIONAL)
    if rates := fields.get("resourceProportion"):
        known = [f"{name}.{base}" for name in listed_names(fields.get("resources", "")) for base in ("cpu", "memory")]
        fields["resourceProportion"] = _amounts(reader, rates, child(path, "resourceProportion"), float, known)
    return fields


def _amounts(reader: Reader, value: Any, path: str, kind: type, known: Collection[str]) -> dict[str, Any]:
    """Return the `known` entries of a mapping of numbers, except negative ones."""
    result = {}
    for key, item in reader.mapping(value, path, known).items():
        if (amount := _typed(reader, item, child(path, key), kind)) < 0:
            reader.ignore(child(path, key), f"{show_value(amount)} is negative, so the default applies")
        else:
            result[key] = amount
    return result


def _fields(reader: Reader, value: Any, path: str, types: Mapping[str, type]) -> dict[str, Any]:
    if isinstance(value, dict):
        exact = {name.lower(): name for name in types if name not in value}
        value = {exact.get(key.lower(), key): item for key, item in value.items()}
    entries = reader.mapping(value, path, types).items()
    return {key: _typed(reader, item, child(path, key), types[key]) for key, item in entries}


def _typed(reader: Reader, value: Any, path: str, kind: type) -> Any:
    """Convert a value. Null, and a wrong type after its error is recorded, become the type's zero."""
    if kind not in (int, float):
        if isinstance(value, kind):
            return value
    elif type(value) in (int, float) and abs(value) < 2**63:
        if kind(value) != value and kind is int:
            reader.ignore(f"the fraction of {path}", "it is read as an integer")
        return kind(value)
    if value is not None:
        quoted = isinstance(value, str) and kind is not dict
        reader.errors.append(invalid(path, value, f"expected {_EXPECTED[kind]}{', without quotes' * quoted}"))
    return kind()
