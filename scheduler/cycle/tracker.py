"""Tracks the latest version of each unscheduled pod that the API server reported."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Iterator

    from scheduler.cache.pods import PodInfo


class UnscheduledPods:
    """The unassigned pods of this scheduler's profiles, indexed by UID and by name."""

    __slots__ = ("_by_uid", "_uids")

    def __init__(self) -> None:
        self._by_uid: dict[str, PodInfo] = {}
        self._uids: dict[tuple[str, str], str] = {}

    def __len__(self) -> int:
        return len(self._by_uid)

    def __iter__(self) -> Iterator[PodInfo]:
        return iter(self._by_uid.values())

    def get(self, uid: str) -> PodInfo | None:
        """Return a pod's latest record, or None if it is deleted, bound, or belongs to another scheduler."""
        return self._by_uid.get(uid)

    def find(self, namespace: str, name: str) -> PodInfo | None:
        """Return the latest record of the pod with this name, or None."""
        return self._by_uid.get(self._uids.get((namespace, name), ""))

    def has_name(self, namespace: str, name: str) -> bool:
        """Return whether a pod has this name, whatever its UID."""
        return (namespace, name) in self._uids

    def set(self, pod: PodInfo) -> None:
        """Add or update a pod."""
        self._by_uid[pod.uid] = pod
        self._uids[pod.namespace, pod.name] = pod.uid

    def remove(self, uid: str) -> PodInfo | None:
        """Remove a deleted or bound pod. Return its last record, or None."""
        pod = self._by_uid.pop(uid, None)
        if pod is not None and self._uids.get((pod.namespace, pod.name)) == uid:
            del self._uids[pod.namespace, pod.name]
        return pod
