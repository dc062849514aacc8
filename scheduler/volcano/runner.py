"""Runs Volcano sessions in the scheduling loop and executes their plans."""

from __future__ import annotations

import asyncio
import logging
import math
import time
from functools import partial
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.conditions import is_terminal
from scheduler.api.type_names import VOLCANO_GANGS
from scheduler.cache.changes import Change
from scheduler.cache.objects import NOT_LISTED
from scheduler.cache.vgpu_assignments import Assignments
from scheduler.cycle.group.executor import PlanExecutor
from scheduler.cycle.group.holds import Holds
from scheduler.cycle.group.retries import Retries
from scheduler.cycle.group.trigger import PERIOD, Trigger
from scheduler.cycle.group_scheduler import GroupScheduler
from scheduler.framework.group import GroupPostFilter, OperationKind
from scheduler.volcano.cache import JobCache
from scheduler.volcano.costly_searches import CostlySearches
from scheduler.volcano.engine import Engine
from scheduler.volcano.eviction_loops import EvictionLoops
from scheduler.volcano.evictions import Evictions
from scheduler.volcano.kinds import POD_GROUPS, WATCHES
from scheduler.volcano.model.result import Hold, SessionResult, SkippedJob, changed_keys
from scheduler.volcano.model.task import TaskStatus
from scheduler.volcano.reasons import Verdicts
from scheduler.volcano.recovery import Recovery

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from scheduler.api.objects import Pod
    from scheduler.cache.pods import PodInfo
    from scheduler.config.volcano.types import VolcanoConf
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.framework.group import Operation
    from scheduler.framework.runtime.profile import Profile
    from scheduler.volcano.model.job import Job

log = logging.getLogger(__name__)

_RETRY_AFTER_ERROR: Final = 5.0
_GATES: Final = frozenset({"valid", "enqueue", "overused", "allocate"})
"""The stages at which a job is held back whatever room the nodes have."""
DIAGNOSES: Final = 50
"""The number of unchanged, blocked groups whose messages a session of the scheduling loop renews."""

_SYNC_PATIENCE: Final = 5.0
"""Seconds that ordinary pods wait at startup for the lists that reveal partly bound gangs."""


def runner_of(scheduler: Scheduler) -> VolcanoRunner | None:
    """Return a scheduler's Volcano runner, or None if it has no Volcano profile."""
    runner = scheduler.group_schedulers.get(VOLCANO_GANGS)
    return runner if isinstance(runner, VolcanoRunner) else None


class VolcanoRunner(GroupScheduler):
    """The Volcano profile of a scheduler. `Scheduler.run` drives it; `step` runs a single session.

    `last` is the latest session's result, which the `listeners` receive after its binds and evictions have started.
    Raises ValueError if a plugin rejects its arguments.
    """

    api_group = VOLCANO_GANGS
    group_kind = POD_GROUPS
    group_explainer_path = "scheduler.volcano.explain.explainer:GroupExplainer"

    def __init__(
        self, scheduler: Scheduler, conf: VolcanoConf, name: str, clock: Callable[[], float] = time.monotonic
    ) -> None:
        assert scheduler.handle is not None
        self._scheduler = scheduler
        self._handle = scheduler.handle
        self._clock = clock
        self.name = name
        self.cache = JobCache(scheduler.state, name)
        self._assignments = Assignments.shared(self._handle.shared)
        self.retries = Retries(clock)
        self.last: SessionResult | None = None
        self.listeners: list[Callable[[SessionResult], None]] = []
        self._evictions = Evictions(self._handle, name, self.retries.back_off)
        self._executor = PlanExecutor(scheduler, self.retries, self._latest, self._evict)
        self._loops = EvictionLoops()
        self._costly = CostlySearches()
        self._verdicts = Verdicts()
        self._holds = Holds(scheduler)
        self._trigger = Trigger(clock)
        self._timer: asyncio.TimerHandle | None = None
        self._started = self._leading = False
        self._has_waiting_jobs = False
        self._post_filtered: list[int] = []
        """The versions of the objects that the last `_post_filter` saw."""
        self._recovery = Recovery(scheduler.state, self.cache, clock)
        self._install(conf, Engine(conf, self._handle, name, self.cache))

    @property
    def evicting(self) -> frozenset[str]:
        """The UIDs of the victims whose eviction is in flight."""
        return self._evictions.in_flight()

    @property
    def blocked(self) -> str:
        """Why no session can run, such as a missing CRD, or "" if sessions can run."""
        errors = self._scheduler.state.objects.errors
        return next((errors[kind.key] for kind in self._kinds if kind.key in errors and not kind.optional), "")

    def set_conf(self, conf: VolcanoConf) -> None:
        """Use another configuration from the next session on. Raises ValueError, and keeps the old one, if invalid."""
        self._scheduler.lock.call(self._install, conf, Engine(conf, self._handle, self.name, self.cache, self.engine))

    def invalidate(self) -> None:
        """Run another session soon, even if nothing has changed."""
        self._scheduler.lock.call(self._trigger.request)

    def set_pod(self, pod: Pod, info: PodInfo) -> None:
        """Add or update a pod; see `GroupScheduler`."""
        self.cache.set_pod(pod, info)
        self._assignments.set_pod(pod)
        if is_terminal(pod):
            self._recovery.pod_left()

    def remove_pod(self, uid: str) -> None:
        """Remove a pod; see `GroupScheduler`."""
        self.cache.remove_pod(uid)
        self._assignments.remove_pod(uid)
        self._evictions.forget(uid)
        self._recovery.pod_left()

    def group_name(self, pod: PodInfo) -> str:
        """Return the name of the PodGroup of one of this profile's pods, or ""."""
        task = self.cache.tasks.get(pod.uid) if pod.scheduler_name == self.name else None
        return "" if task is None else task.job.partition("/")[2]

    def missing_members(self, pod: PodInfo) -> int:
        """Return how many tasks a job needs to be ready, or 0 if the last session held it back for another reason."""
        task = self.cache.tasks.get(pod.uid)
        result = None if task is None or self.last is None else self.last.jobs.get(task.job)
        job = None if result is None else self.cache.jobs.get(result.key)
        if result is None or job is None or job.is_pending() or any(hold.stage in _GATES for hold in result.holds):
            return 0
        return max(job.min_member - job.ready_count, 1)

    def own_profile(self) -> Profile:
        """Return the profile of the current conf."""
        return self.engine.profile

    async def step(self) -> SessionResult:
        """Run one complete session, and start its binds and evictions."""
        return await self._scheduler.lock.run_exclusive(partial(self._run, math.inf))

    async def take_turn(self) -> None:
        """Run a session if one is due; see `GroupScheduler`."""
        scheduler = self._scheduler
        if not self._started:
            self._started = True
            await self._wait_for_lists()
        if scheduler.lock.held or self._is_due():  # While a dry run holds the lock, the inputs cannot be read.
            await scheduler.lock.run_exclusive(self._run_turn, progress=lambda: scheduler.state.nodes.log.end)
        if self._timer is None:
            self._timer = asyncio.get_running_loop().call_later(PERIOD / 2, self._wake)

    async def _wait_for_lists(self) -> None:
        for _ in range(round(_SYNC_PATIENCE / PERIOD)):
            if not self.blocked.startswith(NOT_LISTED):
                return
            await asyncio.sleep(PERIOD)

    def _wake(self) -> None:
        self._timer = None
        self._scheduler.queue.wake()

    def _install(self, conf: VolcanoConf, engine: Engine) -> None:
        self.conf = conf
        self.engine: Engine = engine
        self._kinds = [*WATCHES, *(kind for plugin in engine.profile.plugins.values() for kind in plugin.watches)]
        self._handle.declarations.watch(self, self._kinds)
        self._trigger.request()

    def _is_due(self) -> bool:
        if self._clock() >= self.retries.next_due:
            self._trigger.request()
        return self._trigger.is_due(self._inputs, urgent=self._recovery.urgent) and not self._scheduler.paused()

    def _inputs(self) -> object:
        """Return the versions of what a session reads. The use of nodes matters only while a job waits."""
        state = self._scheduler.state
        self.cache.refresh()
        inputs = [self.blocked, self.cache.version, state.nodes.log.end_of(int(Change.ALLOCATABLE))]
        if self._has_waiting_jobs:
            inputs += self.engine.inputs()
        return inputs

    def _run_turn(self) -> None:
        if not self._is_due():
            return
        start, progress = self._clock(), False
        try:
            if not self._leading and not self.blocked:
                self._leading = True  # The previous leader may have stopped in the middle of any gang.
                self._recovery.update(self.cache.jobs)
            self._costly.resume_due(start)
            result = self._run(self._trigger.budget, DIAGNOSES)
            progress = bool(result.binds)
            if (delay := self._costly.record(result, self._clock())) is not None:
                self._trigger.request(delay)
        finally:
            self._trigger.rest(start, progress=progress)

    def _run(self, budget: float, diagnoses: int | None = None) -> SessionResult:
        self._recovery.update(self.retries.end_due())
        if self.blocked:
            return self._report_blocked()
        completed = self._complete_gangs()
        deadline = self._clock() + budget
        result = self._search(lambda _job: self._clock() < deadline, diagnoses)
        self._has_waiting_jobs = any(job.waiting or job.holds for job in result.jobs.values())
        self._trigger.searched(self._inputs())
        if self._clock() >= deadline:
            self._trigger.request()
        if result.errors:
            self._trigger.request(_RETRY_AFTER_ERROR)
        if result.wake_at is not None:
            self._trigger.request(result.wake_at - time.time())
        if result.plan is not None:
            self._execute(result)
            self._holds.update(self._held_pods(result))
            self._post_filter(result)
            result.plan = None  # Its cycles are large.
            result.binds |= completed.binds
            self._publish(result)
            if (delay := self._loops.update(result, self._clock())) is not None:
                self._trigger.request(delay)
        return result

    def _report_blocked(self) -> SessionResult:
        """Publish why no session can run, as the obstacle of every pending pod."""
        self._holds.update(())
        self._trigger.searched(self._inputs())
        pending = [task.pod for task in self.cache.tasks.values() if task.status is TaskStatus.PENDING]
        pods = [pod for pod in pending if not self._scheduler.state.is_assumed(pod.uid)]
        skipped = SkippedJob("", None, "Blocked", self.blocked, (*pods, *self.cache.ungrouped.values()))
        result = SessionResult(errors=[self.blocked], skipped={"": skipped})
        if not self.blocked.startswith(NOT_LISTED):
            self._publish(result)
        return result

    def _complete_gangs(self) -> SessionResult:
        """Run a session for the partly bound gangs alone, so that Volcano's order cannot put new work first."""
        if not self._recovery.gangs:
            return SessionResult()
        with self._recovery.without_new_work() as contenders:
            result = self._search(lambda job: job.key in contenders, 0)
        if (plan := result.plan) is not None:  # Evictions need the true shares, so they are left to the full session.
            binding = [commit for commit in plan.commits if commit.of(OperationKind.ALLOCATE)]
            others = [op for commit in plan.commits if commit not in binding for op in commit.operations]
            result.plan = replace(plan, commits=binding, undecided=plan.undecided + others)
        self._execute(result)
        return result

    def _search(self, wanted: Callable[[Job], bool], diagnoses: int | None) -> SessionResult:
        """Run the engine. If it raises, the state is unchanged and the result has no plan."""

        def eligible(job: Job) -> bool:
            self._scheduler.lock.renew()
            return wanted(job) and self._pause_reason(job.key) is None

        try:
            return self.engine.run_session(
                eligible=eligible, evicting=self.evicting, admitted=self._recovery.gangs, diagnoses=diagnoses
            )
        except Exception as exc:
            log.exception("The Volcano session failed")
            self._scheduler.metrics.plugin_errors.labels("Volcano", "Session").inc()
            return SessionResult(errors=[f"{type(exc).__name__}: {exc}"])

    def _execute(self, result: SessionResult) -> None:
        """Execute the plan, and remove what was dropped from the result."""
        for commit in () if result.plan is None else self._executor.execute(result.plan):
            for operation in commit.operations:
                for decisions in (result.binds, result.pipelined, result.evictions):
                    decisions.pop(operation.pod.key, None)
        if self._scheduler.on_tried is not None:
            self._scheduler.on_tried(len(result.binds))

    def _post_filter(self, result: SessionResult) -> None:
        """Let plugins release what they hold for the jobs that the session tried and could not place."""
        plugins = [plugin for plugin in self.engine.profile.plugins.values() if isinstance(plugin, GroupPostFilter)]
        before, objects = self._post_filtered, self._scheduler.state.objects
        self._post_filtered = [objects.version(kind.key) for plugin in plugins for kind in plugin.watches]
        done = self.last.jobs if self.last is not None and before == self._post_filtered else {}
        for key in changed_keys(done, result.jobs):
            if (job := result.jobs.get(key)) and job.waiting and not job.deferred and self._pause_reason(key) is None:
                pods = [task.pod for task in job.waiting if task.pod.uid not in self._holds.pods]
                for plugin in plugins:
                    plugin.group_post_filter(pods)

    def _held_pods(self, result: SessionResult) -> Iterator[PodInfo]:
        """Yield the placed members of pipelined gangs, with at least their job's priority."""
        assert result.plan is not None
        for pod in self._holds.pods.values():
            task = self.cache.tasks.get(pod.uid)
            if task is not None and task.job in result.jobs and result.jobs[task.job].deferred:
                yield pod
        gangs = {placement.job for placement in result.pipelined.values()}
        placed = [placement.pod.on(placement.node) for placement in result.pipelined.values()]
        placed += [operation.pod for operation in result.plan.undecided if operation.kind is OperationKind.ALLOCATE]
        for pod in placed:
            task = self.cache.tasks.get(pod.uid)
            if task is not None and task.job in gangs:
                yield replace(pod, priority=max(pod.priority, self.cache.jobs[task.job].priority))

    def _publish(self, result: SessionResult) -> None:
        for key, job in result.jobs.items():
            if (reason := self._pause_reason(key)) is not None:
                result.jobs[key] = replace(job, deferred=True, holds=(Hold(reason, stage="error"), *job.holds))
        result.verdicts = self._verdicts.of(result, self._clock())
        self.last = result
        for listener in self.listeners:
            try:
                listener(result)
            except Exception:  # The plan is already executed, and the other listeners still need the result.
                log.exception("A listener failed on the result of a Volcano session")

    def _pause_reason(self, group: str) -> str | None:
        return self._loops.paused.get(group) or self._costly.paused.get(group) or self.retries.reason(group)

    def _evict(self, group: str, eviction: Operation) -> None:
        if task := self.cache.tasks.get(eviction.pod.uid):
            self._loops.record(group, task.job)
        job = self.cache.jobs.get(group)
        pending = () if job is None else job.with_status(TaskStatus.PENDING)
        self._evictions.start(group, eviction, next((task.pod for task in pending), None))

    def _latest(self, pod: PodInfo) -> PodInfo | None:
        task = self.cache.tasks.get(pod.uid)
        return None if task is None or task.status is not TaskStatus.PENDING else task.pod
