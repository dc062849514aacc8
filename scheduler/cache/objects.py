"""Objects that plugins look up by name: services, controllers, claims, classes, ..."""

from __future__ import annotations

from collections import defaultdict
from typing import TYPE_CHECKING, Any, Final

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

Name = tuple[str, str]
"""Namespace ("" for kinds without) and name."""

NOT_LISTED: Final = "waiting for the list of"
"""How the error of a kind starts until its first list succeeds or fails."""

_KEEP: Final = 1 << 16
"""The log length per kind at which the older half is dropped. Readers that fall behind start over."""


class ObjectStore:
    """Objects by kind, namespace and name. Each kind has a version that increases with every change."""

    __slots__ = ("_changes", "_items", "_listeners", "_versions", "declared", "errors")

    def __init__(self) -> None:
        self._items: dict[str, dict[str, dict[str, Any]]] = {}
        self._versions: dict[str, int] = {}
        self._changes: dict[str, list[Name]] = defaultdict(list)
        self._listeners: dict[str, list[Callable[[Name], None]]] = {}
        self.declared: set[str] = set()
        """The kinds that plugins or other components have declared."""
        self.errors: dict[str, str] = {}
        """For each kind that is not synced, the reason."""

    def set_error(self, kind: str, error: str) -> None:
        """Record why a kind is not synced, or "" if it is. This invalidates everything derived from the kind."""
        if error:
            self.errors[kind] = error
        else:
            self.errors.pop(kind, None)
        self._versions[kind] = self.version(kind) + 1
        self._changes.pop(kind, None)

    def set(self, kind: str, item: Any) -> None:
        """Add or replace an object."""
        meta = item.metadata
        self._items.setdefault(kind, {}).setdefault(meta.namespace, {})[meta.name] = item
        self._changed(kind, (meta.namespace, meta.name))

    def remove(self, kind: str, namespace: str, name: str) -> None:
        """Remove an object, if it is there."""
        if self._items.get(kind, {}).get(namespace, {}).pop(name, None) is not None:
            if not self._items[kind][namespace]:
                del self._items[kind][namespace]
            self._changed(kind, (namespace, name))

    def get(self, kind: str, namespace: str, name: str) -> Any | None:
        """An object, or None."""
        return self._items.get(kind, {}).get(namespace, {}).get(name)

    def in_namespace(self, kind: str, namespace: str) -> Iterable[Any]:
        """All objects of a kind in a namespace ("" for kinds without)."""
        return self._items.get(kind, {}).get(namespace, {}).values()

    def all(self, kind: str) -> Iterable[Any]:
        """All objects of a kind."""
        return (item for names in self._items.get(kind, {}).values() for item in names.values())

    def kinds(self) -> Iterable[str]:
        """Return every kind that was ever stored."""
        return self._items.keys()

    def version(self, kind: str) -> int:
        """Return the number of changes to objects of a kind."""
        return self._versions.get(kind, 0)

    def changes(self, kind: str, version: int) -> list[Name] | None:
        """Return the name for each change since a version, or None if entries were dropped."""
        log = self._changes.get(kind, [])
        first = len(log) - (self.version(kind) - version)
        return log[first:] if first >= 0 else None

    def listen(self, kind: str, listener: Callable[[Name], None]) -> None:
        """Call `listener` after each change to an object of this kind."""
        self._listeners.setdefault(kind, []).append(listener)

    def unlisten(self, kind: str, listener: Callable[[Name], None]) -> None:
        """Remove a listener."""
        self._listeners[kind].remove(listener)

    def _changed(self, kind: str, name: Name) -> None:
        self._versions[kind] = self._versions.get(kind, 0) + 1
        log = self._changes[kind]
        log.append(name)
        if len(log) > _KEEP:
            del log[: _KEEP // 2]
        for listener in tuple(self._listeners.get(kind, ())):
            listener(name)
