"""Indexes the pods that name a PodGroup (backend/cache/podgroupstate.go)."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    from scheduler.cache.pods import PodInfo

GroupKey = tuple[str, str]
"""The namespace and name of a PodGroup."""


class Members:
    """The UIDs of a group's pods, as dicts to keep their order. `live` pods are neither terminating nor finished."""

    __slots__ = ("live", "succeeded", "terminating")

    def __init__(self) -> None:
        self.live: dict[str, None] = {}
        self.terminating: dict[str, None] = {}
        self.succeeded: dict[str, None] = {}


_NONE: Final = Members()


class GroupMembers:
    """The members of each group, whether or not its PodGroup exists."""

    __slots__ = ("_groups", "_keys")

    def __init__(self) -> None:
        self._groups: dict[GroupKey, Members] = {}
        self._keys: dict[str, GroupKey] = {}

    def __len__(self) -> int:
        return len(self._groups)

    def of(self, key: GroupKey) -> Members:
        """Return the members of a group. Do not modify them."""
        return self._groups.get(key, _NONE)

    def set(self, pod: PodInfo) -> None:
        """Add or update a pod that names a group. A failed pod is no member."""
        self.remove(pod.uid)
        if pod.phase == "Failed":
            return
        key = self._keys[pod.uid] = pod.group_key
        members = self._groups.get(key)
        if members is None:
            members = self._groups[key] = Members()
        if pod.phase != "Succeeded":
            (members.terminating if pod.terminating else members.live)[pod.uid] = None
        else:
            members.succeeded[pod.uid] = None

    def remove(self, uid: str) -> None:
        """Remove a pod, if it is a member."""
        key = self._keys.pop(uid, None)
        if key is None:
            return
        members = self._groups[key]
        for uids in (members.live, members.terminating, members.succeeded):
            uids.pop(uid, None)
        if not (members.live or members.terminating or members.succeeded):
            del self._groups[key]
