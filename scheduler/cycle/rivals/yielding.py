"""Decides for how long an assumed pod lets another scheduler's pods settle before it is bound."""

from __future__ import annotations

import logging
import time
from itertools import chain
from typing import TYPE_CHECKING

from scheduler.api.conditions import is_terminal
from scheduler.config.types import DEFAULT_SCHEDULER_NAME
from scheduler.cycle.rivals.contention import contender
from scheduler.cycle.rivals.daemons import DaemonPods
from scheduler.cycle.rivals.pending import LINGER, PendingRivals
from scheduler.devices.usage import CLAIMS

if TYPE_CHECKING:
    from collections.abc import Callable, Collection

    from scheduler.api.devices import AllocationResult
    from scheduler.api.objects import Node, Pod
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.cycle.reserver import Reserver
    from scheduler.cycle.rivals.pending import Rivals

log = logging.getLogger(__name__)


class Yielding:
    """The other schedulers' pending pods, and how much of `timeout` each own pod has spent on them.

    `own` are Berth's scheduler names. `listed` returns whether the first list of pods is complete.
    """

    def __init__(
        self,
        state: ClusterState,
        own: Collection[str],
        timeout: float,
        *,
        listed: Callable[[], bool] = lambda: True,
        clock: Callable[[], float] = time.monotonic,
        linger: float = LINGER,
    ) -> None:
        self._state = state
        self._own = frozenset(own)
        self._listed = listed
        self.timeout = timeout
        self.clock = clock
        self.rivals = PendingRivals(timeout, clock, linger)
        self.daemons = DaemonPods(state, self.rivals, self._own, timeout, clock)
        self.reservations: Reserver | None = None
        self._spent: dict[str, float] = {}
        self._unseen_claims: dict[str, PodInfo] = {}
        """Bound rivals whose allocations are not in the cache yet, because claims have a watch of their own."""
        self._claims_version = -1

    @property
    def idle(self) -> bool:
        """Whether no node has any rivals."""
        return self.rivals.idle and self.daemons.idle

    def node_changed(self, old: Node | None, new: Node) -> None:
        """Handle a node that is new, or has changed in a way that can let other pods run on it."""
        self.rivals.room_freed(new.metadata.name)
        if self._listed() and self.daemons.node_changed(old, new):
            self.rivals.version += 1

    def pod_event(self, uid: str, new: Pod | None) -> None:
        """Handle a pod's new version, or None for its deletion, before the cluster state does."""
        if new is None or is_terminal(new):
            self._spent.pop(uid, None)
            self._unseen_claims.pop(uid, None)
            self.rivals.remove(uid)
            if (known := self._state.pods.get(uid)) is not None:
                self.rivals.room_freed(known.node_name)
        elif new.spec.scheduler_name in self._own:
            if new.spec.node_name and self._spent:
                self._spent.pop(uid, None)
        elif not new.spec.node_name or uid in self.rivals:
            self._rival_event(new)

    def _rival_event(self, new: Pod) -> None:
        try:
            pod = self._state.info(new)
        except Exception:  # `EventHandlers` reads the same pod, and reports the error.
            self.rivals.remove(new.metadata.uid)
            return
        if not pod.node_name:
            self.rivals.set(pod, age=0.0 if self._listed() else time.time() - pod.created)
        elif self._has_allocations(pod):
            self._bound(pod)
        else:
            self._unseen_claims[pod.uid] = pod

    def _bound(self, pod: PodInfo) -> None:
        self.rivals.bound(pod)
        if self.reservations is not None:
            self.reservations.rival_bound(pod)

    def _settle_bound(self) -> None:
        """Let the bound rivals settle whose allocations have reached the cache."""
        if self._unseen_claims and (version := self._state.objects.version(CLAIMS)) != self._claims_version:
            self._claims_version = version
            for pod in list(filter(self._has_allocations, self._unseen_claims.values())):
                del self._unseen_claims[pod.uid]
                if pod.uid in self.rivals:
                    self._bound(pod)

    def _has_allocations(self, pod: PodInfo) -> bool:
        names = [*pod.claim_names.values()]
        if pod.extended_claim_status is not None:
            names.append(pod.extended_claim_status.resource_claim_name)
        claims = (self._state.objects.get(CLAIMS, pod.namespace, name) for name in names if name)
        return all(claim is not None and claim.status.allocation is not None for claim in claims)

    def rival_of(
        self,
        placed: PodInfo,
        *,
        waited: float,
        nominated: bool,
        unbound: Collection[PodInfo],
        allocations: Collection[AllocationResult],
    ) -> str:
        """Return the scheduler that a pod should wait for, or "". See `contender` for the last two arguments."""
        waited += self._spent.get(placed.uid, 0.0)
        if waited >= self.timeout:
            return ""
        self._settle_bound()
        node = placed.node_name
        opening = self.reservations is not None and self.reservations.is_opening(node)
        coming = chain(self.daemons.expected(node), self.rivals.candidates(node, waited, opening=opening))
        candidates = (rivals for rivals in coming if self._goes_first(rivals, placed, nominated=nominated))
        try:
            found = contender(self._state, placed, candidates, unbound=unbound, allocations=allocations)
        except Exception:  # Another tenant's pod must not keep this one from being bound.
            log.exception("Evaluating the rivals of pod %s failed", placed.key)
            return ""
        return "" if found is None else found.pod.scheduler_name

    def _goes_first(self, rivals: Rivals, placed: PodInfo, *, nominated: bool) -> bool:
        """Return whether a pod lets these rivals have contested room.

        Of two Berth pods that both yield, the one with the higher priority or the smaller scheduler name goes first.
        Without reservations, a pod that was `nominated` to its node races with rivals of lower priority: they are often
        the replacements of its victims, and would take the room after every preemption.
        """
        rival, reservations = rivals.pod, self.reservations
        if rivals.yielding and (-rival.priority, rival.scheduler_name) > (-placed.priority, placed.scheduler_name):
            return False
        if reservations is not None and reservations.active:
            return not reservations.keeps_off(placed.node_name, rival)
        return not nominated or rival.priority >= placed.priority

    def may_face_berth(self, node: str, waited: float) -> bool:
        """Return whether a pod that yields on a node may have a rival of another Berth release."""
        candidates = self.rivals.candidates(node, waited)
        return any(rivals.pod.scheduler_name != DEFAULT_SCHEDULER_NAME for rivals in candidates)

    def spend(self, uid: str, seconds: float, *, lost: bool) -> bool:
        """Count a finished wait against a pod's timeout, and return whether the pod has used that up."""
        if lost and self.reservations is not None:
            self.reservations.bind_stopped(uid)
        spent = self._spent[uid] = self._spent.get(uid, 0.0) + seconds
        return spent >= self.timeout
