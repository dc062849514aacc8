"""Lifts a reservation for another scheduler's pod of higher priority that needs the node."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.concurrency.suspension import checkpoint
from scheduler.cycle.reservations.room import COMMON_FILTERS, could_use
from scheduler.cycle.rivals.contention import MOST_KINDS, needs_devices, tolerates_reservation
from scheduler.framework.names import DYNAMIC_RESOURCES

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterator, Mapping

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.rivals.pending import Rivals
    from scheduler.cycle.rivals.yielding import Yielding
    from scheduler.cycle.scheduler import Scheduler

OFFER: Final = 5.0
"""Seconds for which a node stays open to a pod that is neither bound nor nominated to it."""
REST: Final = 30.0
"""Seconds for which pods get no offer after one of their kind has left one unused."""


class _Offer(NamedTuple):
    kind: Hashable
    pending: int
    """How many pods of its kind were pending."""
    until: float


class Offers:
    """The reserved nodes that are open. A pod needs a node if it fits there now, if need be by preempting.

    The other scheduler may have a reason to reject the node that Berth cannot see. An offer therefore ends, or one
    pod that can never be placed would open all nodes to the pods of lower priority.
    """

    def __init__(self, scheduler: Scheduler, yielding: Yielding) -> None:
        self._scheduler = scheduler
        self._state = scheduler.state
        self._yielding = yielding
        self._offers: dict[str, _Offer] = {}
        self._resting: dict[Hashable, float] = {}

    def open_nodes(self, reserved: Mapping[str, PodInfo], now: float) -> set[str]:
        """Return the nodes to lift. `reserved` has the most important holder of each node."""
        lowest = min((pod.priority for pod in reserved.values()), default=0)
        kinds = [one for one in self._yielding.rivals.unschedulable() if reserved and one.pod.priority > lowest]
        kinds = [one for one in kinds if not tolerates_reservation(one.pod)]
        nominated = {pod.nominated_node_name for pod in self._nominated(kinds, reserved)}
        self._end_offers(reserved, nominated, now)
        unplaced = {one: sum(not pod.nominated_node_name for pod in self._pods(one)) for one in kinds}
        anywhere = sorted((one for one in kinds if not one.pin), key=lambda one: -one.pod.priority)[:MOST_KINDS]
        made = Counter(offer.kind for offer in self._offers.values())
        for node, holder in reserved.items():
            checkpoint()
            if node in nominated or node in self._offers:
                continue
            for rivals in (*self._pinned(node), *anywhere):
                kind = _kind(rivals)
                is_due = kind not in self._resting and made[kind] < unplaced.get(rivals, 1)
                if is_due and self._needs(rivals.pod, node, holder):
                    self._offers[node] = _Offer(kind, rivals.count, now + OFFER)
                    made[kind] += 1
                    break
        return nominated | self._offers.keys()

    def _pods(self, rivals: Rivals) -> Iterator[PodInfo]:
        return filter(None, map(self._state.pending.get, rivals.uids))

    def _nominated(self, kinds: list[Rivals], reserved: Mapping[str, PodInfo]) -> Iterator[PodInfo]:
        """Yield the pods that have preempted on a node whose holder has a lower priority."""
        for pod in (pod for rivals in kinds for pod in self._pods(rivals)):
            if (holder := reserved.get(pod.nominated_node_name)) is not None and pod.priority > holder.priority:
                yield pod

    def _pinned(self, node: str) -> Iterator[Rivals]:
        """Yield the pods that can run only on this node, and those that a DaemonSet cannot create for the taint."""
        yield from self._yielding.rivals.unschedulable_on(node)
        yield from self._yielding.daemons.missing(node)

    def _end_offers(self, reserved: Mapping[str, PodInfo], nominated: set[str], now: float) -> None:
        self._resting = {kind: until for kind, until in self._resting.items() if until > now}
        pending = self._yielding.rivals
        for node, offer in list(self._offers.items()):
            rivals = (*self._pinned(node), *pending.fresh_on(node), *pending.unschedulable_on(""))
            left = sum(one.count for one in rivals if _kind(one) == offer.kind)
            if node not in reserved or node in nominated or left < offer.pending:
                del self._offers[node]
            elif now >= offer.until:
                del self._offers[node]
                self._resting[offer.kind] = now + REST

    def _needs(self, pod: PodInfo, node: str, holder: PodInfo) -> bool:
        if pod.priority <= holder.priority or tolerates_reservation(pod):
            return False
        state, preempts = self._state, pod.preemption_policy != "Never"
        others = state.pods.on_node(node)
        leaving = [one for one in others if state.is_assumed(one.uid) or (preempts and one.priority < pod.priority)]
        # The devices of an assumed holder count as used, although the other scheduler sees them as free.
        shares_devices = state.is_assumed(holder.uid) and needs_devices(state, holder)
        plugins = COMMON_FILTERS if shares_devices else COMMON_FILTERS | {DYNAMIC_RESOURCES}
        profile = next(iter(self._scheduler.profiles.values()))
        return could_use(state, profile, pod, node, leaving=leaving, by=plugins)


def _kind(rivals: Rivals) -> Hashable:
    """Return what identifies equivalent pods. A pinned pod is known by its node, also before a DaemonSet creates it."""
    pod = rivals.pod
    return (rivals.pin, pod.namespace, pod.priority) if rivals.pin else rivals.key
