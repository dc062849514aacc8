"""Tracks the members of each group, which of them have a node, and the group's place in the queue."""

from __future__ import annotations

import math
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Final

from scheduler.contrib.coscheduling.pod_group import LABEL, POD_GROUPS, GroupKey, PodGroup
from scheduler.sdk import parse_time

if TYPE_CHECKING:
    from scheduler.sdk import Handle, PodInfo
    from scheduler.sdk.groups import GroupMember

_TICK: Final = 1e-6


def group_of(pod: PodInfo) -> GroupKey | None:
    """Return the group that a pod's label names, or None."""
    name = pod.shape.labels.get(LABEL)
    return (pod.namespace, name) if name else None


@dataclass(slots=True)
class Prospect:
    """Why evictions cannot bring a group to its quorum, or "" if they might.

    Each member uses it once, before `until`. While it `stands`, it is not replaced; `asked_again` notes the need.
    """

    reason: str
    until: float
    used_by: set[str] = field(default_factory=set)
    stands: bool = False
    asked_again: bool = False


@dataclass(slots=True, eq=False)
class Gang:
    """The pods with one group's label, by UID. The PodGroup need not exist.

    - `members`: the unfinished pods that are not terminating. `gated` have scheduling gates.
    - `placed`: the members that are bound or have passed Permit. `waiting` were told to wait there.
    - `failed_at`: the time of the last failure, unless the group has reached its quorum since.
    - `last_misfit`: the last member that fitted nowhere while others waited, and how many had a node then.
    - `resources_checked_until`: when a successful check of minResources expires.
    - `prospect`: the last check of whether preemption can help, unless the members or minMember have changed since.
    """

    members: dict[str, GroupMember] = field(default_factory=dict)
    succeeded: dict[str, GroupMember] = field(default_factory=dict)
    gated: set[str] = field(default_factory=set)
    placed: set[str] = field(default_factory=set)
    waiting: set[str] = field(default_factory=set)
    failed_at: float | None = None
    last_misfit: tuple[str, int] | None = None
    backoff_until: float = -math.inf
    resources_checked_until: float = -math.inf
    prospect: Prospect | None = None

    def quorum(self, min_member: int, uid: str) -> int:
        """Return how many unfinished members need a node before the member `uid` may be bound.

        A Job does not replace its succeeded pods, so they count for its other pods if there would never be enough
        otherwise. They do not count once the group has finished, so that its next run is a whole gang again.
        """
        if len(self.members) >= min_member or not 0 < len(self.succeeded) < min_member:
            return min_member
        owner = self.members[uid].owner if uid in self.members else ""
        return min_member - sum(1 for done in self.succeeded.values() if owner and done.owner == owner)

    def pending(self) -> list[str]:
        """Return the "namespace/name" of the members without a node."""
        uids = self.members.keys() - self.placed - self.waiting
        return sorted(f"{self.members[uid].namespace}/{self.members[uid].name}" for uid in uids)


class Gangs:
    """All gangs. The instances of the plugin share one, because the profiles share one queue."""

    def __init__(self, handle: Handle) -> None:
        self._handle = handle
        self._gangs: dict[GroupKey, Gang] = {}
        self._groups: dict[GroupKey, tuple[float, int]] = {}
        """The creation time and minMember of each PodGroup."""
        self._latest = 0.0
        self._started = False
        handle.watched(POD_GROUPS).subscribe(self._on_group)
        handle.pod_index.subscribe(LABEL, self._on_member)
        self._started = True

    def __getitem__(self, key: GroupKey) -> Gang:
        """Return a gang. One without members is not stored."""
        return self._gangs.get(key) or Gang()

    def rank(self, key: GroupKey) -> tuple[bool, float] | None:
        """Return whether a group is not partly bound, and its time in the queue; None if it has no PodGroup."""
        if key not in self._groups:
            return None
        created, min_member = self._groups[key]
        gang = self[key]
        partly_bound = 0 < len(gang.placed) < min_member
        return not partly_bound, created if gang.failed_at is None else gang.failed_at

    def time_of(self, pod: PodInfo, first_attempt: float) -> float:
        """Return the queue time of a pod without a PodGroup. A simulation's clock can be behind its creation."""
        self._latest = max(self._latest, pod.created)
        return max(first_attempt, pod.created)

    def mark_failed(self, key: GroupKey) -> None:
        """Put a group behind the others of its priority, and have its minResources checked again."""
        gang = self[key]
        # Creation times come from the API server's clock, which may be ahead of the queue's.
        gang.failed_at = self._latest = max(self._handle.clock(), self._latest + _TICK)
        gang.resources_checked_until = -math.inf

    def reorder(self, key: GroupKey) -> None:
        """Apply a group's rank to its queued members."""
        if self._started and (pending := self[key].pending()):
            self._handle.reorder(pending)

    def _on_group(self, old: PodGroup | None, new: PodGroup | None) -> None:
        if (group := new or old) is None:
            return
        meta = group.metadata
        key = meta.namespace, meta.name
        before = self.rank(key)
        resized = old is None or new is None or old.spec.min_member != new.spec.min_member
        if resized and self._drop_prospect(key):  # The plugins that rejected the members do not watch PodGroups.
            self._handle.activate(self[key].pending())
        if new is None:
            self._groups.pop(key, None)
        else:
            created = parse_time(meta.creation_timestamp) if meta.creation_timestamp else 0.0
            self._groups[key] = created, new.spec.min_member
            self._latest = max(self._latest, created)
        if self.rank(key) != before:
            self.reorder(key)

    def _on_member(self, old: GroupMember | None, new: GroupMember | None) -> None:
        keys = {(member.namespace, member.group) for member in (old, new) if member is not None}
        before = {key: self.rank(key) for key in keys}
        if old is not None:
            self._remove(old, keep_place=new is not None and new.group == old.group and not new.succeeded)
        if new is not None:
            self._add(new)
        for key in keys:
            self._drop_prospect(key)
            if not (self[key].members or self[key].succeeded):
                del self._gangs[key]
            elif self.rank(key) != before[key]:
                self.reorder(key)

    def _drop_prospect(self, key: GroupKey) -> bool:
        """Invalidate the group's preemption check. Return whether that discarded a refusal."""
        gang = self[key]
        prospect = gang.prospect
        if prospect is not None and prospect.stands:
            prospect.asked_again = True
            return False
        gang.prospect = None
        return prospect is not None and bool(prospect.reason)

    def _remove(self, member: GroupMember, *, keep_place: bool) -> None:
        gang, uid = self._gangs[member.namespace, member.group], member.uid
        gang.members.pop(uid, None)
        gang.succeeded.pop(uid, None)
        gang.gated.discard(uid)
        if not keep_place:
            gang.placed.discard(uid)
            gang.waiting.discard(uid)

    def _add(self, member: GroupMember) -> None:
        key, uid = (member.namespace, member.group), member.uid
        gang = self._gangs[key] = self[key]
        if member.succeeded:
            gang.succeeded[uid] = member
            if self._started and key in self._groups and len(gang.members) < self._groups[key][1]:
                self._handle.activate(gang.pending())  # Their quorum may have dropped, which no event reports.
            return
        gang.members[uid] = member
        if member.gated:
            gang.gated.add(uid)
        if member.node:
            gang.placed.add(uid)
            gang.waiting.discard(uid)
