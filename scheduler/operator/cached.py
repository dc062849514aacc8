"""Feeds an operator with the objects of a kind that the scheduler already watches."""

from __future__ import annotations

import logging
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

from scheduler.api.kinds import manifest_of

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Mapping

    from scheduler.api.kinds import Kind
    from scheduler.cache.objects import Name, ObjectStore

log = logging.getLogger(__name__)


@contextmanager
def following(
    store: ObjectStore, kind: Kind[Any], on_event: Callable[[str | None, Mapping[str, Any]], None]
) -> Iterator[None]:
    """Call `on_event` with each cached object, and with each change until the block ends. Exceptions are logged.

    The first argument is None, or "DELETED" with a body that has only the object's namespace and name.
    """

    def notify(name: Name) -> None:
        try:
            if (stored := store.get(kind.key, *name)) is None:
                on_event("DELETED", {"metadata": {"namespace": name[0], "name": name[1]}})
            else:
                on_event(None, manifest_of(stored))
        except Exception:  # One malformed object must not stop the informer.
            log.exception("Failed to handle an event for %s %s", kind, "/".join(name).lstrip("/"))

    for item in store.all(kind.key):
        notify((item.metadata.namespace, item.metadata.name))
    store.listen(kind.key, notify)
    try:
        yield
    finally:
        store.unlisten(kind.key, notify)
