"""The scheduling queue (pkg/scheduler/backend/queue/scheduling_queue.go).

Everything runs on one event loop, so there are no locks; `wait` is the only coroutine.
"""

from __future__ import annotations

import asyncio
import logging
import time
from functools import partial
from typing import TYPE_CHECKING, Final

from scheduler.framework.events import OfProfile
from scheduler.queue import history, incoming
from scheduler.queue.active import ActiveQueue
from scheduler.queue.backoff import BackoffQueue
from scheduler.queue.claim_events import changed_claim
from scheduler.queue.entry import QueuedPod
from scheduler.queue.gates import Gates
from scheduler.queue.hints import QUEUE_AFTER_BACKOFF, QUEUE_IMMEDIATELY, SKIP, HintMap, Strategy, is_wildcard, matches
from scheduler.queue.history import described, note
from scheduler.queue.placement import Placement
from scheduler.queue.plugin_errors import PluginErrors, guarded_sort_key
from scheduler.queue.throttle import Throttle
from scheduler.queue.write_barrier import WriteBarrier

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping

    from scheduler.cache.nominations import Nominations
    from scheduler.cache.pods import PodInfo
    from scheduler.framework.events import ClusterEvent
    from scheduler.framework.runtime.profile import Profile
    from scheduler.metrics.scheduler_metrics import SchedulerMetrics
    from scheduler.queue.placement import Held, Moves

log = logging.getLogger(__name__)

_THROTTLED: Final = "waiting for its turn, because recent scheduling attempts in its namespace were slow"


class SchedulingQueue(Placement):
    """The active, backoff, unschedulable and gated pods of all profiles.

    `clock` returns seconds since the epoch. With `pop_early` (SchedulerPopFromBackoffQ), pods are popped from backoff
    when none is active. After `longest_unschedulable` seconds a pod is retried without an event. `histories` enables
    per-pod histories.
    """

    _active: ActiveQueue

    def __init__(
        self,
        profiles: Mapping[str, Profile],
        nominations: Nominations,
        metrics: SchedulerMetrics,
        *,
        initial_backoff: float = 1.0,
        maximum_backoff: float = 10.0,
        longest_unschedulable: float = 300.0,
        pop_early: bool = True,
        clock: Callable[[], float] = time.time,
        histories: bool = True,
    ) -> None:
        self._nominations = nominations
        self.longest_unschedulable = longest_unschedulable
        self._histories = histories
        self.write_barrier = WriteBarrier(self._ready_pods, self.wake)
        self.throttle = Throttle()
        self.plugin_errors = PluginErrors(metrics)
        sort_key = guarded_sort_key(next(iter(profiles.values())).queue_sort[0], self.plugin_errors)

        def observe(plugin: str, event: str, hint: str, seconds: float) -> None:
            metrics.queueing_hint_execution_duration.labels(plugin, event, hint).observe(seconds)

        self.on_profile_change: Callable[[], None] = lambda: None
        """Called before any plugin of a changed profile runs."""
        self.hints = HintMap(profiles.values(), observe, self.plugin_errors)
        backoff = BackoffQueue(
            initial=initial_backoff, maximum=maximum_backoff, clock=clock, sort_key=sort_key, windows=pop_early
        )
        super().__init__(
            ActiveQueue(sort_key, self.throttle, self._note_throttled),
            backoff,
            Gates(profiles, metrics, self.plugin_errors),
            incoming.Incoming(metrics),
            self.hints.kind_of,
            clock=clock,
            pop_early=pop_early,
        )

    def backoff_until(self, entry: QueuedPod) -> float:
        """When a pod's backoff ends; minus infinity if it has none."""
        return self._backoff.until(entry)

    def now(self) -> float:
        """The time by the queue's clock."""
        return self._clock()

    # popping

    @property
    def ready(self) -> bool:
        """Whether `pop` would give a pod."""
        return self._ready_pods() > 0 and not self.write_barrier.blocks()

    def _ready_pods(self) -> int:
        return self._active.ready + (self._backoff.early if self._pop_early else 0)

    async def wait(self) -> None:
        """Wait until a pod can be popped or `wake` is called."""
        self._ready.clear()
        delay = self.throttle.next_change()  # read first, so that a rest cannot end unnoticed
        if self.ready:
            return
        timer = None if delay is None else asyncio.get_running_loop().call_later(delay, self.wake)
        try:
            await self._ready.wait()
        finally:
            if timer is not None:
                timer.cancel()

    def wake(self) -> None:
        """Let `wait` return."""
        self._ready.set()

    def pop(self) -> QueuedPod | None:
        """Pop the next pod, or return None. `done` or `add_unschedulable` must follow."""
        if self.write_barrier.blocks():
            return None
        while True:
            entry = self._active.pop()
            event = ""
            if entry is None and self._pop_early:
                entry = self._backoff.pop_early()
                if entry is not None:
                    event = incoming.POP_FROM_BACKOFF
                    self._incoming.count("active", event, None)
                    if self._active.must_wait(entry):
                        self._active.push(entry)
                        continue
            if entry is None:
                return None
            entry.attempts += 1
            if entry.history is not None:
                entry.history.note(history.POPPED, self._clock(), event=event)
            if self._in_flight.add(entry):
                return entry
            log.error("Pod %s is already in flight; discarding the duplicate popped from the queue", entry.pod.key)

    def attempt(self, entry: QueuedPod, run: Callable[[QueuedPod], None]) -> None:
        """Call `run` with a popped entry, and charge its time to the throttle."""
        if not self.throttle.enabled:
            run(entry)
            return
        pod = entry.pod
        self.throttle.begin(pod)
        try:
            run(entry)
        finally:
            self.throttle.end(pod, self._active.throttled)

    def throttled(self) -> list[QueuedPod]:
        """Return the active pods that wait for their namespace's turn."""
        return [pod for heap in self._active.throttled.values() for entry in heap for pod in self._pods_of(entry)]

    def _pods_of(self, entry: QueuedPod) -> Iterable[QueuedPod]:
        return (entry,)

    def _note_throttled(self, entry: QueuedPod) -> None:
        for each in self._pods_of(entry):
            if not each.last_message.startswith(_THROTTLED):  # The next attempt replaces the message.
                last = f"; last result: {each.last_message}" if each.attempts and each.last_message else ""
                each.last_message = _THROTTLED + last
                note(each, history.THROTTLED, self._clock(), about=_THROTTLED, queue="active")

    def done(self, uid: str) -> None:
        """Release the in-flight events of a pod that will not be requeued."""
        self._in_flight.done(uid)

    def bound(self, entry: QueuedPod) -> None:
        """Record in a popped pod's history that it is bound."""
        if entry.history is not None:
            entry.history.note(history.BOUND, self._clock())

    # adding and updating

    def add(self, pod: PodInfo) -> None:
        """Add a new pod."""
        self._move_to_active(self._new_entry(pod), incoming.UNSCHEDULED_POD_ADD.label, None)

    def update(self, old: PodInfo, new: PodInfo, events: Iterable[ClusterEvent]) -> None:
        """Update a waiting pod. `events` describe the changes as TargetPod events."""
        if new.uid in self._in_flight:
            for event in events:
                self._in_flight.observe(event, old, new)
            return
        name = (old.namespace, old.name)
        for holder in (self._active, self._backoff):
            entry = holder.remove(name)
            if entry is not None:
                self._renew(entry, new)
                holder.push(entry)
                return
        entry = self._unschedulable.get(name)
        if entry is None:
            self.add(new)
            return
        self._renew(entry, new)
        self._unschedulable.add(entry)
        for event in events:
            strategy = self.hints.strategy(entry, event, old, new)
            decider = self.hints.decider
            what = history.KEPT if strategy == SKIP else history.WOKEN
            place = self._requeue(entry, strategy, event.label)
            if not entry.gated and (decider or what is history.WOKEN):
                note(entry, what, self._clock(), event=event.label, about=new.key, plugin=decider, queue=place)
            if place != "unschedulable":
                return

    def add_unschedulable(self, entry: QueuedPod) -> None:
        """Requeue a pod after a failed attempt, to wait for its backoff or a relevant event.

        An entry without rejecting plugins counts as an error. Raises ValueError if its name is already queued.
        """
        try:
            if place := self.place_of(entry.name):
                raise ValueError(f"Pod {entry.pod.key} is already present in the {place} queue")
            self._count_failure(entry)
            self._requeue(entry, self._in_flight_strategy(entry), incoming.SCHEDULE_ATTEMPT_FAILURE)
        finally:
            self._in_flight.done(entry.pod.uid)

    def delete(self, pod: PodInfo) -> None:
        """Remove a pod that was deleted, or bound by another client."""
        self._nominations.remove(pod.uid)
        name = (pod.namespace, pod.name)
        entry = self._active.remove(name) or self._backoff.remove(name) or self._unschedulable.remove(name)
        if entry is not None:
            note(entry, history.DELETED, self._clock())

    def activate(self, names: Iterable[tuple[str, str]]) -> None:
        """Move unschedulable or backoff pods, given as (namespace, name), to the active queue.

        A pod in flight is retried as soon as possible if its attempt fails.
        """
        for name in names:
            unschedulable = self._unschedulable.get(name)
            entry = unschedulable or self._backoff.remove(name)
            if entry is not None and self._move_to_active(
                entry, incoming.FORCE_ACTIVATE.label, None, from_backoff=unschedulable is None
            ):
                note(entry, history.ACTIVATED, self._clock(), event=incoming.FORCE_ACTIVATE.label, queue="active")
                continue
            in_flight = self._in_flight.find(name)
            if in_flight is not None:
                self._in_flight.observe(incoming.FORCE_ACTIVATE, None, in_flight.pod)

    # cluster events and timers

    def move_all(
        self,
        event: ClusterEvent,
        old: object,
        new: object,
        *,
        only: Callable[[PodInfo], bool] | None = None,
    ) -> None:
        """Requeue the pods that an event may help. Hints run once per group of equivalent pods."""
        wildcard = is_wildcard(event)
        if not wildcard and not self.hints.hints(event):
            return
        moves: list[Moves] = []
        held: list[Held] = []
        claim = changed_claim(event.resource, old, new)
        for members in self._unschedulable.concerned(partial(self.hints.reach, event), claim):
            first = next(iter(members.values()))
            if first.gated and not wildcard and not any(matches(hint, event) for hint in first.gating_events):
                continue
            strategy = self.hints.strategy(first, event, old, new)
            decider = self.hints.decider
            if strategy != SKIP:
                asked = first.gated and only is None and self._pop_early  # PreEnqueue runs for any destination
                chosen = self._gates.ungated_pods(members) if asked else None
                if chosen is None:
                    chosen = [entry for entry in members.values() if only is None or only(entry.pod)]
                else:
                    held.append((members, strategy))
                moves.append((strategy, decider, chosen))
            elif decider and self._histories:
                about = described(old if new is None else new)
                members.kept.note(history.KEPT, self._clock(), event=event.label, about=about, plugin=decider)
        if moves:
            self._move_groups(moves, held, event.label, described(old if new is None else new))
        self._in_flight.observe(event, old, new)

    def change_profile(self, profile: Profile) -> None:
        """Apply a changed profile, which must already be in the profile mapping.

        Its unschedulable and gated pods are retried after their backoff. Pods that could be popped go through the new
        PreEnqueue plugins.
        """
        self.on_profile_change()
        self.hints.set(profile)

        def concerned(pod: PodInfo) -> bool:
            return pod.scheduler_name == profile.name

        event = incoming.PROFILE_UPDATE
        for holder in (self._active, self._backoff) if self._pop_early else (self._active,):
            for entry in [entry for entry in holder if concerned(entry.pod)]:
                self._gates.run_pre_enqueue(entry)
                if entry.gated:
                    holder.remove(entry.name)
                    self._store_if_gated(entry, event.label, None)
        self.move_all(event, None, OfProfile(profile.name), only=concerned)

    def group_changed(self, key: tuple[str, str]) -> None:
        """Handle a change to a PodGroup or to a bound member. This queue has no groups."""

    def kind_changed(self, key: str) -> None:
        """Handle a watched kind becoming synced or failing. Only a queue with pod groups depends on one."""

    def flush_backoff(self) -> None:
        """Activate the pods whose backoff has expired. Called once a second."""
        for entry in self._backoff.pop_finished():
            if self._move_to_active(entry, incoming.BACKOFF_COMPLETE, None, from_backoff=True):
                note(entry, history.BACKOFF_OVER, self._clock(), event=incoming.BACKOFF_COMPLETE, queue="active")

    def flush_unschedulable(self) -> None:
        """Requeue the pods that have been unschedulable for too long. Called twice a minute."""
        now = self._clock()
        too_old = now - self.longest_unschedulable
        late = [entry for entry in self._unschedulable if max(entry.timestamp, entry.flushed_at) < too_old]
        for entry in late:
            entry.flushed = True
            entry.flushed_at = now
            self._unschedulable.remove(entry.name)
            event = incoming.UNSCHEDULABLE_TIMEOUT.label
            place = self._requeue(entry, QUEUE_AFTER_BACKOFF, event)
            if not entry.gated:
                note(entry, history.FLUSHED, now, event=event, queue=place)
        if late:
            self._in_flight.observe(incoming.UNSCHEDULABLE_TIMEOUT, None, None)

    def _new_entry(self, pod: PodInfo) -> QueuedPod:
        now = self._clock()
        entry = QueuedPod(pod=pod, timestamp=now, added=now)
        if self._histories:
            entry.history = history.QueueHistory()
            entry.history.note(history.ADDED, now, event=incoming.UNSCHEDULED_POD_ADD.label)
        self._nominations.add(pod, pod.nominated_node_name)
        return entry

    def _count_failure(self, entry: QueuedPod) -> None:
        if entry.rejectors:
            self._note_rejectors(entry)
            entry.rejections += 1
            entry.errors = 0
        else:
            entry.errors += 1
        entry.timestamp = self._clock()
        entry.backoff_until = None
        entry.flushed = False
        entry.flushed_at = 0.0
        note(entry, history.FAILED, entry.timestamp, plugin=",".join(sorted(entry.rejectors)))

    def _renew(self, entry: QueuedPod, pod: PodInfo) -> None:
        node = pod.nominated_node_name
        if not node and not entry.pod.nominated_node_name:
            # A nomination that only this process knows of stays until the API server says otherwise.
            node = self._nominations.node_of(pod.uid)
        self._nominations.add(pod, node)
        entry.pod = pod

    def _in_flight_strategy(self, entry: QueuedPod) -> Strategy:
        if not entry.rejectors or entry.pod.uid not in self._in_flight:
            return QUEUE_AFTER_BACKOFF
        best = SKIP
        for observed in self._in_flight.since(entry.pod.uid):
            strategy = self.hints.strategy(entry, observed.event, observed.old, observed.new)
            if strategy > best:
                best = strategy
                about = described(observed.old if observed.new is None else observed.new)
                decider = self.hints.decider
                note(entry, history.WOKEN, self._clock(), event=observed.event.label, about=about, plugin=decider)
            if best == QUEUE_IMMEDIATELY or (best == QUEUE_AFTER_BACKOFF and not entry.pending_plugins):
                break
        return best
