"""The informer: a cache of one resource's objects that notifies handlers of changes."""

from __future__ import annotations

from contextlib import contextmanager
from enum import Enum
from typing import TYPE_CHECKING, Generic

import msgspec

from scheduler.api.objects import ObjectMeta
from scheduler.client.kinds import Key, T
from scheduler.client.whole import whole_json

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator
    from typing import TypeAlias

    from scheduler.client.kinds import Resource

__all__ = ["Handler", "Informer", "KeepPolicy"]

#: Called with (None, new) for an add, (old, new) for an update and (old, None) for a delete.
Handler: TypeAlias = "Callable[[T | None, T | None], None]"


class KeepPolicy(Enum):
    """Selects how much of an object an informer stores after calling its handlers."""

    #: Store the object.
    WHOLE = "whole"
    #: Store only the key, UID and resource version. Handlers get (None, new) for both adds and updates. If the delete
    #: event was missed, ``old`` has only the stored fields.
    INDEX = "index"


class Informer(Generic[T]):
    """Stores objects by namespace and name, and calls its handlers synchronously for each change.

    A producer (a reflector or the in-memory cluster) calls ``begin_replace``, ``upsert``, ``remove`` and
    ``end_replace``. A changed UID is delivered as a delete followed by an add. An exception in a handler indicates a
    bug, so it propagates to the producer.
    """

    def __init__(self, resource: Resource[T], keep: KeepPolicy = KeepPolicy.WHOLE) -> None:
        self.resource = resource
        self._stores_objects = keep is KeepPolicy.WHOLE
        self._versions: dict[Key, tuple[str, str]] = {}
        self._objects: dict[Key, T] = {}
        self._handlers: list[Handler[T]] = []
        self._json_predicates: list[Callable[[T], bool]] = []
        self._omitted_fields: set[str] = set()
        self._whole_json: dict[Key, bytes] = {}
        self._unseen: set[Key] | None = None
        self._reported: set[Key] | None = None
        self._synced = False
        self.error = ""
        """Why an isolated resource cannot be watched, or ""."""
        self.on_status: Callable[[str], None] = lambda _error: None
        """Called with each new error, and with "" after the first list and after recovery."""

    @property
    def has_synced(self) -> bool:
        """Whether the initial list has been delivered completely."""
        return self._synced

    @property
    def is_listing(self) -> bool:
        """Whether a list is being delivered. Until it ends, the cache may have objects that no longer exist."""
        return self._unseen is not None or not self._synced

    def __len__(self) -> int:
        """Return the number of objects."""
        return len(self._versions)

    def __contains__(self, key: Key) -> bool:
        """Return whether an object with this namespace and name exists."""
        return key in self._versions

    def get(self, namespace: str, name: str) -> T | None:
        """Return the object, or None if it is missing or the policy is KeepPolicy.INDEX."""
        return self._objects.get((namespace, name))

    def uid(self, namespace: str, name: str) -> str | None:
        """Return the object's UID, or None if the object is not cached."""
        version = self._versions.get((namespace, name))
        return version[0] if version else None

    def resource_version(self, key: Key) -> str | None:
        """Return the cached object's resource version, or None if the object is not cached."""
        version = self._versions.get(key)
        return version[1] if version else None

    @contextmanager
    def tracking(self) -> Iterator[set[Key]]:
        """Collect the keys of all objects that the producer reports inside the block. Not reentrant."""
        self._reported = set()
        try:
            yield self._reported
        finally:
            self._reported = None

    def keys(self) -> Iterator[Key]:
        """Iterate over the (namespace, name) keys of all objects."""
        return iter(self._versions)

    def objects(self) -> Iterator[T]:
        """Iterate over all objects (none under KeepPolicy.INDEX). Do not yield to the event loop while iterating."""
        return iter(self._objects.values())

    def add_handler(self, handler: Handler[T]) -> None:
        """Call ``handler`` for each stored object, and register it for future changes.

        Under KeepPolicy.INDEX, raises ValueError if the informer already has objects.
        """
        if self._versions and not self._stores_objects:
            raise ValueError(f"a handler for {self.resource.plural} was added after objects were discarded")
        for obj in list(self._objects.values()):
            handler(None, obj)
        self._handlers.append(handler)

    def keep_whole(self, wanted: Callable[[T], bool], *, leave_out: Iterable[str] = ()) -> None:
        """Store the full JSON of the objects that match ``wanted``, without the metadata fields in ``leave_out``.

        Repeated calls accumulate. Raises ValueError if the informer already has objects.
        """
        if self._versions:
            raise ValueError(f"the full JSON of {self.resource.plural} was requested after objects were discarded")
        self._json_predicates.append(wanted)
        self._omitted_fields.update(leave_out)

    def whole(self, namespace: str, name: str) -> bytes | None:
        """Return the object's full JSON without kind and apiVersion, or None if it is not stored."""
        return self._whole_json.get((namespace, name))

    # Methods for the producer.

    def begin_replace(self) -> None:
        """Start a full list. Objects that are not reported before ``end_replace`` are removed."""
        self._unseen = set(self._versions)

    def mark_seen(self, key: Key) -> None:
        """Mark an object as listed but undecodable, so that its previous state stays cached."""
        self._mark_reported(key)

    def unseen(self) -> list[Key]:
        """Return the keys that ``end_replace`` would remove, so that a producer can ``remove`` them in time slices."""
        return list(self._unseen or ())

    def end_replace(self) -> None:
        """Finish a full list: remove the objects that it did not contain, and notify the handlers."""
        for key in self.unseen():
            self.remove(key)
        self._unseen = None
        if self.error or not self._synced:
            self._synced, self.error = True, ""
            self.on_status("")

    def set_error(self, error: str) -> None:
        """Report that the resource cannot be watched. The next complete list clears the error."""
        if error != self.error:
            self.error = error
            self.on_status(error)

    def upsert(self, obj: T, raw: msgspec.Raw | None = None) -> None:
        """Add or update an object, unless this version is already cached. ``raw`` is its JSON, if available."""
        meta = obj.metadata
        key = (meta.namespace, meta.name)
        self._mark_reported(key)
        known = self._versions.get(key)
        version = (meta.uid, meta.resource_version)
        if known == version and meta.resource_version:
            return
        if known is not None and known[0] != meta.uid:
            self.remove(key)
        old = self._objects.get(key)
        self._versions[key] = version
        if self._stores_objects:
            self._objects[key] = obj
        if self._json_predicates:
            self._keep_json(key, obj, raw)
        for handler in self._handlers:
            handler(old, obj)

    def remove(self, key: Key, last: T | None = None) -> None:
        """Remove an object. ``last`` is its final state, if known."""
        self._mark_reported(key)
        version = self._versions.pop(key, None)
        if version is None:
            return
        self._whole_json.pop(key, None)
        old = self._objects.pop(key, None)
        if old is None:
            old = last if last is not None and last.metadata.uid == version[0] else self._tombstone(key, version)
        for handler in self._handlers:
            handler(old, None)

    def _mark_reported(self, key: Key) -> None:
        if self._unseen is not None:
            self._unseen.discard(key)
        if self._reported is not None:
            self._reported.add(key)

    def _keep_json(self, key: Key, obj: T, raw: msgspec.Raw | None) -> None:
        if any(wanted(obj) for wanted in self._json_predicates):
            self._whole_json[key] = whole_json(msgspec.json.encode(obj) if raw is None else raw, self._omitted_fields)
        else:
            self._whole_json.pop(key, None)

    def _tombstone(self, key: Key, version: tuple[str, str]) -> T:
        meta = ObjectMeta(namespace=key[0], name=key[1], uid=version[0], resource_version=version[1])
        make: Callable[..., T] = self.resource.type
        return make(metadata=meta)
