"""Stores unschedulable pods in groups (backend/queue/unschedulable_entities.go).

Pods with the same shape and rejecting plugins get the same hint results, so hints run once per group. If those plugins
ignore labels, the same body is enough.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.queue.history import SkippedEvents

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Iterator

    from scheduler.queue.entry import QueuedPod
    from scheduler.queue.history import HistoryEntry

Group = tuple[str, int, frozenset[str], frozenset[str], str]


def _group_of(entry: QueuedPod, kind: object) -> Group:
    """Profile, kind (by its identity), rejecting and pending plugins, and gating plugin of a pod."""
    return (
        entry.pod.scheduler_name,
        id(kind),
        entry.unschedulable_plugins,
        entry.pending_plugins,
        entry.gating_plugin,
    )


class UnschedulableGroup(dict[str, "QueuedPod"]):
    """Pods with the same hint results, by UID. `kept` holds the events that did not move them."""

    __slots__ = ("kept",)

    def __init__(self) -> None:
        super().__init__()
        self.kept = SkippedEvents()

    def catch_up(self, entry: QueuedPod) -> None:
        """Copy the group's skipped events to a member's history."""
        if entry.history is not None and entry.kept_from != self.kept.position:
            entry.history.extend(self.kept.since(entry.kept_from, entry.timestamp))
        entry.kept_from = self.kept.position


class UnschedulablePods:
    """Unschedulable and gated pods.

    `kind_of` returns the object by whose identity pods are grouped. It must live as long as they do.
    """

    __slots__ = ("_groups", "_kind_of", "_pods")

    def __init__(self, kind_of: Callable[[QueuedPod], object]) -> None:
        self._kind_of = kind_of
        self._pods: dict[tuple[str, str], tuple[Group, QueuedPod]] = {}
        self._groups: dict[Group, UnschedulableGroup] = {}

    def __len__(self) -> int:
        return len(self._pods)

    def __iter__(self) -> Iterator[QueuedPod]:
        return (entry for _, entry in self._pods.values())

    def get(self, name: tuple[str, str]) -> QueuedPod | None:
        """The entry of that name, or None."""
        found = self._pods.get(name)
        return None if found is None else found[1]

    def add(self, entry: QueuedPod) -> bool:
        """Add or regroup a pod, and return whether it is new."""
        is_new = self.remove(entry.name) is None
        group = _group_of(entry, self._kind_of(entry))
        self._pods[entry.name] = (group, entry)
        members = self._groups.get(group)
        if members is None:
            members = self._groups[group] = UnschedulableGroup()
        members[entry.pod.uid] = entry
        entry.kept_from = members.kept.position
        return is_new

    def remove(self, name: tuple[str, str]) -> QueuedPod | None:
        """Remove and return an entry, or None."""
        found = self._pods.pop(name, None)
        if found is None:
            return None
        group, entry = found
        members = self._groups[group]
        members.catch_up(entry)
        del members[entry.pod.uid]
        if not members:
            del self._groups[group]
        return entry

    def skipped_events(self, entry: QueuedPod) -> list[HistoryEntry]:
        """Return the events skipped since a pod joined its group, or none if it is not stored."""
        found = self._pods.get(entry.name)
        if found is None:
            return []
        return self._groups[found[0]].kept.since(entry.kept_from, entry.timestamp)

    def groups(self) -> Collection[UnschedulableGroup]:
        """Return a live view of the groups. Do not add or remove pods while iterating."""
        return self._groups.values()
