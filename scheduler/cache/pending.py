"""The pods of all schedulers that have no node yet."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.cache.pods import PodSubscribers

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from scheduler.cache.pods import PodInfo


class PendingPods:
    """The unbound pods by UID, as the API server reports them. An assumed pod stays here until it is bound."""

    __slots__ = ("_by_uid", "_subscribers")

    def __init__(self) -> None:
        self._by_uid: dict[str, PodInfo] = {}
        self._subscribers = PodSubscribers()

    def __iter__(self) -> Iterator[PodInfo]:
        return iter(self._by_uid.values())

    def get(self, uid: str) -> PodInfo | None:
        """Return a pending pod, or None."""
        return self._by_uid.get(uid)

    def set(self, pod: PodInfo) -> None:
        """Add or replace a pod."""
        self.remove(pod.uid)
        self._by_uid[pod.uid] = pod
        if self._subscribers:
            self._subscribers.notify(pod, 1)

    def remove(self, uid: str) -> None:
        """Remove a pod, if it is there."""
        if (pod := self._by_uid.pop(uid, None)) is not None and self._subscribers:
            self._subscribers.notify(pod, -1)

    def subscribe(self, method: Callable[[PodInfo, int], None]) -> None:
        """Call a bound method for each present, added and removed pod, as `PodTable.subscribe` does."""
        self._subscribers.add(method, self)
