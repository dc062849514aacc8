"""Handles duplicate keys in YAML and JSON mappings."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

if TYPE_CHECKING:
    from collections.abc import Mapping

_OBJECT_KEYS: Final = frozenset(("apiVersion", "kind", "metadata", "items"))


class JoinedObjectsError(ValueError):
    """Two objects share one mapping, so the first would be lost."""


def duplicate_key_warning(key: str, mapping: Mapping[str, Any]) -> str:
    """Return the warning for a key that `mapping` already has. Raises JoinedObjectsError if it starts an object."""
    if key in _OBJECT_KEYS and "kind" in mapping and ("metadata" in mapping or "items" in mapping):
        raise JoinedObjectsError(f'duplicate key "{key}": put each object or list in its own document (--- in YAML)')
    return f'duplicate key "{key}"; only its last value is used'
