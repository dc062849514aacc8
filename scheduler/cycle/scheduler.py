"""The scheduling loop: pops pods, chooses their nodes and starts binding (pkg/scheduler/schedule_one.go)."""

from __future__ import annotations

import asyncio
import logging
import random
import time
from collections.abc import Callable, Coroutine, Mapping, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Any, Final

from scheduler.api.type_names import KUBERNETES_GANGS, VOLCANO_GANGS
from scheduler.client.supervise import stop_task
from scheduler.concurrency.state_lock import StateLock
from scheduler.concurrency.suspension import yield_after
from scheduler.concurrency.tasks import Tasks
from scheduler.cycle import outcome
from scheduler.cycle.algorithm import Algorithm, Decision, FitError, NoNodesError
from scheduler.cycle.batching import UnbatchedPods
from scheduler.cycle.binding import Attempt, BindingCycle
from scheduler.cycle.failure import FailureHandler, after_fit_error
from scheduler.cycle.group_scheduler import GroupScheduler, GroupSlot, follow_profiles
from scheduler.cycle.journal import Attempted, Journal
from scheduler.cycle.outcome import Failure
from scheduler.cycle.profile_change import hand_over
from scheduler.cycle.shadow_hook import ShadowHook, run_shadow
from scheduler.cycle.tracker import UnscheduledPods
from scheduler.framework.cycle import Cycle
from scheduler.framework.plugin_metrics import SAMPLED, PluginRecorder
from scheduler.framework.status import PluginError
from scheduler.framework.trace import Trace
from scheduler.framework.waiting import WaitingPods

if TYPE_CHECKING:
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.client.events import EventRecorder
    from scheduler.client.extender.interface import Extender
    from scheduler.client.interface import Writer
    from scheduler.cycle.reserver import Reserver
    from scheduler.framework.handle import Handle
    from scheduler.framework.runtime.profile import Profile
    from scheduler.metrics.scheduler_metrics import SchedulerMetrics
    from scheduler.queue.entry import QueuedPod
    from scheduler.queue.queue import SchedulingQueue

log = logging.getLogger(__name__)

TIME_SLICE: Final = 0.005
"""Seconds of scheduling before yielding to the event loop."""

_PAUSE_POLL: Final = 0.1

DecisionHook = Callable[["QueuedPod", "Decision | None", "Failure | None", str], None]
"""Called after each attempt with (pod, decision or None, failure or None, chosen node or "")."""


class Scheduler:
    """Schedules the pods of one queue with a set of profiles.

    `random_source` breaks ties. `decided` is called after each attempt. `checked`, the hook of the self-check, is
    called before each decision takes effect, even if no node fits; an exception from it fails the attempt. `batching`
    enables the opportunistic batching metrics. `journal` records attempts. `nominating` is passed to `BindingCycle`.
    """

    groups = GroupSlot(VOLCANO_GANGS)
    pod_groups = GroupSlot(KUBERNETES_GANGS)

    def __init__(
        self,
        state: ClusterState,
        profiles: dict[str, Profile],
        queue: SchedulingQueue,
        writer: Writer,
        recorders: Mapping[str, EventRecorder],
        metrics: SchedulerMetrics,
        *,
        percentage_of_nodes_to_score: int = 0,
        waiting: WaitingPods | None = None,
        random_source: random.Random | None = None,
        details: bool = False,
        decided: DecisionHook | None = None,
        checked: Callable[[Profile, PodInfo, Decision], None] | None = None,
        batching: bool = True,
        nominating: bool = True,
        journal: Journal | None = None,
    ) -> None:
        self.state = state
        self.profiles = profiles
        self.queue = queue
        self.metrics = metrics
        self.lock = StateLock()
        """Defers changes to the state while an attempt is suspended."""
        self.algorithm = Algorithm(
            state,
            percentage_of_nodes_to_score=percentage_of_nodes_to_score,
            strict=checked is not None,
            on_fast_path_error=metrics.fast_path_errors.labels().inc,
            on_fallback=lambda reason: metrics.fast_path_fallbacks.labels(str(reason)).inc(),
        )
        self.unscheduled = UnscheduledPods()
        self.waiting = waiting if waiting is not None else WaitingPods()
        self.failures = FailureHandler(state, queue, self.unscheduled, writer, recorders, metrics)
        self.binding_cycle = BindingCycle(
            state,
            queue,
            self.waiting,
            self.failures,
            writer,
            metrics,
            spawn=self.spawn_binding,
            nominating=nominating,
            lock=self.lock,
            bind_clears_nomination=lambda: self.bind_clears_nomination(),
        )
        self.bind_clears_nomination: Callable[[], bool] = lambda: True
        """Whether the API server clears nominatedNodeName on bind. If not, pods that wait to bind are not nominated."""
        self._random = random_source or random.Random()
        self.recorders = recorders
        self._details = details
        self._decided = decided
        self._checked = checked
        self._journal = journal
        self._plugin_recorders = {name: PluginRecorder(metrics, name) for name in profiles}
        for name, profile in profiles.items():
            self._plugin_recorders[name].expect(profile)
        self._unbatched = {name: UnbatchedPods(metrics, name) for name in profiles} if batching else {}
        self._algorithm_duration = metrics.scheduling_algorithm_duration.labels()
        self._tasks = Tasks()
        self._background_tasks = Tasks()
        self._stopping = False
        self._running: asyncio.Task[None] | None = None
        self.paused: Callable[[], bool] = lambda: False
        """While this returns True, `run` starts no attempt."""
        self.blocked: dict[str, str] = {}
        """By profile name, why its attempts fail: a kind that one of its plugins requires is not synced."""
        self.handle: Handle | None = None
        """The handle that the plugins were built with, for building further profiles."""
        self.reservations: Reserver | None = None
        self.on_tried: Callable[[int], None] | None = None
        """Called after each time slice with its number of attempts."""
        self.shadows: dict[str, ShadowHook] = {}
        """By profile name, a hook that receives each decision before it takes effect, to decide on the same state."""
        self.group_schedulers: dict[str, GroupScheduler] = {}
        """The enabled kinds of gang, by the API group of their PodGroups."""
        follow_profiles(self.group_schedulers, profiles.values())

    # the loop

    async def run(self) -> None:
        """Schedule until `stop` is called."""
        self._running = running = asyncio.create_task(self._run_slices(), name="scheduling attempts")
        try:
            await asyncio.wait([running])
        finally:
            await stop_task(running)
        if not running.cancelled():
            running.result()

    async def _run_slices(self) -> None:
        while not self._stopping:
            for groups in [one for one in self.group_schedulers.values() if one.takes_turns]:
                await self.queue.throttle.run_session(groups.take_turn)
            if not self.queue.ready:
                await self.queue.wait()
            elif self.paused():
                await asyncio.sleep(_PAUSE_POLL)
            elif delayed := await self.lock.run_exclusive(self._run_slice):
                await yield_after(delayed)

    def _run_slice(self) -> float:
        """Run attempts for one time slice. Return its length in seconds if tasks waited for the lock, else 0."""
        start = time.perf_counter()
        tried = 0
        while self.schedule_next():
            tried += 1
            if time.perf_counter() - start >= TIME_SLICE:
                break
        if self.on_tried is not None:
            self.on_tried(tried)
        return time.perf_counter() - start if self.lock.waiters else 0.0

    def stop(self) -> None:
        """Take no more pods and abandon a suspended attempt. Binding cycles that have begun continue."""
        self._stopping = True
        self.binding_cycle.check.stop()
        if self._running is not None:
            self._running.cancel()

    async def settle(self, within: float | None = None) -> int:
        """Wait up to `within` seconds for binding cycles and evictions in flight. Return how many remain."""
        clock = asyncio.get_running_loop().time
        deadline = None if within is None else clock() + within
        if self.binding_cycle.awaited:
            with suppress(TimeoutError):
                await asyncio.wait_for(self.binding_cycle.wait_for_responses(), within)
        if begun := self._tasks | self._background_tasks:
            await asyncio.wait(begun, timeout=None if deadline is None else max(deadline - clock(), 0.0))
        return self.binding + len(self._background_tasks)

    async def close(self) -> None:
        """Cancel the binding cycles and evictions that `settle` left, and start no more."""
        await self._tasks.close()
        await self._background_tasks.close()

    @property
    def extenders(self) -> Sequence[Extender]:
        """The extenders, which all profiles share."""
        return next(iter(self.profiles.values())).extenders

    @property
    def binding(self) -> int:
        """The number of binding cycles in flight."""
        return len(self._tasks) + self.binding_cycle.awaited

    async def evicted(self) -> None:
        """Wait for the evictions in flight."""
        await self._background_tasks.wait()

    @property
    def evicting(self) -> int:
        """The number of preemptors whose victims are being evicted."""
        return len(self._background_tasks)

    def schedule_next(self) -> bool:
        """Run one scheduling cycle. Return False if no pod was ready."""
        entry = self.queue.pop()
        if entry is None:
            return False
        self.attempt(entry)
        return True

    def attempt(self, entry: QueuedPod) -> None:
        """Run the scheduling cycle of a popped pod or group."""
        groups = self.queued_by(entry.pod)
        self.queue.attempt(entry, self._schedule if groups is None else groups.schedule)

    def queued_by(self, pod: PodInfo) -> GroupScheduler | None:
        """Return the group scheduler that places a queued pod together with its peers, or None."""
        for groups in self.group_schedulers.values():
            if groups.queues(pod):
                return groups
        return None

    def change_profile(self, profile: Profile) -> None:
        """Replace the profile of the same name between two cycles.

        Raises ValueError if there is no such profile or the QueueSort plugin differs. A suspended attempt ends first,
        so no pod sees a mix of both profiles.

        - *QueueSort* must be the same instance, because all profiles share the heaps that its keys order.
        - *In-flight pods* (reserved, or in Permit, PreBind or Bind) are bound or unreserved by the old profile. One
          that fails is retried by the new profile after its backoff, whichever plugin rejected it, because the queue
          replays the profile change for it.
        - *Waiting pods* are allowed on behalf of a removed Permit plugin, which could never allow them. A plugin that
          stays or is recreated still finds them in the handle's `waiting`.
        - *Plugins* with unchanged arguments keep their instance (`build_profiles`). A new instance can inherit work in
          progress (`Plugin.take_over`).
        - *Pending pods* are retried after their backoff (event ProfileUpdate), with the new PreEnqueue plugins and
          queueing hints. Pods of other profiles do not move.
        - *Cached filter results and scores* belong to the profile, so they start empty. Data that plugins compile from
          a shape may stay cached, keyed by their arguments.
        - *Extenders* and event recorders belong to the process. Metric series continue under the same names.
        """
        name = profile.name
        previous = self.profiles.get(name)
        if previous is None:
            raise ValueError(f'profile "{name}" does not exist, and adding a profile requires a restart')
        if profile.queue_sort != previous.queue_sort:
            raise ValueError(
                f'profile "{name}" cannot change the QueueSort plugin, because all profiles share one queue'
            )
        self.lock.call(self._replace_profile, profile)

    def _replace_profile(self, profile: Profile) -> None:
        previous, self.profiles[profile.name] = self.profiles[profile.name], profile
        self._plugin_recorders[profile.name].expect(profile)
        follow_profiles(self.group_schedulers, self.profiles.values())
        hand_over(previous, profile, self.waiting, self.metrics)
        self.queue.change_profile(profile)

    # services for plugins

    def spawn(self, work: Coroutine[Any, Any, None]) -> None:
        """Start a background task, such as an eviction."""
        self._background_tasks.start(work)

    def spawn_binding(self, work: Coroutine[Any, Any, None]) -> None:
        """Start a task that counts as a binding cycle in flight."""
        self._tasks.start(work)

    def preempt_in_memory(self, uid: str, plugin: str) -> bool:
        """Preempt a pod in memory by rejecting it in Permit or PreBind. Return False if it is past those points."""
        waiting = self.waiting.get(uid)
        if waiting is not None:
            return waiting.preempt(plugin, "preempted")
        return self.binding_cycle.cancel_pre_bind(uid, f"preempted by {plugin}")

    # one cycle

    def _schedule(self, entry: QueuedPod) -> None:
        pod = entry.pod
        profile = self.profiles[pod.scheduler_name]
        if self.skip(profile, pod):
            return
        start = time.perf_counter()
        cpu = time.thread_time()
        cycle = self.new_cycle(profile, pod)
        decision, failure = self.decide(profile, cycle)
        unbatched = self._unbatched.get(profile.name)
        if unbatched is not None and decision is not None and decision.filtered:
            unbatched.filtering()
            if failure is None:
                unbatched.decided(len(decision.feasible))
        node = ""
        if failure is None:
            assert decision is not None
            node = self.state.nodes.name(self._pick(decision))
        if self.shadows:
            cpu += run_shadow(self.shadows.get(profile.name), cycle, decision, failure, node)
        result = failure or self.binding_cycle.reserve(profile, cycle, entry, node, start)
        failure = result if isinstance(result, Failure) else None
        self._plugin_recorders[profile.name].cycle_cpu.observe(time.thread_time() - cpu)
        if self._journal is not None or self._decided is not None:
            self.record(Attempted(profile, cycle, entry, decision, failure, node, time.perf_counter() - start))
        if failure is not None:
            self.failures.handle(profile, entry, failure, start)
        self._finish(result)
        cycle.rejections = None  # break a reference cycle, which would keep large arrays until garbage collection

    def new_cycle(self, profile: Profile, pod: PodInfo) -> Cycle:
        """Return the context for an attempt."""
        recorder, trace = self._plugin_recorders[profile.name], None if self._journal is None else Trace()
        sampled = random.random() < SAMPLED
        return Cycle(pod, self.state, profile.name, profile.extenders, recorder, sampled=sampled, trace=trace)

    def record(self, attempt: Attempted) -> None:
        """Pass an attempt to the journal and the decision hook, before any other decision is made."""
        _, _, entry, decision, failure, node, _ = attempt
        if self._journal is not None:
            try:
                self._journal.attempted(attempt)
            except Exception:
                log.exception("Recording the attempt of pod %s failed", entry.pod.key)
                self.metrics.object_errors.labels("Pod").inc()
        if self._decided is not None:
            self._decided(entry, decision if decision is not None and decision.begun else None, failure, node)

    def _finish(self, result: Attempt | Failure) -> None:
        """Apply the changes that were deferred during the attempt, then start binding if it chose a node."""
        changed = self.lock.held and self.lock.release()
        if isinstance(result, Attempt) and (not changed or self.binding_cycle.confirm(result)):
            self.binding_cycle.begin(result)

    def decide(
        self, profile: Profile, cycle: Cycle, *, post_filter: bool = True
    ) -> tuple[Decision | None, Failure | None]:
        """Run the algorithm, and PostFilter if no node fits. Return the possibly partial decision and any failure."""
        if profile.name in self.blocked:
            return None, outcome.error(self.blocked[profile.name])
        start = time.perf_counter()
        begun: list[Decision] = []
        fit_error: FitError | None = None
        failure: Failure | None = None
        try:
            try:
                self.algorithm.decide(profile, cycle.pod, cycle=cycle, details=self._details, observe=begun.append)
            except FitError as exc:
                fit_error = exc.with_traceback(None)  # break the reference cycle through this frame
            if self._checked is not None:
                self._checked(profile, cycle.pod, begun[0])
            if fit_error is not None:
                failure = after_fit_error(profile, cycle, fit_error, post_filter=post_filter)
        except NoNodesError as exc:
            failure = Failure(outcome.UNSCHEDULABLE, str(exc))
        except PluginError as exc:
            failure = outcome.error(str(exc))
        except Exception as exc:
            log.exception("Cycle of pod %s failed", cycle.pod.key)
            failure = outcome.error(f"{type(exc).__name__}: {exc}")
        self._algorithm_duration.observe(time.perf_counter() - start)
        if begun and cycle.recorder is not None:
            for point, code, seconds in begun[0].timings:
                cycle.recorder.points[point, code].observe(seconds)
        return (begun[0] if begun else None), failure

    def skip(self, profile: Profile, pod: PodInfo) -> bool:
        """End the attempt of a pod that is being deleted or is assumed; return whether it is (skipPodSchedule)."""
        if pod.terminating:
            self.failures.warn(profile, pod, f"skip schedule deleting pod: {pod.key}")
        elif not self.state.is_assumed(pod.uid):
            return False
        self.queue.done(pod.uid)
        return True

    def _pick(self, decision: Decision) -> int:
        leaders = decision.leaders
        return int(leaders[0] if len(leaders) == 1 else leaders[self._random.randrange(len(leaders))])
