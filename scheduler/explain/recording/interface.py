"""The read interface for recorded attempts, implemented by `store.RecordStore`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from scheduler.explain.views import Decision, SummaryPage
    from scheduler.queue.history import HistoryEntry


class Records(Protocol):
    """The most recent attempts, plus the last attempt of every pending pod. Record ids increase with time."""

    @property
    def bytes(self) -> int:
        """The memory used by the records, in bytes."""

    def __len__(self) -> int:
        """Return the number of stored records."""

    def recent(
        self,
        limit: int = 100,
        *,
        before: int | None = None,
        pod: str = "",
        node: str = "",
        result: str = "",
        plugin: str = "",
    ) -> SummaryPage:
        """Return at most `limit` of the newest attempts with an id below `before` that match all non-empty filters.

        `pod` is "namespace/name" or a substring, `node` the chosen or nominated node, `result` as in Summary, and
        `plugin` a plugin that rejected the pod.
        """

    def get(self, id: int) -> Decision | None:  # noqa: A002 (the field's name)
        """Return an attempt in full, or None if it is no longer stored."""

    def latest(self, namespace: str, name: str) -> Decision | None:
        """Return a pod's latest attempt in full, or None if none is stored."""

    def history(self, namespace: str, name: str) -> list[HistoryEntry]:
        """Return the queue history of the pod last attempted under this name; empty if none is stored."""
