"""Collects the errors and warnings of one scheduler.conf while its sections are decoded."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from scheduler.config.errors import FieldError, child, closest, invalid, plain
from scheduler.config.volcano.catalog import REMOVED_KEYS

if TYPE_CHECKING:
    from collections.abc import Collection


class Reader:
    """The `errors` and `warnings` so far. A path is a place in the file, such as `tiers[0].plugins[1]`."""

    def __init__(self) -> None:
        self.errors: list[FieldError] = []
        self.warnings: list[str] = []

    def ignore(self, path: str, reason: str) -> None:
        """Warn that a part of the file has no effect."""
        self.warnings.append(f"{path} is ignored: {reason}")

    def unsupported(self, path: str, feature: str) -> None:
        """Refuse a feature that Volcano has."""
        self.errors.append(plain(f"Berth does not implement Volcano's {feature}", path))

    def mapping(self, value: Any, path: str, known: Collection[str] | None = None) -> dict[str, Any]:
        """Return the entries of a mapping whose keys are `known`, or all of them."""
        if not isinstance(value, dict):
            if value is not None:
                self.errors.append(invalid(path, value, "expected a mapping"))
            return {}
        known = value if known is None else known
        for key in value:
            if key not in known:
                reason = REMOVED_KEYS.get(key) or with_hint("Volcano does not read this key", key, known)
                self.ignore(child(path, key), reason)
        return {key: item for key, item in value.items() if key in known}


def with_hint(message: str, name: str, known: Collection[str]) -> str:
    """Append the known name that `name` probably misspells, if there is one."""
    hint = closest(name, known)
    return f"{message}, {hint}" if hint else message
