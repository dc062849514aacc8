"""Pauses a pod's preemption when another scheduler keeps taking the room that it frees.

Other schedulers ignore Berth's nominations. They may put a victim's replacement into the freed room, and the preemptor
would evict that too, indefinitely. kube-scheduler has no such pause.
"""

from __future__ import annotations

import logging
from collections import OrderedDict
from dataclasses import dataclass
from functools import partial
from time import monotonic
from typing import TYPE_CHECKING, Final

from scheduler.framework.timers import set_timer
from scheduler.plugins.defaultpreemption import messages

if TYPE_CHECKING:
    from scheduler.cache.pods import PodInfo
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Eviction

log = logging.getLogger(__name__)

BACKING_OFF: Final = "backing off because other pods took the room freed by earlier preemptions."

_FIRST_PAUSE: Final = 60.0
_LONGEST_PAUSE: Final = 600.0
_RETRY_VICTIMS: Final = 4
"""The first fruitless preemption is retried without a pause if it evicted no more pods than this."""
_RETENTION: Final = 3600.0
"""Seconds for which a pod's history outlives its last preemption."""


@dataclass(slots=True)
class _History:
    """A pod's latest preemption (`victims` and `residents` are uids), and the totals of its fruitless ones."""

    started: float = 0.0
    node: str = ""
    victims: tuple[str, ...] = ()
    residents: tuple[str, ...] = ()
    outranking: frozenset[str] = frozenset()
    """The namespaces of the victims whose priority is not below the pod's."""
    wasted_evictions: int = 0
    next_pause: float = _FIRST_PAUSE
    paused: bool = False


class PreemptionBackoff:
    """Tracks each preemptor's evictions and decides when it must pause."""

    def __init__(self, handle: Handle) -> None:
        self._handle = handle
        self._histories: OrderedDict[str, _History] = OrderedDict()
        """By the preemptor's uid, oldest preemption first."""

    def __len__(self) -> int:
        return len(self._histories)

    def applies_to(self, pod: PodInfo) -> bool:
        """Return whether the pod must not evict now. Changes nothing."""
        history = self._histories.get(pod.uid)
        if history is None:
            return False
        tolerated = 0 if history.wasted_evictions else _RETRY_VICTIMS
        return history.paused or self._wasted(pod, history) > tolerated

    def record(self, pod: PodInfo, eviction: Eviction) -> None:
        """Remember a preemption that starts now."""
        victims = tuple(victim.uid for victim in eviction.victims if not victim.terminating)
        if not victims:
            return
        history = self._histories.pop(pod.uid, None) or _History()
        history.wasted_evictions += self._wasted(pod, history)
        history.started, history.node, history.victims = monotonic(), eviction.node, victims
        history.residents = tuple(other.uid for other in self._handle.state.pods.on_node(eviction.node))
        history.outranking = frozenset(one.namespace for one in eviction.victims if one.priority >= pod.priority)
        self._prune()
        self._histories[pod.uid] = history

    def pause(self, pod: PodInfo) -> None:
        """Start and report the pause of a pod that the backoff applies to, unless it is paused already."""
        history, handle = self._histories[pod.uid], self._handle
        if history.paused:
            return
        seconds = history.next_pause
        history.wasted_evictions += self._wasted(pod, history)
        history.paused, history.victims = True, ()
        history.next_pause = min(2 * seconds, _LONGEST_PAUSE)
        handle.spawn(set_timer(seconds, partial(self._resume, pod.key, history)))
        handle.metrics.preemption_backoffs.labels().inc()
        takers = "other pods" if history.outranking else "pods placed by another scheduler"
        note = (
            f"Preemption is paused for {seconds:g}s: {history.wasted_evictions} pods were evicted for this pod, "
            f"but {takers} took the freed room, most recently on node {history.node}"
        )
        log.warning("Pod %s: %s", pod.key, note)
        recorder = handle.recorders.get(pod.scheduler_name)
        if recorder is not None:
            recorder.record(
                pod.reference, type="Warning", reason="PreemptionBackoff", action=messages.EVENT_ACTION, note=note
            )

    def _resume(self, key: str, history: _History) -> None:
        history.paused = False
        self._handle.activate([key])

    def _wasted(self, pod: PodInfo, history: _History) -> int:
        """Return how many pods the latest preemption evicted if their room went to an outsider, otherwise 0.

        Losing the room to one of Berth's own pods of at least the same priority is ordinary scheduling, unless
        it may replace a victim: some plugins evict such pods, and a nomination does not keep them out.
        """
        pods, profiles = self._handle.state.pods, self._handle.recorders
        evicted = sum(victim is None or victim.terminating for victim in map(pods.get, history.victims))
        if not evicted:
            return 0
        newcomers = (other for other in pods.on_node(history.node) if other.uid not in history.residents)
        refilled = any(
            other.scheduler_name not in profiles
            or other.priority < pod.priority
            or other.namespace in history.outranking
            for other in newcomers
        )
        return evicted if refilled else 0

    def _prune(self) -> None:
        """Drop the oldest histories, as long as they have expired or their pods are placed."""
        expired = monotonic() - _RETENTION
        while self._histories:
            uid, history = next(iter(self._histories.items()))
            if history.started > expired and self._handle.state.pods.get(uid) is None:
                return
            del self._histories[uid]
