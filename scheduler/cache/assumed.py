"""Overlays stored objects with changes that are decided but not yet written.

Source: pkg/scheduler/framework/plugins/volumebinding/passive_assume_cache.go.
"""

from __future__ import annotations

from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.cache.objects import ObjectStore

Key = tuple[str, str, str]


class OutOfSyncError(ValueError):
    """The stored object is missing or differs from the version that a decision used."""


class AssumedObjects:
    """Assumed versions by kind, namespace and name.

    One holds as long as the stored object has the resource version that it was made from: any newer one overrides it.
    """

    __slots__ = ("_assumed", "_journal", "_objects")

    def __init__(self, objects: ObjectStore) -> None:
        self._objects = objects
        self._assumed: dict[Key, Any] = {}
        self._journal: dict[Key, Any] | None = None

    def __iter__(self) -> Iterator[tuple[str, Any]]:
        """Yield (kind, object) for each assumed object."""
        return ((key[0], item) for key, item in self._assumed.items())

    def get(self, kind: str, namespace: str, name: str) -> Any | None:
        """Return the assumed object, or else the stored one, or None."""
        stored = self._objects.get(kind, namespace, name)
        return None if stored is None else self.over(kind, stored)

    def over(self, kind: str, stored: Any) -> Any:
        """Return the assumed version of a stored object, or the object itself."""
        if not self._assumed:
            return stored
        key = (kind, stored.metadata.namespace, stored.metadata.name)
        assumed = self._assumed.get(key)
        if assumed is None:
            return stored
        if assumed.metadata.resource_version == stored.metadata.resource_version:
            return assumed
        del self._assumed[key]
        return stored

    def assume(self, kind: str, item: Any) -> None:
        """Assume a changed object. Raises OutOfSyncError if the stored one is missing or has another version."""
        meta = item.metadata
        shown = f"{meta.namespace}/{meta.name}" if meta.namespace else meta.name
        stored = self._objects.get(kind, meta.namespace, meta.name)
        if stored is None:
            raise OutOfSyncError(f'{kind.lower()}s "{shown}" not found')
        found = stored.metadata.resource_version
        if found != meta.resource_version:
            raise OutOfSyncError(f'"{shown}" is out of sync (stored: {found}, assume: {meta.resource_version})')
        self._set((kind, meta.namespace, meta.name), item)

    def restore(self, kind: str, item: Any) -> None:
        """Go back to the stored object, unless another version is assumed by now."""
        key = (kind, item.metadata.namespace, item.metadata.name)
        assumed = self._assumed.get(key)
        if assumed is not None and assumed.metadata.resource_version == item.metadata.resource_version:
            self._set(key, None)

    @contextmanager
    def journal(self) -> Iterator[dict[Key, Any]]:
        """Collect the previous assumption, or None, of each object that `assume` or `restore` changes in the block."""
        self._journal = {}
        try:
            yield self._journal
        finally:
            self._journal = None

    def rewind(self, journal: dict[Key, Any]) -> None:
        """Go back to the assumptions in a journal."""
        for key, item in journal.items():
            self._set(key, item)

    def _set(self, key: Key, item: Any) -> None:
        previous = self._assumed.pop(key, None)
        if item is not None:
            self._assumed[key] = item
        if self._journal is not None:
            self._journal.setdefault(key, previous)

    def discard(self, kind: str, namespace: str, name: str) -> None:
        """Drop the assumed version of a deleted object."""
        self._assumed.pop((kind, namespace, name), None)
