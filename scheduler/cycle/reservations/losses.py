"""Finds the pods and gangs that have lost room to another scheduler's pods which are behind them in the queue order."""

from __future__ import annotations

from collections import Counter, deque
from itertools import islice
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.concurrency.suspension import checkpoint
from scheduler.cycle.reservations.holds import holder_of
from scheduler.cycle.reservations.room import could_use, own_plugins
from scheduler.cycle.rivals.contention import free_places, places_on
from scheduler.cycle.rivals.pending import Rivals
from scheduler.framework.status import PluginError

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.reservations.holds import Holder
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.framework.runtime.profile import Profile

_GATHER: Final = 0.2
"""Seconds for which binds are collected before a review, since a gang loses several places at once."""
_MOST_TAKERS: Final = 256
_MOST_HOLDERS: Final = 256
_MOST_SHAPES: Final = 16
_MORE_NODES: Final = 16
"""A review's cost is bounded: for each namespace, it considers this many holders and kinds of pod, and for each of
those this many nodes more than it needs."""


class Loser(NamedTuple):
    """A pod, or a gang and its largest waiting member. It needs `places` at once, and has lost room on `nodes`."""

    holder: Holder
    pod: PodInfo
    places: int
    nodes: list[str]


def queue_order(pod: PodInfo) -> tuple[int, float]:
    """Return a key that sorts pods as kube-scheduler's queue does: by priority, then by age."""
    return -pod.priority, pod.created


def places_needed(scheduler: Scheduler, holder: Holder, pod: PodInfo) -> int:
    """Return how many pods of a holder must find room at once, or 0 if it waits for something else."""
    groups = scheduler.group_schedulers.get(holder.api_group)
    if groups is None:
        return int(not holder.api_group and pod.scheduler_name in scheduler.profiles)
    try:
        return groups.missing_members(pod) if groups.own_profile() or pod.scheduler_name in scheduler.profiles else 0
    except PluginError:  # The group is invalid, which its pods' attempts report.
        return 0


def profile_of(scheduler: Scheduler, holder: Holder, pod: PodInfo) -> Profile:
    """Return the profile that places the pod of a holder that needs places."""
    groups = scheduler.group_schedulers.get(holder.api_group)
    return (None if groups is None else groups.own_profile()) or scheduler.profiles[pod.scheduler_name]


class Losses:
    """Collects other schedulers' binds, and works out which waiting pods that room would have served.

    Another scheduler often binds before Berth has tried its own pod, so most losses are found by taking the new pods
    off their nodes in a trial. That frees no devices: a pod with claims has lost only if its bind was stopped.
    """

    def __init__(self, scheduler: Scheduler, clock: Callable[[], float]) -> None:
        self._scheduler = scheduler
        self._state = scheduler.state
        self._clock = clock
        self._takers: deque[str] = deque(maxlen=_MOST_TAKERS)
        self._stopped: deque[str] = deque(maxlen=_MOST_TAKERS)
        self._since = 0.0

    @property
    def due(self) -> bool:
        """Whether `review` has work."""
        return bool(self._takers) and self._clock() >= self._since + _GATHER

    def rival_bound(self, pod: PodInfo) -> None:
        """Note that another scheduler has bound a pod."""
        if not self._takers:
            self._since = self._clock()
        self._takers.append(pod.uid)

    def bind_stopped(self, uid: str) -> None:
        """Note that a pod lost its room while it yielded."""
        self._stopped.append(uid)

    def review(self) -> Iterator[Loser]:
        """Yield the losers of the binds since the last review, the first ones of each namespace."""
        if not self.due:
            return
        takers = [pod for pod in map(self._state.pods.get, self._takers) if pod is not None]
        stopped = set(self._stopped)
        self._takers.clear()
        self._stopped.clear()
        considered, verdicts = Counter[str](), dict[str, dict[object, bool]]()
        for holder, pods in self._waiting(max(map(queue_order, takers))).items() if takers else ():
            pod = max(pods, key=lambda one: sorted(one.usage.requests.items()))
            considered[pod.namespace] += 1
            if considered[pod.namespace] > _MOST_HOLDERS or not (places := places_needed(self._scheduler, holder, pod)):
                continue
            checkpoint()
            taken: dict[str, list[PodInfo]] = {}
            for taker in takers:
                if queue_order(taker) > queue_order(pod):
                    taken.setdefault(taker.node_name, []).append(taker)
            loser, known = Loser(holder, pod, places, list(taken)), verdicts.setdefault(pod.namespace, {})
            key = pod.shape.shared, pod.scheduler_name, places, sum(map(len, taken.values()))
            if key not in known and len(known) < _MOST_SHAPES:
                known[key] = self._would_have_fit(loser, taken)
            if taken and (known.get(key) or any(one.uid in stopped for one in pods)):
                yield loser

    def _waiting(self, last: tuple[int, float]) -> dict[Holder, list[PodInfo]]:
        """Return Berth's rejected pods that are ahead of the position `last`, by holder and in the queue's order."""
        state, own = self._state, self._scheduler.recorders
        pods = [
            pod
            for pod in state.pending
            if pod.scheduler_name in own
            and pod.scheduled_condition is not None
            and queue_order(pod) < last
            and not (pod.gates or pod.terminating or state.is_assumed(pod.uid) or state.nominations.node_of(pod.uid))
        ]
        waiting: dict[Holder, list[PodInfo]] = {}
        for pod in sorted(pods, key=queue_order):
            checkpoint()
            waiting.setdefault(holder_of(self._scheduler, pod), []).append(pod)
        return waiting

    def _would_have_fit(self, loser: Loser, taken: dict[str, list[PodInfo]]) -> bool:
        state, pod = self._state, loser.pod
        profile = profile_of(self._scheduler, loser.holder, pod)
        plugins, lost = own_plugins(profile), 0
        for node, takers in islice(taken.items(), loser.places + _MORE_NODES):
            checkpoint()
            if not could_use(state, profile, pod, node, leaving=takers, by=plugins):
                continue
            row = state.nodes.rows[node]
            if not could_use(state, profile, pod, node, leaving=(), by=plugins):
                lost += places_on(state, pod, row, without=takers)
            elif loser.places > 1:
                lost += places_on(state, pod, row, without=takers) - places_on(state, pod, row)
            if lost >= loser.places:
                return True
        return lost > 0 and lost + free_places(state.nodes, Rivals(pod, fresh=False)) >= loser.places
