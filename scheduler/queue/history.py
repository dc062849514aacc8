"""A bounded history of each pod's moves in the queue, for explanations."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final, Protocol

import msgspec

if TYPE_CHECKING:
    from collections.abc import Sequence


ADDED: Final = "Added"
GATED: Final = "Gated"
ACTIVATED: Final = "Activated"
POPPED: Final = "Popped"
FAILED: Final = "Failed"
WOKEN: Final = "Woken"
KEPT: Final = "Kept"
"""A hint returned Skip."""
BACKOFF_OVER: Final = "BackoffOver"
FLUSHED: Final = "Flushed"
THROTTLED: Final = "Throttled"
"""The pod waits for its namespace's turn; see `Throttle`."""
BOUND: Final = "Bound"
DELETED: Final = "Deleted"
"""The pod was deleted, or bound by another client."""

LIMIT: Final = 32
"""The maximum entries per pod. The first and the newest are retained."""


class HistoryEntry(msgspec.Struct, gc=False):
    """One occurrence, or `count` consecutive equal ones from `time` to `until` (seconds on the queue's clock).

    `event` is the triggering cluster event and `object` its latest object. `plugin` made the decision, and `queue` is
    the pod's destination.
    """

    what: str
    time: float
    event: str = ""
    object: str = ""
    plugin: str = ""
    queue: str = ""
    count: int = 1
    until: float = 0.0

    def is_like(self, what: str, event: str, plugin: str, queue: str) -> bool:
        """Return whether an occurrence repeats this entry."""
        return self.what == what and self.event == event and self.plugin == plugin and self.queue == queue

    def extend(self, until: float, about: str, count: int = 1) -> None:
        """Add `count` repetitions."""
        self.count += count
        self.until = until
        self.object = about


class QueueHistory:
    """The entries of one pod, the oldest first."""

    __slots__ = ("entries",)

    def __init__(self) -> None:
        self.entries: list[HistoryEntry] = []

    def note(
        self,
        what: str,
        now: float,
        *,
        event: str = "",
        about: str = "",
        plugin: str = "",
        queue: str = "",
    ) -> None:
        """Record an occurrence, merging it with the last entry if they are equal."""
        entries = self.entries
        if entries:
            last = entries[-1]
            if last.is_like(what, event, plugin, queue):
                last.extend(now, about)
                return
        entries.append(HistoryEntry(what, now, event, about, plugin, queue))
        if len(entries) > LIMIT:
            del entries[1]

    def extend(self, entries: Sequence[HistoryEntry]) -> None:
        """Append entries and take ownership of them. The first is merged with an equal last entry."""
        if not entries:
            return
        first, *others = entries
        last = self.entries[-1] if self.entries else None
        if last is not None and last.is_like(first.what, first.event, first.plugin, first.queue):
            last.extend(first.until or first.time, first.object, first.count)
            self.entries += others
        else:
            self.entries += entries
        if len(self.entries) > LIMIT:
            del self.entries[1 : len(self.entries) - LIMIT + 1]


class SkippedEvents:
    """Events that did not move a group of pods, because hints skipped them or the pods stayed gated.

    They are recorded once per group. A pod stores `position` when it joins, and reads its part with `since`.
    """

    __slots__ = ("_runs", "position")

    def __init__(self) -> None:
        self.position = 0
        self._runs: list[tuple[int, HistoryEntry]] = []
        """Runs of equal events, each with its end position."""

    def note(self, what: str, now: float, *, event: str, about: str = "", plugin: str, queue: str = "") -> None:
        """Record a skipped event."""
        self.position += 1
        if self._runs:
            last = self._runs[-1][1]
            if last.is_like(what, event, plugin, queue):
                last.extend(now, about)
                self._runs[-1] = self.position, last
                return
        self._runs.append((self.position, HistoryEntry(what, now, event, about, plugin, queue)))
        if len(self._runs) > LIMIT:
            del self._runs[0]

    def since(self, position: int, joined: float) -> list[HistoryEntry]:
        """Return the entries after a position, which was current at the time `joined`."""
        found = []
        for end, run in self._runs:
            if end <= position:
                continue
            own = min(run.count, end - position)
            first = run.time if own == run.count else max(run.time, joined)
            found.append(msgspec.structs.replace(run, count=own, time=first))
        return found


class _WithHistory(Protocol):
    history: QueueHistory | None


def note(
    entry: _WithHistory,
    what: str,
    now: float,
    *,
    event: str = "",
    about: str = "",
    plugin: str = "",
    queue: str = "",
) -> None:
    """Add to a pod's history, if it has one."""
    if entry.history is not None:
        entry.history.note(what, now, event=event, about=about, plugin=plugin, queue=queue)


def described(item: object) -> str:
    """Return the name of an event's object, with its namespace if it has one."""
    key = getattr(item, "key", None)
    if isinstance(key, str):
        return key
    meta = getattr(item, "metadata", None)
    if meta is None:
        return getattr(item, "name", "") if item is not None else ""
    namespace = getattr(meta, "namespace", "")
    return f"{namespace}/{meta.name}" if namespace else str(meta.name)
