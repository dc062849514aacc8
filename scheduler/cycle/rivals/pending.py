"""Follows the pending pods of other schedulers, and selects those that may be bound at any moment."""

from __future__ import annotations

import math
from collections import OrderedDict
from typing import TYPE_CHECKING, Any, Final

from scheduler.cache.shapes import PinnedShape
from scheduler.config.types import DEFAULT_SCHEDULER_NAME

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable, Iterable, Iterator

    from scheduler.cache.pods import PodInfo

REACTION: Final = 1.0
"""Seconds in which a scheduler is expected to retry a pod that fits again, or to show that it exists."""
LINGER: Final = 0.04
"""Seconds for which a pod waits for a rival that is not there yet, if one came within the last `REACTION`."""
YIELDING: Final = "Yielding"
"""The reason in the PodScheduled condition of a Berth pod that has a node, but waits for another scheduler."""
_RECENT_KINDS: Final = 2
_STALLED_FOR: Final = 60.0


class Rivals:
    """Equivalent pending pods of another scheduler. `pod` is one of them.

    They are `fresh` until their scheduler binds them or marks them as not scheduled. `last_bound` is when it last
    bound one. `yielding` pods are fresh ones of another Berth release that wait for their own rivals. `memo` is for the
    reader's caches.
    """

    __slots__ = ("count", "fresh", "key", "last_bound", "memo", "pin", "pod", "uids", "yielding")

    def __init__(self, pod: PodInfo, *, fresh: bool) -> None:
        shape = pod.shape.shared
        self.pod = pod
        self.fresh = fresh
        chosen = pod.nominated_node_name if fresh else ""  # Its binding cycle waits, as for a volume.
        self.pin = shape.node_name if isinstance(shape, PinnedShape) else chosen
        self.yielding = fresh and _is_yielding(pod)
        self.key: Hashable = shape.body, pod.scheduler_name, pod.priority, self.yielding
        self.count = 0
        self.uids: set[str] = set()
        self.last_bound = -math.inf
        self.memo: dict[str, Any] = {}


class PendingRivals:
    """The pending pods of other schedulers.

    A pod that stays fresh for `timeout` seconds is ignored from then on. So are the other pods of its scheduler and
    namespace, until one of them settles: the scheduler is down, or the tenant's pods never reach it.
    `version` increases whenever the result of `candidates` may have grown, or a node may have less room.
    """

    def __init__(self, timeout: float, clock: Callable[[], float], linger: float = LINGER) -> None:
        self._timeout = timeout
        self._linger = linger
        self._clock = clock
        self.version = 0
        self._pods: dict[str, Rivals | None] = {}
        """By UID. None marks a pod that is ignored."""
        self._fresh: dict[str, dict[Hashable, Rivals]] = {}
        self._unschedulable: dict[str, dict[Hashable, Rivals]] = {}
        """Both by the node that the pods are pinned to, or "", and then by key."""
        self._expiry: OrderedDict[str, float] = OrderedDict()
        self._stalled: OrderedDict[tuple[str, str], float] = OrderedDict()
        self._freed: OrderedDict[str, float] = OrderedDict()
        """When the entries of these three expire, earliest first: fresh pods, stalled tenants, nodes with new room."""
        self._expected: dict[Hashable, Rivals] = {}
        """One pod of each kind that arrived last. Pods tend to come together, so more are expected for a while."""
        self._expected_until = -math.inf
        self._alive = {DEFAULT_SCHEDULER_NAME}

    @property
    def idle(self) -> bool:
        """Whether no node has any candidates."""
        return not self._fresh and not self._freed and not self._expected

    @property
    def exist(self) -> bool:
        """Whether any pod is fresh or unschedulable."""
        return bool(self._fresh or self._unschedulable)

    def __contains__(self, uid: str) -> bool:
        return uid in self._pods

    def set(self, pod: PodInfo, *, age: float = 0.0) -> None:
        """Add or update a pending pod. `age` is how many seconds it has been pending already."""
        self._expire()
        condition, known = pod.scheduled_condition, self._pods.get(pod.uid)
        if pod.terminating or pod.gates:
            self.remove(pod.uid)
        elif _is_yielding(pod):
            if known is None or not known.yielding:
                self.remove(pod.uid, settled_by=pod)
                self._add(pod, fresh=True)
                self._expiry[pod.uid] = self._clock() + self._timeout
        elif condition is not None and condition.status == "False" and condition.reason != "SchedulingGated":
            if known is None or known.fresh or known.pod.shape is not pod.shape:
                self.remove(pod.uid, settled_by=pod if pod.uid in self._pods else None)
                self._add(pod, fresh=False)
        elif pod.uid not in self._pods and age >= self._timeout:
            self._pods[pod.uid] = None
        elif pod.uid not in self._pods:
            self._add(pod, fresh=True)
            self._expiry[pod.uid] = self._clock() + self._timeout
            self._expect_more(pod)
        elif known is not None and known.fresh and pod.nominated_node_name not in ("", known.pin):
            self._leave_index(known, pod.uid)
            self._add(pod, fresh=True)

    def bound(self, pod: PodInfo) -> None:
        """Remove a known pod that its scheduler has bound."""
        self._expire()
        if (rivals := self._pods[pod.uid]) is not None:
            rivals.last_bound = self._clock()
        self.remove(pod.uid, settled_by=pod)

    def remove(self, uid: str, *, settled_by: PodInfo | None = None) -> None:
        """Remove a pod, if it is known. `settled_by` is its new record if its scheduler has decided about it."""
        if settled_by is not None:
            self._alive.add(settled_by.scheduler_name)
            self._stalled.pop((settled_by.scheduler_name, settled_by.namespace), None)
            self.version += 1
        self._expiry.pop(uid, None)
        if (rivals := self._pods.pop(uid, None)) is not None:
            self._leave_index(rivals, uid)

    def _leave_index(self, rivals: Rivals, uid: str) -> None:
        rivals.count -= 1
        rivals.uids.discard(uid)
        if not rivals.count:
            index = self._fresh if rivals.fresh else self._unschedulable
            del index[rivals.pin][rivals.key]
            if not index[rivals.pin]:
                del index[rivals.pin]

    def room_freed(self, node: str) -> None:
        """Note that a node has new room, for which other schedulers may retry their unschedulable pods."""
        if self._unschedulable:
            self._expire()
            _renew(self._freed, node, self._clock() + self._timeout)
            self.version += 1

    def candidates(self, node: str, waited: float, *, opening: bool = False) -> Iterator[Rivals]:
        """Yield the pods that may be bound at any moment, for a pod that has yielded on `node` for `waited` seconds.

        Anyone can name a scheduler that does not exist, so one that has settled no pod yet gets only `REACTION`.
        A node is `opening` if it is about to get new room.
        """
        self._expire()
        if waited < self._linger:
            yield from (rivals for rivals in self._expected.values() if rivals.key not in self._fresh.get("", ()))
        for pin in (node, ""):
            for rivals in self.fresh_on(pin):
                name = rivals.pod.scheduler_name
                if (name in self._alive or waited < REACTION) and (name, rivals.pod.namespace) not in self._stalled:
                    yield rivals
            if opening:
                yield from self.unschedulable_on(pin)
            elif node in self._freed:
                freed, recently = self._freed[node] - self._timeout, self._clock() - REACTION
                retried = self.unschedulable_on(pin)
                yield from (rivals for rivals in retried if max(freed, rivals.last_bound) > recently)

    def unschedulable(self) -> Iterator[Rivals]:
        """Yield the pods that their scheduler has rejected, and that it retries when there is new room."""
        for by_key in self._unschedulable.values():
            yield from by_key.values()

    def fresh_on(self, node: str) -> Iterable[Rivals]:
        """Return the fresh pods that are pinned to a node, or to none if it is ""."""
        return self._fresh.get(node, {}).values()

    def unschedulable_on(self, node: str) -> Iterable[Rivals]:
        """Return the unschedulable pods that are pinned to a node, or to none if it is ""."""
        return self._unschedulable.get(node, {}).values()

    def on(self, node: str) -> Iterator[Rivals]:
        """Yield all pods that are not pinned to another node."""
        self._expire()
        for pin in (node, ""):
            yield from self.unschedulable_on(pin)
            yield from self.fresh_on(pin)

    def _add(self, pod: PodInfo, *, fresh: bool) -> None:
        rivals = Rivals(pod, fresh=fresh)
        index = self._fresh if fresh else self._unschedulable
        rivals = self._pods[pod.uid] = index.setdefault(rivals.pin, {}).setdefault(rivals.key, rivals)
        rivals.count += 1
        rivals.uids.add(pod.uid)
        self.version += 1

    def _expect_more(self, pod: PodInfo) -> None:
        expected = Rivals(pod, fresh=True)
        if self._linger and not expected.pin:
            expected.count = 1
            self._expected[expected.key] = self._expected.pop(expected.key, expected)
            if len(self._expected) > _RECENT_KINDS:
                del self._expected[next(iter(self._expected))]
            self._expected_until = self._clock() + REACTION

    def _expire(self) -> None:
        now = self._clock()
        if now >= self._expected_until:
            self._expected.clear()
        for uid, until in _pop_expired(self._expiry, now):
            rivals = self._pods[uid]
            assert rivals is not None
            self.remove(uid)
            self._pods[uid] = None
            if rivals.pod.scheduler_name in self._alive and not rivals.pin:
                _renew(self._stalled, (rivals.pod.scheduler_name, rivals.pod.namespace), until + _STALLED_FOR)
        if _pop_expired(self._stalled, now):
            self.version += 1
        _pop_expired(self._freed, now)


def _is_yielding(pod: PodInfo) -> bool:
    condition = pod.scheduled_condition
    return condition is not None and condition.status == "False" and condition.reason == YIELDING


def _renew(deadlines: OrderedDict[Any, float], key: Hashable, until: float) -> None:
    deadlines[key] = until
    deadlines.move_to_end(key)


def _pop_expired(deadlines: OrderedDict[Any, float], now: float) -> list[tuple[Any, float]]:
    expired = []
    while deadlines and next(iter(deadlines.values())) <= now:
        expired.append(deadlines.popitem(last=False))
    return expired
