"""The functions that a WorkloadKind's expressions can call. They raise TypeError or ValueError for bad arguments."""

from __future__ import annotations

import hashlib
import re
from typing import TYPE_CHECKING, Any, Final

if TYPE_CHECKING:
    from collections.abc import Callable

_JVM_SIZE: Final = re.compile(r"([0-9]{1,15})(b|[kmgtp]b?)?")


def _default(*values: Any) -> Any:
    return next((value for value in values if value is not None), None)


def _extreme(choose: Callable[..., Any]) -> Callable[..., Any]:
    return lambda *values: choose((value for value in values if value is not None), default=None)


def _optional(convert: Callable[[Any], Any]) -> Callable[[Any], Any]:
    return lambda value: None if value is None else convert(value)


def _maps(items: Any) -> list[dict[str, Any]]:
    if items is not None and not (isinstance(items, list) and all(isinstance(item, dict) for item in items)):
        raise TypeError("expected a list of maps")
    return items or []


def _has_condition(conditions: Any, *types: str) -> bool:
    return any(each.get("type") in types and each.get("status") == "True" for each in _maps(conditions))


def _named(items: Any, name: Any) -> Any:
    return next((item for item in _maps(items) if item.get("name") == name), None)


def _collect(items: Any, *keys: str) -> list[Any]:
    """Return the values at a path in each item of a list. A list among them contributes its items."""
    for key in keys:
        values = [item[key] for item in _maps(items) if item.get(key) is not None]
        items = [each for value in values for each in (value if isinstance(value, list) else [value])]
    return items or []


def _with_prefix(values: Any, prefix: str) -> dict[str, Any]:
    if not isinstance(values, dict | None):
        raise TypeError("expected a map")
    return {key.removeprefix(prefix): value for key, value in (values or {}).items() if str(key).startswith(prefix)}


def _sha1(*parts: Any) -> str:
    if any(isinstance(part, dict | list | None) for part in parts):
        raise TypeError("expected strings or numbers")
    return hashlib.sha1("".join(map(str, parts)).encode(), usedforsecurity=False).hexdigest()


def _jvm_mebibytes(size: Any) -> int:
    """Convert a size such as "512m" or "4g" to whole MiB. Without a unit, it is in MiB already."""
    match = _JVM_SIZE.fullmatch(str(size).strip().lower())
    if match is None:
        raise ValueError(f"{str(size)[:60]!r} is not a JVM size such as 512m or 4g")
    return int(match[1]) << 10 * "bkmgtp".index((match[2] or "m")[0]) >> 20


FUNCTIONS: Final[dict[str, Callable[..., Any]]] = {
    "default": _default,
    "min": _extreme(min),
    "max": _extreme(max),
    "int": _optional(int),
    "float": _optional(float),
    "len": lambda value: 0 if value is None else len(value),
    "lower": _optional(str.lower),
    "named": _named,
    "collect": _collect,
    "with_prefix": _with_prefix,
    "has_condition": _has_condition,
    "sha1": _sha1,
    "jvm_mebibytes": _optional(_jvm_mebibytes),
}
