"""Stores unschedulable pods in groups (backend/queue/unschedulable_entities.go).

Pods with the same shape and rejecting plugins get the same hint results, so hints run once per group. If those plugins
ignore labels, the same body is enough. Groups are indexed by their rejecting plugins and by the claims that they use,
so an event does not visit the groups that it cannot concern.
"""

from __future__ import annotations

import itertools
from operator import attrgetter
from typing import TYPE_CHECKING

from scheduler.queue.claim_events import used_claims
from scheduler.queue.hints import Reach
from scheduler.queue.history import SkippedEvents

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Iterator

    from scheduler.queue.claim_events import Claim
    from scheduler.queue.entry import QueuedPod
    from scheduler.queue.history import HistoryEntry

Group = tuple[str, int, frozenset[str], frozenset[str], str]
Rejection = tuple[str, frozenset[str]]
"""A profile and the plugins that rejected a pod."""


def _rejection_of(group: Group) -> Rejection:
    return group[0], group[2] | group[3]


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
    """Pods with the same hint results, by UID. `kept` holds the events that did not move them.

    `number` orders groups by creation. `claims` are those that the members use.
    """

    __slots__ = ("claims", "kept", "number")

    def __init__(self, number: int = 0, claims: frozenset[Claim] = frozenset()) -> None:
        super().__init__()
        self.number = number
        self.claims = claims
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

    __slots__ = ("_groups", "_index", "_kind_of", "_numbers", "_pods")

    def __init__(self, kind_of: Callable[[QueuedPod], object]) -> None:
        self._kind_of = kind_of
        self._pods: dict[tuple[str, str], tuple[Group, QueuedPod]] = {}
        self._groups: dict[Group, UnschedulableGroup] = {}
        self._numbers = itertools.count()
        self._index: dict[Rejection, dict[Claim | None, dict[Group, UnschedulableGroup]]] = {}
        """Each group is listed under every claim that it uses, and under None."""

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
            members = self._groups[group] = UnschedulableGroup(next(self._numbers), used_claims(entry.pod))
            by_claim = self._index.setdefault(_rejection_of(group), {})
            for claim in (None, *members.claims):
                by_claim.setdefault(claim, {})[group] = members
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
            self._drop(group)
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

    def concerned(self, reach: Callable[[str, frozenset[str]], Reach], claim: Claim | None) -> list[UnschedulableGroup]:
        """Return the groups that an event about `claim` may move, in the order of `groups`.

        `reach` is called once for each distinct profile and set of rejecting plugins.
        """
        found: list[UnschedulableGroup] = []
        for rejection, by_claim in self._index.items():
            reached = reach(*rejection)
            if reached is not Reach.NOBODY and (groups := by_claim.get(claim if reached is Reach.USERS else None)):
                found += groups.values()
        found.sort(key=attrgetter("number"))
        return found

    def _drop(self, group: Group) -> None:
        rejection = _rejection_of(group)
        by_claim = self._index[rejection]
        for claim in (None, *self._groups.pop(group).claims):
            del by_claim[claim][group]
            if not by_claim[claim]:
                del by_claim[claim]
        if not by_claim:
            del self._index[rejection]
