"""Runs a trace in a simulation, by moving its clock from one event to the next."""

from __future__ import annotations

import asyncio
import math
import time
from typing import TYPE_CHECKING, Final, cast

import msgspec

from scheduler.api.requests import incoming_requests
from scheduler.client.kinds import DEVICE_CLASSES, PODS
from scheduler.client.memory import MemoryWriter
from scheduler.framework.names import NODE_RESOURCES_FIT
from scheduler.framework.timers import SIMULATED_TIMERS
from scheduler.simulate.devices.problems import backed_resources
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.loop.runner import run_until_settled
from scheduler.simulate.replay.backlog import Backlog
from scheduler.simulate.replay.lifecycle import Lifecycle
from scheduler.simulate.replay.meter import Measures, Meter
from scheduler.simulate.replay.timers import Timers
from scheduler.simulate.replay.waits import Waiting  # noqa: TC001 - msgspec resolves annotations at run time
from scheduler.simulate.tuning import SilentRecorder

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.api.objects import Pod
    from scheduler.config.types import KubeSchedulerConfiguration
    from scheduler.simulate.decisions import PodDecision
    from scheduler.simulate.loop.controller_view import ControllerView
    from scheduler.simulate.loop.runner import Step
    from scheduler.simulate.loop.scheduling import Clock, Scheduling
    from scheduler.simulate.replay.trace import Trace
    from scheduler.simulate.simulation import Simulation

_FLUSH_PERIOD: Final = 30
"""The seconds between the scheduler's checks for pods that have been unschedulable for too long."""
_LAST_TIMER: Final = 3600.0
"""After the last arrival and departure, plugins' timers run for this many seconds without a change."""
_MAX_EXAMPLES: Final = 10
_ON_REAL_TIME: Final = {"PreemptionToleration": "its toleration periods are measured in real time, not on the replay's"}


class Unstarted(msgspec.Struct, frozen=True):
    """A pod that never started, and the last reason."""

    pod: str
    message: str


class Result(msgspec.Struct, frozen=True, rename="camel"):
    """The outcome of a replay. `end` is the time of its last change, and `never_started` has only the first pods."""

    name: str
    finished: int
    preemptions: int
    end: float
    waiting: Waiting
    waiting_by_size: dict[str, Waiting]
    never_started: list[Unstarted]
    measures: Measures


class Player:
    """The `Timeline` of one replay. `volcano` is the scheduler name of the Volcano profile, or "".

    `progress` receives the number of pods that have started. Without `skips_attempts`, no `Backlog` is used.
    """

    def __init__(
        self,
        trace: Trace,
        config: KubeSchedulerConfiguration,
        *,
        volcano: str = "",
        progress: Callable[[int], None] = lambda _started: None,
        skips_attempts: bool = True,
    ) -> None:
        self._trace, self._config, self._volcano = trace, config, volcano
        self._progress, self._skips_attempts = progress, skips_attempts
        self._timers = Timers()
        self._epoch = math.ceil(time.time()) + 1.0  # after the times of the cluster's own objects
        self._changed_at = self._next_flush = 0.0
        self._changes = self._started = 0
        self.unstarted: list[str] = []
        """All pods that never started, after `result`."""

    def begin(self, simulation: Simulation, clock: Clock, view: ControllerView, scheduling: Scheduling) -> None:
        """Attach to a simulation; see `Timeline`."""
        self._simulation, self._clock, self._scheduling = simulation, clock, scheduling
        cluster, scheduler = simulation.cluster, simulation.scheduler
        self._queue = scheduler.queue
        clock.time = self._epoch - 1
        cluster.follow(lambda: clock.time)
        for pod in cluster.list(PODS):
            if pod.spec.node_name and not pod.status.start_time:
                cluster.put(pod)
        recorders = cast("dict[str, object]", scheduler.recorders)
        recorders |= dict.fromkeys(recorders, SilentRecorder(MemoryWriter(cluster), "", hostname="simulation"))
        self.pods = Lifecycle(simulation, view, self._trace, self._epoch, self._volcano)
        self._meter = Meter(simulation, self._trace)
        initial, longest = self._config.pod_initial_backoff_seconds, self._config.pod_max_backoff_seconds
        tries = 1 + math.ceil(math.log2(longest / initial))
        self._backlog = Backlog(scheduler, self.owns, self._node_resources(), tries)
        scheduling.skips_backoff = False
        if self._skips_attempts:
            scheduling.pop = self._backlog.pop

    def owns(self, uid: str) -> bool:
        """Return whether a pod is from the trace; see `Timeline`."""
        return uid in self.pods.runs

    def started(self, pod: Pod) -> None:
        """Start a pod's duration; see `Timeline`."""
        if self.owns(pod.metadata.uid):
            self.pods.started(pod)
            self._started += 1
            if not self._started % 100:
                self._progress(min(self._started, self._trace.pods))

    async def run(self, steps: Sequence[Step], pods: int) -> list[Finding]:
        """Let the cluster settle after each event, until none is left; see `Timeline`."""
        timed, pods = [self.pods.step, *steps[:-1]], pods + self._trace.pods
        token = SIMULATED_TIMERS.set(self._timers.call_later)
        try:
            unsettled = await run_until_settled(timed, pods)
            while not unsettled and (due := self._next_due()) < math.inf:
                await self._advance(due)
                unsettled = await run_until_settled(timed, pods)
            self._end = self._changed_at
            if self._simulation.scheduler.waiting:  # gangs that take turns at Permit forever
                await cast("asyncio.Future[bool]", steps[-1]())
        finally:
            SIMULATED_TIMERS.reset(token)
        plugins = {name for profile in self._simulation.scheduler.profiles.values() for name in profile.plugins}
        notes = [Finding(FindingKind.NOT_SIMULATED, name, _ON_REAL_TIME[name]) for name in plugins & {*_ON_REAL_TIME}]
        return [*unsettled, *self.pods.findings(), *notes]

    def result(self, name: str, decisions: Sequence[PodDecision]) -> Result:
        """Return the outcome, given the decisions that the simulation's `run` returned. Call it once."""
        pods = self.pods
        measures = self._meter.result(pods.pending)
        unstarted = list(pods.close({each.pod: each.message for each in decisions}))
        self.unstarted = [pod for pod, _ in unstarted]
        examples = [Unstarted(*each) for each in unstarted[:_MAX_EXAMPLES]]
        waits, end = pods.waits, round(self._end, 3)
        return Result(name, pods.finished, pods.preemptions, end, waits.overall(), waits.by_size(), examples, measures)

    def _node_resources(self) -> list[str]:
        """Return the requested resources that NodeResourcesFit certainly checks against a node's allocatable."""
        profiles = self._simulation.scheduler.profiles.values()
        if not all(any(plugin.name == NODE_RESOURCES_FIT for plugin in each.filter) for each in profiles):
            return []
        arguments = (entry.args for profile in self._config.profiles for entry in profile.plugin_config)
        if any(
            getattr(each, "ignored_resources", 0) or getattr(each, "ignored_resource_groups", 0) for each in arguments
        ):
            return ["cpu", "memory"]
        names = {name for arrival, _ in self._trace.mix for name in incoming_requests(arrival.template)}
        return sorted(names - backed_resources(self._simulation.cluster.list(DEVICE_CLASSES)))

    def _next_due(self) -> float:
        """Return the time of the next event, or infinity. Retries stop once all have seen the unchanged cluster."""
        now, due, changes = self._timers.now, self.pods.next_due, self._simulation.cluster.changes
        if changes != self._changes:
            self._changes, self._changed_at = changes, now
        timer = self._timers.next_due
        if due < math.inf or timer < self._changed_at + _LAST_TIMER:
            due = min(due, timer)
        if not self._simulation.scheduler.unscheduled and not self._volcano:
            return due
        if now < (session := self._simulation.next_session() - self._epoch) < math.inf:
            due = min(due, session)
        if now < self._changed_at + self._queue.longest_unschedulable + 2 * _FLUSH_PERIOD and len(self._queue):
            due = min(due, math.floor(now) + 1 if self._queue.backing_off else max(self._next_flush, now))
        return due

    async def _advance(self, now: float) -> None:
        if now > self._timers.now:
            self._meter.hold(now, self.pods.pending)
            self._scheduling.time_passed()
            self._backlog.time_passed()
        self._clock.time = max(self._clock.time, self._epoch + now)
        self._queue.flush_backoff()
        if now >= self._next_flush:
            self._next_flush = (now // _FLUSH_PERIOD + 1) * _FLUSH_PERIOD
            self._queue.flush_unschedulable()
        self.pods.advance(now)
        if self._timers.advance(now):
            for _ in range(10):  # A pod that timed out at Permit releases its node in its binding cycle.
                await asyncio.sleep(0)
