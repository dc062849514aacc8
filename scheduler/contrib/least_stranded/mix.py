"""Counts the running and pending pods by shape. The counts depend only on the pods that exist now."""

from __future__ import annotations

from bisect import bisect_left, insort
from typing import TYPE_CHECKING, Final

from scheduler import sdk
from scheduler.contrib.least_stranded.shapes import Shape, claim_keys, claims_of, mix_shape
from scheduler.sdk.devices import CLAIMS

if TYPE_CHECKING:
    from scheduler.sdk.devices import ResourceClaim

LEADING: Final = 48
"""The number of shapes that are scored."""
_MAX_COUNT: Final = 8
"""An amount counts up to this in a shape's rank, because some resources are measured in megabytes."""


class Entry:
    """A shape with its number of `pods`, the `eligible` nodes for them, and the exact milli-`cpu` of one of them."""

    __slots__ = ("cpu", "eligible", "pods", "shape")

    def __init__(self, shape: Shape, pod: sdk.PodInfo) -> None:
        self.shape = shape
        self.eligible = sdk.EligibleNodes(pod.shape.pod)
        self.cpu = pod.usage.requests.get("cpu", 0)
        self.pods = 0

    @property
    def rank(self) -> tuple[int, Shape]:
        """The sort key: larger demand first. It changes only when the demand doubles, so the leaders rarely do."""
        return -(self.pods * min(*self.shape.counts, _MAX_COUNT)).bit_length(), self.shape


class Mix:
    """The shapes of all schedulers' pods that need devices. Events are noted, and applied by `leaders`."""

    def __init__(self, handle: sdk.Handle) -> None:
        self._state = handle.state
        self._entries: dict[Shape, Entry] = {}
        self._ranked: list[tuple[int, Shape]] = []
        self._leaders: list[Entry] | None = None
        self._counted: dict[str, Entry] = {}
        self._changed: set[str] = set()
        self._users: dict[tuple[str, str], list[str]] = {}
        """The UIDs of the pods that name each claim, once for each of their records."""
        handle.state.pods.subscribe(self._on_pod)
        handle.state.pending.subscribe(self._on_pod)
        handle.watched(CLAIMS).subscribe(self._on_claim)

    def leaders(self) -> list[Entry]:
        """Return the entries with the most demand, in the order of their shapes."""
        for uid in self._changed:
            self._recount(uid)
        self._changed.clear()
        if self._leaders is None:
            self._leaders = [self._entries[shape] for shape in sorted(shape for _, shape in self._ranked[:LEADING])]
        return self._leaders

    def _on_pod(self, pod: sdk.PodInfo, sign: int) -> None:
        for key in claim_keys(pod):
            if sign > 0:
                self._users.setdefault(key, []).append(pod.uid)
            else:
                self._users[key].remove(pod.uid)
                if not self._users[key]:
                    del self._users[key]
        if sign > 0 or pod.uid in self._counted or self._find(pod.uid) is not None:
            self._changed.add(pod.uid)
        else:  # A standby replica never scores, and must not collect the UIDs of deleted pods.
            self._changed.discard(pod.uid)

    def _on_claim(self, old: ResourceClaim | None, new: ResourceClaim | None) -> None:
        claim = new or old
        if claim is not None and (old is None or new is None or old.metadata.uid != new.metadata.uid):
            self._changed.update(self._users.get((claim.metadata.namespace, claim.metadata.name), ()))

    def _find(self, uid: str) -> sdk.PodInfo | None:
        return self._state.pods.get(uid) or self._state.pending.get(uid)

    def _recount(self, uid: str) -> None:
        pod, old = self._find(uid), self._counted.get(uid)
        shape = None if pod is None else mix_shape(pod, claims_of(pod, self._state))
        if old is not None:
            if old.shape == shape:
                return
            self._add(self._counted.pop(uid), -1)
        if pod is not None and shape is not None:
            if shape not in self._entries:
                self._entries[shape] = Entry(shape, pod)
            self._counted[uid] = self._entries[shape]
            self._add(self._counted[uid], 1)

    def _add(self, entry: Entry, pods: int) -> None:
        before = entry.rank
        entry.pods += pods
        if entry.rank == before:
            return
        self._leaders = None
        if before[0]:
            del self._ranked[bisect_left(self._ranked, before)]
        if entry.pods:
            insort(self._ranked, entry.rank)
        else:
            del self._entries[entry.shape]
