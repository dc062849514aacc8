"""The active queue, in which the pods of costly accounts wait for their turn."""

from __future__ import annotations

from itertools import chain
from typing import TYPE_CHECKING, Any

from scheduler.queue.heap import PodHeap
from scheduler.queue.throttle import account_of

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from scheduler.queue.entry import QueuedPod
    from scheduler.queue.throttle import Account, Throttle


class ActiveQueue(PodHeap):
    """A heap that sets the pods of costly accounts aside. Only `pop`, `peek` and `ready` treat them differently.

    `on_throttled` is called with each pod that is set aside.
    """

    __slots__ = ("_accounts", "_on_throttled", "_throttle", "throttled")

    def __init__(
        self, key: Callable[[QueuedPod], Any], throttle: Throttle, on_throttled: Callable[[QueuedPod], None]
    ) -> None:
        super().__init__(key)
        self._throttle = throttle
        self._on_throttled = on_throttled
        self._accounts: dict[tuple[str, str], Account] = {}
        self.throttled: dict[Account, PodHeap] = {}
        """The pods that are set aside. No heap is empty, and every account is costly."""

    def __len__(self) -> int:
        return len(self._marks) + len(self._accounts)

    def __iter__(self) -> Iterator[QueuedPod]:
        return chain(super().__iter__(), *self.throttled.values())

    @property
    def ready(self) -> int:
        """How many pods may be popped now. It includes throttled pods that `pop` has yet to set aside."""
        return len(self._marks) + (len(self._accounts) if self._accounts and not self._throttle.resting else 0)

    def get(self, name: tuple[str, str]) -> QueuedPod | None:
        """The entry of that name, or None."""
        account = self._accounts.get(name)
        return super().get(name) if account is None else self.throttled[account].get(name)

    def push(self, entry: QueuedPod) -> None:
        """Add an entry, or reposition it after its key changed."""
        if not self._throttle.costly:
            super().push(entry)
            return
        self.remove(entry.name)
        if not self._set_aside(entry):
            super().push(entry)

    def remove(self, name: tuple[str, str]) -> QueuedPod | None:
        """Remove and return an entry, or None."""
        account = self._accounts.pop(name, None)
        if account is None:
            return super().remove(name)
        entry = self.throttled[account].remove(name)
        if not self.throttled[account]:
            del self.throttled[account]
        return entry

    def pop(self) -> QueuedPod | None:
        """Remove and return the first entry that the throttle admits, or None.

        Costly accounts take turns. Unless they are demoted, a pod in its turn keeps its place among the other pods.
        """
        throttle = self._throttle
        if not throttle.costly:
            return super().pop()
        while (first := self.peek()) is not None and self._set_aside(first):
            super().pop()
        if not throttle.resting and (first is None or not throttle.demoted):
            for account in throttle.costly:
                entry = self.throttled[account].peek() if account in self.throttled else None
                if entry is not None and (first is None or not self._key(first) < self._key(entry)):
                    return self.remove(entry.name)
        return super().pop()

    def must_wait(self, entry: QueuedPod) -> bool:
        """Return whether a pod's account is costly and resting."""
        throttle = self._throttle
        return bool(throttle.costly) and account_of(entry.pod) in throttle.costly and throttle.resting

    def _set_aside(self, entry: QueuedPod) -> bool:
        account = account_of(entry.pod)
        if account not in self._throttle.costly:
            return False
        if account not in self.throttled:
            self.throttled[account] = PodHeap(self._key)
        self.throttled[account].push(entry)
        self._accounts[entry.name] = account
        self._on_throttled(entry)
        return True
