"""Recomputes each of another scheduler's decisions on the cluster state that preceded it."""

from __future__ import annotations

import logging
import math
import time
from collections import deque
from typing import TYPE_CHECKING

import msgspec
from msgspec.structs import replace

from scheduler.cycle.algorithm import NoNodesError
from scheduler.cycle.handlers import EventHandlers
from scheduler.explain.agreement import agreement
from scheduler.framework.pod_reasons import REJECTED
from scheduler.framework.status import PluginError
from scheduler.plugins.dynamic_resources.demand import needs_devices
from scheduler.shadow.bind_order import decide, explanation
from scheduler.shadow.overlap import HISTORY, Attempt, Overlap
from scheduler.shadow.report import Observation, Outcome

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from scheduler.api.objects import Pod
    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.framework.runtime.profile import Profile
    from scheduler.shadow.bind_order import Explanation
    from scheduler.shadow.report import Tally

log = logging.getLogger(__name__)


class _OpenDifference(msgspec.Struct):
    """A difference that overlapping binds may still explain. `tried_with` is `late_binds` at the last check."""

    observation: Observation
    overlap: Overlap
    tried_with: int | None = None


class Observer(EventHandlers):
    """Informer handlers that update the cluster state, and compare each placement before adding the pod to its node.

    `scheduler` receives no pods to schedule: only its profiles and its state are used. Each pod is compared using the
    profile that its schedulerName names.
    """

    def __init__(
        self,
        scheduler: Scheduler,
        tally: Tally,
        *,
        clock: Callable[[], float] = time.monotonic,
        now: Callable[[], float] = time.time,
    ) -> None:
        super().__init__(scheduler, ())
        self._profiles: Mapping[str, Profile] = scheduler.profiles
        self._percentage = scheduler.algorithm.percentage_of_nodes_to_score
        self._tally = tally
        self._clock = clock
        self._now = now
        self._waiting: dict[str, Attempt] = {}
        self._bound: deque[Attempt] = deque(maxlen=HISTORY)
        self._position = 0
        self._open: list[_OpenDifference] = []
        self.begun = False
        """Whether the initial sync is over. Pods in the initial list were decided before observation began."""

    @property
    def waiting(self) -> int:
        """The number of pods that are waiting for the other scheduler."""
        return len(self._waiting)

    @property
    def open(self) -> int:
        """The number of differences that bind order may still explain."""
        return len(self._open)

    def pod(self, old: Pod | None, new: Pod | None) -> None:
        """Handle a pod's addition, update or deletion."""
        self._position += 1
        if new is None:
            assert old is not None
            self._stop_waiting(old.metadata.uid)
            super().pod(old, new)
        elif not new.spec.node_name and new.spec.scheduler_name in self._profiles:
            if (pod := self._read_pod(new)) is not None:
                self._on_pending(pod)
            else:
                self._stop_waiting(new.metadata.uid)
        elif new.spec.node_name and self._state.pods.get(new.metadata.uid) is None:
            self._on_bound(old, new)
        else:
            super().pod(old, new)

    def settle(self, *, all_open: bool = False) -> None:
        """Report the open differences that are explained or have expired; with `all_open`, all of them."""
        now = self._clock()
        still_open = []
        for item in self._open:
            final = all_open or item.overlap.has_expired(now)
            explained = self._explain(item) if final or item.overlap.is_complete() else None
            if explained or final:
                self._tally.add(explained or item.observation)
            else:
                still_open.append(item)
        self._open = still_open

    # tracking attempts

    def _on_pending(self, pod: PodInfo) -> None:
        self._state.pending.set(pod)
        attempt = self._waiting.get(pod.uid)
        known_refusal = None if attempt is None else _unschedulable_message(attempt.pod)
        if attempt is None:
            attempt = self._waiting[pod.uid] = Attempt(
                pod=pod,
                arrived=self._position,
                queued=math.inf,
                since=self._clock(),
                in_order=self.begun and not pod.gates,
            )
        if not pod.gates:
            attempt.queued = min(attempt.queued, self._position)
        self._state.nominations.add(pod, pod.nominated_node_name)
        if not _has_failed(pod):
            # This nomination only announces the bind. Honoring it would make any node that fits agree.
            attempt.pod = replace(pod, nominated_node_name="")
            return
        attempt.pod = pod
        refused = _unschedulable_message(pod) not in (None, known_refusal)
        if refused or attempt.in_order:
            self._waiting[pod.uid] = replace(attempt, queued=self._position, in_order=False)
            self._end(attempt)
        if refused and self.begun:
            self._compare(attempt, "")
            self.settle()

    def _on_bound(self, old: Pod | None, new: Pod) -> None:
        """Compare a pod's placement, then count the pod on its node."""
        uid = new.metadata.uid
        attempt = self._stop_waiting(uid)
        for item in self._open:
            item.overlap.add_bind(uid, attempt)
        if self.begun and attempt is not None:
            self._compare(attempt, new.spec.node_name)
            self._bound.appendleft(attempt)
        elif self.begun and new.spec.scheduler_name in self._profiles:
            self._tally.skipped += 1
        super().pod(old, new)
        self.settle()

    def _stop_waiting(self, uid: str) -> Attempt | None:
        attempt = self._waiting.pop(uid, None)
        if attempt is not None:
            self._state.nominations.remove(uid)
            self._end(attempt)
        return attempt

    def _end(self, attempt: Attempt) -> None:
        attempt.ended, attempt.until = self._position, self._clock()

    # comparing

    def _compare(self, attempt: Attempt, node: str) -> None:
        """Report an attempt that agrees in the current state, or open a difference. `node` is "" for a refusal."""
        pod, start = attempt.pod, time.perf_counter()
        profile = self._profiles[pod.scheduler_name]
        if self._scheduler.queued_by(pod) is not None:
            # Its node was chosen together with those of its peers, and perhaps within one domain.
            log.info("Pod %s was not compared: it belongs to a pod group", pod.key)
            self._tally.failed += 1
            return
        if needs_devices(pod.shape, self._state.objects):
            # The claims are written before the bind. They would leave only the other scheduler's node to choose.
            log.info("Pod %s was not compared: it needs devices", pod.key)
            self._tally.failed += 1
            return
        try:
            decision = decide(self._state, profile, pod)
            took = time.perf_counter() - start
            found = agreement(decision, profile, node)
        except (PluginError, NoNodesError) as exc:
            log.warning("Pod %s was not compared: %s", pod.key, exc)
            self._tally.failed += 1
            return
        observation = Observation(
            time=self._now(),
            pod=pod.key,
            node=node,
            scheduler=profile.name,
            outcome=Outcome.AGREED if found.agrees else Outcome.DIFFERENT,
            agreement=found,
            observed_seconds=attempt.until - attempt.since,
            decision_seconds=took,
        )
        if found.agrees:
            self._tally.add(observation)
        else:
            self._open.append(_OpenDifference(observation, Overlap(attempt, self._bound, self._waiting.values())))

    def _explain(self, item: _OpenDifference) -> Observation | None:
        """Return the observation as OtherOrder or Sampled, or None if the binds known so far do not explain it."""
        overlap, pod = item.overlap, item.overlap.attempt.pod
        if item.tried_with == overlap.late_binds:
            return None
        item.tried_with = overlap.late_binds
        try:
            found = explanation(
                self._state,
                self._profiles[pod.scheduler_name],
                pod,
                item.observation.node,
                earlier=overlap.earlier,
                later=overlap.later,
                excluded=[*overlap.overtaking, *overlap.unrelated],
                percentage=self._percentage,
            )
        except (PluginError, NoNodesError) as exc:
            log.warning("Pod %s could not be compared in a different bind order: %s", pod.key, exc)
            return None
        # Without any assumption, the choice is only the best now because the cluster has changed since.
        if found is None or not (detail := self._assumptions(found, overlap)):
            return None
        outcome = Outcome.OTHER_ORDER if found.sampled is None else Outcome.SAMPLED
        return replace(item.observation, outcome=outcome, detail=detail)

    def _assumptions(self, found: Explanation, overlap: Overlap) -> str:
        parts = []
        if overlap.late_binds:
            parts.append(f"decided after {_plural(overlap.late_binds, 'bind')} that became known later")
        if left_out := found.left_out + len(overlap.overtaking):
            parts.append(f"decided without counting {_plural(left_out, 'bind')} in flight")
        if found.sampled is not None:
            parts.append(f"the best of the {found.sampled} nodes that fit in a sample of {len(self._state.nodes)}")
        return ", and ".join(parts)


def _has_failed(pod: PodInfo) -> bool:
    """Return whether a scheduler has reported a failed attempt for a pending pod."""
    return pod.scheduled_condition is not None and pod.scheduled_condition.reason != "SchedulingGated"


def _unschedulable_message(pod: PodInfo) -> str | None:
    """Return the message of the pod's condition, if that says that it was rejected."""
    condition = pod.scheduled_condition
    return condition.message if condition is not None and condition.reason in REJECTED else None


def _plural(count: int, what: str) -> str:
    return f"{count} {what}" if count == 1 else f"{count} {what}s"
