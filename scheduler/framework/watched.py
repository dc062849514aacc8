"""A plugin's read access to the kinds that it watches."""

from __future__ import annotations

import inspect
import logging
import weakref
from typing import TYPE_CHECKING, Any, Generic, TypeVar

from scheduler.api.decode import DecodeError
from scheduler.framework.status import PluginError

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from scheduler.api.kinds import Kind
    from scheduler.cache.objects import Name, ObjectStore

log = logging.getLogger(__name__)

T = TypeVar("T")


class NotSyncedError(PluginError):
    """A required kind was read while it was not synced."""


class Watched(Generic[T]):
    """The cached objects of one kind. They are shared, so do not modify them.

    Reads raise PluginError if the kind is undeclared, or is required and not synced, or if the object is invalid.
    """

    def __init__(self, store: ObjectStore, kind: Kind[T]) -> None:
        self._store = store
        self._kind = kind

    @property
    def error(self) -> str:
        """Why the kind is not synced and how to fix that, or "" if it is synced."""
        return self._store.errors.get(self._kind.key, "")

    @property
    def synced(self) -> bool:
        """Whether the kind has been listed and is being watched."""
        return not self.error

    def get(self, namespace: str, name: str) -> T | None:
        """Return an object or None. The namespace of a cluster-scoped object is ""."""
        self._check()
        stored = self._store.get(self._kind.key, namespace, name)
        return None if stored is None else self._read([stored], None)[0]

    def all(self, namespace: str | None = None, *, on_invalid: Callable[[str], object] | None = None) -> list[T]:
        """Return all objects, or those of a namespace. With `on_invalid`, report invalid ones to it and skip them."""
        self._check()
        store, key = self._store, self._kind.key
        return self._read(store.all(key) if namespace is None else store.in_namespace(key, namespace), on_invalid)

    def subscribe(self, method: Callable[[T | None, T | None], object]) -> None:
        """Call `method(old, new)` for each existing object and each later change, for as long as its instance lives.

        Invalid versions of an object are logged and skipped. Exceptions are logged.
        """
        if not inspect.ismethod(method):
            raise ValueError("subscribe() takes a bound method, so that the subscription ends with its instance")
        store, kind, reference = self._store, self._kind, weakref.WeakMethod(method)
        last: dict[Name, T] = {}

        def notify(name: Name) -> None:
            callback = reference()
            if callback is None:
                store.unlisten(kind.key, notify)
                return
            try:
                if (stored := store.get(kind.key, *name)) is not None:
                    old, last[name] = last.get(name), kind.read(stored)
                    callback(old, last[name])
                elif name in last:
                    callback(last.pop(name), None)
            except Exception:  # A plugin's callback must not stop the informer or the other subscribers.
                log.exception("%s failed for %s %s", callback.__qualname__, kind, "/".join(name).lstrip("/"))

        store.listen(kind.key, notify)
        for item in store.all(kind.key):
            notify((item.metadata.namespace, item.metadata.name))

    def _check(self) -> None:
        if self._kind.key not in self._store.declared:
            raise PluginError(f"{self._kind} is not watched: add it to `watches`, and do not read it in the factory")
        if self.error and not self._kind.optional:
            raise NotSyncedError(self.error)

    def _read(self, items: Iterable[Any], on_invalid: Callable[[str], object] | None) -> list[T]:
        found = []
        for item in items:
            try:
                found.append(self._kind.read(item))
            except DecodeError as exc:
                if on_invalid is None:
                    raise PluginError(str(exc)) from exc
                on_invalid(str(exc))
        return found


class Declarations:
    """The kinds watched for components other than the active profiles, such as shadow profiles."""

    def __init__(self) -> None:
        self._kinds: weakref.WeakKeyDictionary[object, tuple[Kind[Any], ...]] = weakref.WeakKeyDictionary()
        self.on_change: Callable[[], None] = lambda: None

    def watch(self, owner: object, kinds: Iterable[Kind[Any]]) -> None:
        """Replace the kinds that are watched for `owner`, which is referenced weakly."""
        self._kinds[owner] = tuple(kinds)
        self.on_change()

    def kinds(self) -> list[Kind[Any]]:
        """Return the kinds of all owners."""
        return [kind for kinds in self._kinds.values() for kind in kinds]
