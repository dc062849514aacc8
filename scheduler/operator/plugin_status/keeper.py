"""Writes the status of one kind's objects without competing with another controller for it."""

from __future__ import annotations

import abc
from functools import partial
from typing import TYPE_CHECKING, Any, Generic, NamedTuple, TypeVar

from scheduler.client.errors import ApiError
from scheduler.client.workqueue import WorkQueue
from scheduler.framework.backlog import with_backlog

if TYPE_CHECKING:
    from collections.abc import Mapping

    from scheduler.api.kinds import Kind
    from scheduler.framework.handle import Handle

T = TypeVar("T")

Key = tuple[str, str]
"""Namespace and name."""


class Notice(NamedTuple):
    """An event to record on an object."""

    reason: str
    note: str
    warning: bool = False


class StatusKeeper(abc.ABC, Generic[T]):
    """Patches the fields of a status that are wrong, once for each change of the spec or of what `observe` returns.

    A change of the status alone causes no write. So two controllers that disagree cannot keep overwriting each other.
    """

    def __init__(self, handle: Handle, kind: Kind[Any]) -> None:
        self.kind = kind
        self.objects: dict[str, dict[str, Mapping[str, Any]]] = {}
        """The latest version of each object, by namespace and name."""
        self._handle = handle
        self._work = WorkQueue(with_backlog(handle).spawn)
        self._settled: dict[Key, tuple[str, object, T]] = {}

    @abc.abstractmethod
    def observe(self, key: Key) -> T:
        """Return what an object's status depends on, besides the object."""

    @abc.abstractmethod
    def changes(self, body: Mapping[str, Any], observed: T) -> tuple[dict[str, Any], Notice | None]:
        """Return a merge patch for the status, which may be empty, and an event to record after it."""

    def on_object(self, event: str | None, body: Mapping[str, Any]) -> None:
        """Handle a watch event."""
        key = namespace, name = body["metadata"]["namespace"], body["metadata"]["name"]
        if event != "DELETED":
            self._store(key, body)
            self.check(key)
            return
        self._settled.pop(key, None)
        self.objects.get(namespace, {}).pop(name, None)
        if not self.objects.get(namespace):
            self.objects.pop(namespace, None)

    def check(self, key: Key) -> None:
        """Reconcile an object soon, if it exists. Changes that arrive meanwhile share one write."""
        if self._get(key) is not None:
            description = f"update the status of {self.kind.resource.kind} {'/'.join(key)}"
            self._work.put(description, partial(self._reconcile, key), urgent=False)

    def reset(self) -> None:
        """Forget the objects and drop the queued writes, because the kind is no longer followed."""
        self._work.clear()
        self.objects.clear()
        self._settled.clear()

    def _get(self, key: Key) -> Mapping[str, Any] | None:
        return self.objects.get(key[0], {}).get(key[1])

    def _store(self, key: Key, body: Mapping[str, Any]) -> None:
        """Keep the newer version: a watch event can be older than the response to a write."""
        known = self._get(key)
        if known is None or int(known["metadata"]["resourceVersion"]) <= int(body["metadata"]["resourceVersion"]):
            self.objects.setdefault(key[0], {})[key[1]] = body

    async def _reconcile(self, key: Key) -> None:
        if (body := self._get(key)) is None:
            return
        meta, observed = body["metadata"], self.observe(key)
        inputs = meta["uid"], body.get("spec"), observed
        if self._settled.get(key) == inputs:
            return
        status, notice = self.changes(body, observed)
        if status:
            patch = {"metadata": {"resourceVersion": meta["resourceVersion"]}, "status": status}
            try:
                body = await self._handle.writer.patch(self.kind, *key, patch, status=True)
            except ApiError as exc:
                if exc.is_not_found:
                    return
                raise
        if self._get(key) is None:
            return
        self._store(key, body)
        self._settled[key] = inputs
        if notice is not None:
            regarding = self.kind.reference(*key, meta["uid"])
            self._handle.record_event(regarding, notice.reason, notice.note, warning=notice.warning)
