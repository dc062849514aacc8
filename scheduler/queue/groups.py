"""The scheduling queue with pod groups (the PodGroup parts of backend/queue/scheduling_queue.go).

A group waits as one entry, which carries its pending members. As in kube-scheduler, a group that does not fit waits for
no event: it is retried after each backoff.
"""

from __future__ import annotations

import itertools
from collections import Counter
from functools import partial
from typing import TYPE_CHECKING, Any, Final

import msgspec

from scheduler.api.pod_groups import POD_GROUPS
from scheduler.cache.pods import PodInfo
from scheduler.framework.names import DEFAULT_PREEMPTION, GANG_SCHEDULING
from scheduler.queue import history, incoming
from scheduler.queue.claim_events import changed_claim
from scheduler.queue.entry import QueuedPod
from scheduler.queue.hints import SKIP, is_wildcard, matches
from scheduler.queue.history import note
from scheduler.queue.queue import SchedulingQueue
from scheduler.queue.unschedulable import UnschedulablePods

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator

    from scheduler.cache.members import GroupKey
    from scheduler.framework.events import ClusterEvent
    from scheduler.framework.pod_groups import PodGroups
    from scheduler.queue.hints import Strategy

_ACTIVE: Final = "active"
_BACKOFF: Final = "backoff"
_GATED: Final = "gated"
_POPPED: Final = "pending"
_GROUP_CHANGE: Final = "PodGroupUpdate"
_EARLY_RETRY: Final = 1.0
"""The minimum seconds between two retries of a partly scheduled gang that cut its backoff short."""


class QueuedGroup(QueuedPod, eq=False, kw_only=True):
    """A waiting group. `pod` is any member, for the sort key. `blocker` is the member that gates the group.

    Every failed attempt counts in `errors`, so a group is never popped before its backoff ends.
    """

    key: GroupKey
    members: dict[tuple[str, str], QueuedPod] = msgspec.field(default_factory=dict)
    place: str = ""
    blocker: QueuedPod | None = None

    @property
    def awaits_victims(self) -> bool:
        """Whether its own preemption gates it. A new or updated member then changes nothing."""
        return self.blocker is not None and self.blocker.gating_plugin == DEFAULT_PREEMPTION

    @property
    def name(self) -> tuple[str, str]:
        """A name that no pod can have."""
        return self.key[0], f"podgroup/{self.key[1]}"


class GroupQueue(SchedulingQueue):
    """A queue whose `pop` may return a `QueuedGroup`. The caller then calls `take`, and `finish` after the attempt."""

    def __init__(self, *args: Any, pod_groups: PodGroups, **options: Any) -> None:
        super().__init__(*args, **options)
        self._pod_groups = pod_groups
        self._groups: dict[GroupKey, QueuedGroup] = {}
        self._group_of: dict[tuple[str, str], QueuedGroup] = {}
        self._listening: dict[GroupKey, tuple[int, QueuedPod | None]] = {}
        """The groups that cluster events can move, each with its rank in order of arrival and its blocker."""
        self._ranks = itertools.count()
        self._blockers = UnschedulablePods(lambda entry: entry)
        """Indexes the blockers of the listening groups that another plugin gates."""
        self._partial: set[GroupKey] = set()
        """The other listening groups: partial gangs in backoff."""

    # attempts

    def take(self, group: QueuedGroup) -> list[QueuedPod]:
        """Take the members of a popped group, in the order to place them in. They are then in flight."""
        self._in_flight.done(group.pod.uid)
        members = sorted(group.members.values(), key=attempt_order)
        group.members, group.place = {}, _POPPED
        now = self._clock()
        for entry in members:
            del self._group_of[entry.name]
            entry.attempts += 1
            if entry.first_attempt is None:
                entry.first_attempt = group.first_attempt
            note(entry, history.POPPED, now)
            self._in_flight.add(entry)
        return members

    def finish(self, group: QueuedGroup, *, failed: bool) -> None:
        """Requeue the members that are left after an attempt: after a backoff if it failed, otherwise at once."""
        group.place, group.backoff_until = "", None
        group.errors = group.errors + 1 if failed else 0
        if failed:
            group.timestamp = self._clock()
        self._review(group, incoming.SCHEDULE_ATTEMPT_FAILURE)

    # pods

    def add(self, pod: PodInfo) -> None:
        """Add a new pod, to its group if it has one."""
        if pod.group:
            self._join(self._new_entry(pod), incoming.UNSCHEDULED_POD_ADD.label)
        else:
            super().add(pod)

    def update(self, old: PodInfo, new: PodInfo, events: Iterable[ClusterEvent]) -> None:
        """Update a waiting pod. A member's update may ungate its group."""
        name = old.namespace, old.name
        group = self._group_of.get(name)
        if group is None:
            super().update(old, new, events)
            return
        self._renew(group.members[name], new)
        if group.place == _GATED and not group.awaits_victims:
            self._review(group, "UnscheduledPodUpdate", group.members[name])

    def add_unschedulable(self, entry: QueuedPod) -> None:
        """Requeue a pod after a failed attempt."""
        if not entry.pod.group:
            super().add_unschedulable(entry)
            return
        self._in_flight.done(entry.pod.uid)
        self._count_failure(entry)
        self._join(entry, incoming.SCHEDULE_ATTEMPT_FAILURE)

    def delete(self, pod: PodInfo) -> None:
        """Remove a pod that was deleted, or bound by another client."""
        super().delete(pod)
        group = self._group_of.pop((pod.namespace, pod.name), None)
        if group is not None:
            entry = group.members.pop((pod.namespace, pod.name))
            note(entry, history.DELETED, self._clock())
            if group.blocker is entry:
                group.blocker = None
            if group.members and group.place != _GATED:  # An admitted group stays so until its attempt.
                group.pod = next(iter(group.members.values())).pod
            else:
                self._review(group, "UnscheduledPodDelete")

    def activate(self, names: Iterable[tuple[str, str]]) -> None:
        """Move pods to the active queue; a member moves its whole group."""
        for name in names:
            group = self._group_of.get(name)
            if group is None:
                super().activate((name,))
            else:
                self._review(group, incoming.FORCE_ACTIVATE.label, force=True)

    # cluster events and timers

    def group_changed(self, key: GroupKey) -> None:
        """Handle a change to a PodGroup or a bound member. A group that was admitted stays so until its attempt."""
        group = self._groups.get(key)
        if group is None:
            return
        if (group.place == _GATED and not group.awaits_victims) or self._pod_groups.absence(key):
            self._review(group, _GROUP_CHANGE)
        elif group.place == _ACTIVE and group.timestamp and self._pod_groups.is_partial(key):
            self._move(group, _ACTIVE, _GROUP_CHANGE)

    def kind_changed(self, key: str) -> None:
        """Check all groups again if PodGroups became readable or unreadable."""
        if key == POD_GROUPS.key:
            for group in list(self._groups.values()):
                self._review(group, _GROUP_CHANGE, force=True)

    def move_all(
        self, event: ClusterEvent, old: object, new: object, *, only: Callable[[PodInfo], bool] | None = None
    ) -> None:
        """Requeue the pods and groups that an event may help."""
        reached = self._blockers.concerned(partial(self.hints.reach, event), changed_claim(event.resource, old, new))
        keys = [*self._partial, *(entry.pod.group_key for members in reached for entry in members.values())]
        for group in [self._groups[key] for key in sorted(keys, key=lambda key: self._listening[key][0])]:
            blocker = group.blocker
            if blocker is None:
                self._retry_early(group, event, old, new)
            elif is_wildcard(event) or any(matches(hint, event) for hint in blocker.gating_events):
                self._review(group, event.label)
        super().move_all(event, old, new, only=only)

    def flush_unschedulable(self) -> None:
        """Also check the groups that have been gated for too long."""
        super().flush_unschedulable()
        now = self._clock()
        for group in list(self._groups.values()):
            if group.place == _GATED and max(group.timestamp, group.flushed_at) < now - self.longest_unschedulable:
                group.flushed_at = now
                self._review(group, incoming.UNSCHEDULABLE_TIMEOUT.label)

    # contents

    def __len__(self) -> int:
        return sum(self.counts().values())

    def get(self, namespace: str, name: str) -> QueuedPod | None:
        """The entry of a pod, wherever it waits."""
        group = self._group_of.get((namespace, name))
        return super().get(namespace, name) if group is None else _described(group, group.members[namespace, name])

    def place_of(self, name: tuple[str, str]) -> str:
        """The queue that a pod, or its group, is in."""
        group = self._group_of.get(name)
        if group is None:
            return super().place_of(name)
        return "unschedulable" if group.place == _GATED else _listed(group)

    def backoff_until(self, entry: QueuedPod) -> float:
        """When the backoff of a pod, or of its group, ends."""
        return super().backoff_until(self._group_of.get(entry.name, entry))

    def pending(self) -> dict[str, list[QueuedPod]]:
        """All waiting pods by queue, with the members in place of each group."""
        places = {
            place: [entry for entry in entries if not isinstance(entry, QueuedGroup)]
            for place, entries in super().pending().items()
        }
        for group in self._groups.values():
            places[_listed(group)] += [_described(group, entry) for entry in group.members.values()]
        return places

    def counts(self) -> dict[str, int]:
        """How many pods wait in each queue."""
        counts = super().counts()
        for group in self._groups.values():
            counts[_listed(group)] += len(group.members) - (group.place in (_ACTIVE, _BACKOFF))
        return counts

    def gauges(self) -> tuple[dict[str, int], dict[tuple[str, ...], int]]:
        """Return the pods by queue, and the entities by queue and type."""
        pods, entities = super().gauges()
        groups: Counter[str] = Counter()
        for group in self._groups.values():
            listed, size = _listed(group), len(group.members)
            entities[listed, "pod"] -= size
            if group.place == _POPPED or self._pod_groups.absence(group.key):
                pods[listed] -= size
                pods[_POPPED if group.place == _POPPED else "incomplete"] += size
            else:
                groups[listed] += 1
        return pods, entities | {(place, "podgroup"): groups[place] for place in (_ACTIVE, _BACKOFF, _GATED)}

    def _all(self) -> Iterator[QueuedPod]:
        return (entry for entries in self.pending().values() for entry in entries)

    def _pods_of(self, entry: QueuedPod) -> Iterable[QueuedPod]:
        return entry.members.values() if isinstance(entry, QueuedGroup) else (entry,)

    # moving groups

    def _join(self, entry: QueuedPod, event: str) -> None:
        key = entry.pod.group_key
        group = self._groups.get(key)
        if group is None:  # After a failed binding cycle, the group takes over the member's backoff.
            failures = entry.errors or entry.rejections
            group = self._groups[key] = QueuedGroup(pod=entry.pod, key=key, timestamp=entry.timestamp, errors=failures)
        group.members[entry.name] = entry
        self._group_of[entry.name] = group
        if not group.awaits_victims:
            self._review(group, event, entry)

    def _review(self, group: QueuedGroup, event: str, changed: QueuedPod | None = None, *, force: bool = False) -> None:
        """Put a group where it now belongs. With `force`, it skips its backoff."""
        if group.place == _POPPED:
            return
        if not group.members:
            self._move(group, "", event)
            del self._groups[group.key]
            return
        first = next(iter(group.members.values()))
        group.pod = first.pod
        is_queued = group.place in (_ACTIVE, _BACKOFF)
        group.blocker = self._find_blocker(group, changed or first, everyone=not is_queued)
        if group.blocker is not None:
            self._move(group, _GATED, event)
            note(group.blocker, history.GATED, self._clock(), event=event, plugin=group.blocker.gating_plugin)
            self._note_rejectors(group.blocker)
        elif not is_queued or (force and group.place == _BACKOFF):
            self._move(group, _BACKOFF if not force and self._backoff.is_backing_off(group) else _ACTIVE, event)

    def _find_blocker(self, group: QueuedGroup, changed: QueuedPod, *, everyone: bool) -> QueuedPod | None:
        """Run PreEnqueue until a member is gated. The likeliest goes first, so a large gang fills in linear time."""
        if reason := self._pod_groups.absence(group.key):
            changed.gating_plugin, changed.gating_events, changed.last_message = GANG_SCHEDULING, (), reason
            return changed
        likeliest = group.blocker or changed
        if self._is_gated(likeliest):
            return likeliest
        others = reversed(group.members.values()) if everyone else ()
        return next((entry for entry in others if entry is not likeliest and self._is_gated(entry)), None)

    def _is_gated(self, entry: QueuedPod) -> bool:
        self._gates.run_pre_enqueue(entry)
        return entry.gated

    def _move(self, group: QueuedGroup, place: str, event: str) -> None:
        if group.place in (_ACTIVE, _BACKOFF):
            (self._active if group.place == _ACTIVE else self._backoff).remove(group.name)
        if place and place != group.place:
            self._incoming.count_group("unschedulable" if place == _GATED else place, event, len(group.members))
        group.place = place
        is_partial = place in (_ACTIVE, _BACKOFF) and self._pod_groups.is_partial(group.key)
        if place == _ACTIVE:
            if group.first_attempt is None:
                group.first_attempt = self._clock()
            if is_partial:  # Its scheduled members are useless until it is complete, so it precedes its equals.
                group.timestamp = 0.0
            self._active.push(group)
            self._ready.set()
        elif place == _BACKOFF:
            self._backoff.push(group)
        self._listen(group.key, group.blocker if place == _GATED else None, is_partial=place == _BACKOFF and is_partial)

    def _listen(self, key: GroupKey, blocker: QueuedPod | None, *, is_partial: bool) -> None:
        """Record which cluster events can move a group."""
        rank, previous = self._listening.pop(key, (next(self._ranks), None))
        self._partial.discard(key)
        if previous is not None:
            self._blockers.remove(previous.name)
        if is_partial:
            self._partial.add(key)
            self._listening[key] = rank, None
        elif blocker is not None and blocker.gating_events:
            self._blockers.add(blocker)
            self._listening[key] = rank, blocker

    def _retry_early(self, group: QueuedGroup, event: ClusterEvent, old: object, new: object) -> None:
        """End the backoff of a partial gang if an event may help it, before another pod takes the room."""
        now = self._clock()
        if now - group.flushed_at < _EARLY_RETRY or (isinstance(new, PodInfo) and new.group_key == group.key):
            return
        if any(e.rejectors and self.hints.strategy(e, event, old, new) != SKIP for e in group.members.values()):
            group.flushed_at = now
            self._move(group, _ACTIVE, event.label)

    def _move_to_active(
        self, entry: QueuedPod, event: str, strategy: Strategy | None, *, from_backoff: bool = False
    ) -> bool:
        if not isinstance(entry, QueuedGroup):
            return super()._move_to_active(entry, event, strategy, from_backoff=from_backoff)
        self._move(entry, _ACTIVE, event)
        return True

    def _store_if_gated(self, entry: QueuedPod, event: str, strategy: Strategy | None) -> bool:
        if not isinstance(entry, QueuedGroup):
            return super()._store_if_gated(entry, event, strategy)
        entry.gating_plugin, entry.unschedulable_plugins, entry.place = "", frozenset(), ""
        self._review(entry, event)
        return entry.place == _GATED


def attempt_order(entry: QueuedPod) -> tuple[int, int, float, str]:
    """Return the sort key for the order in which a group's members are placed."""
    return -entry.pod.priority, -entry.attempts, entry.timestamp, entry.pod.name


def _listed(group: QueuedGroup) -> str:
    """Return the queue that a group's members are listed in."""
    return _ACTIVE if group.place == _POPPED else group.place


def _described(group: QueuedGroup, entry: QueuedPod) -> QueuedPod:
    """Return a member after marking it as gated if its group is."""
    blocker = group.blocker
    if blocker is not None and blocker is not entry and entry.gating_plugin in ("", GANG_SCHEDULING):
        shared = blocker.gating_plugin == GANG_SCHEDULING
        entry.gating_plugin = GANG_SCHEDULING
        entry.last_message = ("" if shared else f"member {blocker.pod.key}: ") + blocker.last_message
    return entry
