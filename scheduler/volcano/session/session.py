"""The state that the actions of one session share."""

from __future__ import annotations

import logging
import time
from collections import defaultdict
from contextlib import contextmanager
from typing import TYPE_CHECKING, Final, NamedTuple

import msgspec

from scheduler.concurrency.suspension import checkpoint
from scheduler.volcano.model.resource import Resource
from scheduler.volcano.model.result import Hold, SessionResult
from scheduler.volcano.model.roster import Roster
from scheduler.volcano.model.task import TaskStatus
from scheduler.volcano.session.order import Order
from scheduler.volcano.session.tiers import PluginCallError, Tiers, call

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Mapping
    from random import Random

    from scheduler.config.volcano.types import VolcanoConf
    from scheduler.cycle.group.transaction import Transaction, Workspace
    from scheduler.volcano.blocked import Blocked, Demand
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.queue import QueueInfo
    from scheduler.volcano.model.result import Placement
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.fit import Fit, Rejection
    from scheduler.volcano.nodes.pool import SessionNodes
    from scheduler.volcano.session.plugin import Plugin

log = logging.getLogger(__name__)

MAX_TRIALS: Final = 10_000
TRIALS_PER_TASK: Final = 20
"""A job's search for domains or victims stops after MAX_TRIALS, and this many more for each of its tasks."""


class Attempt(NamedTuple):
    """A task's latest placement, which may have been discarded, and whether it evicted for it."""

    status: TaskStatus
    placement: Placement
    evicted: bool


class JobNotes(msgspec.Struct):
    """A session's diagnostics for one job."""

    fit_errors: dict[Task, Fit | str] = {}
    failed_roles: set[str] = set()
    topology: dict[Task, list[Rejection]] = {}
    """For nominated tasks, what pod affinity and topology spread rejected at their latest PreFilter."""
    attempts: dict[Task, Attempt] = {}
    holds: dict[tuple[str, str], Hold] = {}
    deferred: bool = False
    failed: bool = False
    kept: Transaction | None = None
    """Placements that hold their room until the job is ready or the session ends."""

    def forget(self, tasks: Iterable[Task]) -> None:
        """Drop what earlier trials recorded for pending tasks, and the roles that failed."""
        self.failed_roles.clear()
        for task in tasks if self.fit_errors or self.attempts else ():
            self.fit_errors.pop(task, None)
            self.attempts.pop(task, None)


class Session:
    """Jobs, queues, nodes and open plugins. `restore` undoes its changes to the tasks.

    `blocked` has the blocked jobs whose turns may be skipped.
    """

    def __init__(
        self,
        conf: VolcanoConf,
        workspace: Workspace,
        nodes: SessionNodes,
        *,
        jobs: Mapping[str, Job],
        queues: Mapping[str, QueueInfo],
        tasks: Mapping[str, Task],
        eligible: Callable[[Job], bool],
        random: Random,
        now: float,
        keep_scores: bool,
        blocked: Mapping[str, Blocked] | None = None,
        keep_alive: Callable[[], None] = lambda: None,
    ) -> None:
        self.conf, self.workspace, self.state, self.nodes = conf, workspace, workspace.state, nodes
        self.jobs, self.queues, self.tasks = Roster.of(jobs), queues, tasks
        self.blocked = blocked or {}
        self.random, self.now, self.keep_scores = random, now, keep_scores
        self.total = nodes.total()
        every = slice(0, nodes.table.size)
        self.used = Resource.from_counts(
            {name: nodes.used(name, every).sum(dtype=float) for name, _ in self.total.items()}
        )
        self.result = SessionResult(plan=workspace.plan, total=self.total)
        self.notes: defaultdict[str, JobNotes] = defaultdict(JobNotes)
        self.tiers = Tiers(conf, {})
        self.order = Order(conf, {}, self, self.report)
        self._eligible, self._keep_alive = eligible, keep_alive
        self._plugins: dict[str, Plugin] = {}
        self._original: dict[Task, tuple[TaskStatus, str]] = {}

    def open_plugins(self, registry: Mapping[str, type[Plugin]]) -> None:
        """Build the conf's plugins. Raises PluginCallError."""
        for option in self.conf.plugins:
            if (name := option.name) in self._plugins:
                continue
            checkpoint()
            started = time.perf_counter()
            try:
                self._plugins[name] = registry[name](option, self)
            except Exception as exc:
                raise PluginCallError(name, exc) from exc
            self.result.plugin_seconds[name, "OnSessionOpen"] = time.perf_counter() - started
        self.tiers = Tiers(self.conf, self._plugins)
        self.order = Order(self.conf, self._plugins, self, self.report)

    def close_plugins(self) -> None:
        """Let the plugins add to the result."""
        for name, each in self._plugins.items():
            started = time.perf_counter()
            try:
                call(each, lambda plugin: plugin.close())
            except PluginCallError as exc:
                self.report(exc)
            self.result.plugin_seconds[name, "OnSessionClose"] = time.perf_counter() - started

    def move(self, task: Task, status: TaskStatus, node: str) -> None:
        """Change a task's status and node until the session ends."""
        self._original.setdefault(task, (task.status, task.node))
        self.jobs[task.job].move(task, status, node)

    def move_back(self, task: Task) -> None:
        """Undo all moves of a task."""
        self.jobs[task.job].move(task, *self._original.pop(task))

    def moved_jobs(self) -> set[str]:
        """Return the keys of the jobs that have a move in effect."""
        return {task.job for task in self._original}

    def restore(self) -> None:
        """Undo every move, and break the reference cycles through the plugins."""
        for task in list(self._original):
            self.move_back(task)
        del self._plugins, self.tiers, self.order

    def waiting_jobs(self) -> list[Job]:
        """Return the enqueued, valid jobs that have pending tasks."""
        waits = self.by_demand(lambda job: bool(job.with_status(TaskStatus.PENDING)) and self.is_active(job))
        return list(filter(waits, self.jobs.unplaced().values()))

    def by_demand(self, question: Callable[[Job], bool]) -> Callable[[Job], bool]:
        """Return `question`, changed so that blocked jobs with the same demand get the answer of the first."""
        answers: dict[Demand, bool] = {}

        def ask(job: Job) -> bool:
            blocked = self.blocked.get(job.key)
            if blocked is None or not blocked.is_untouched():
                return question(job)
            if blocked.demand not in answers:
                answers[blocked.demand] = question(job)
            return answers[blocked.demand]

        return ask

    def is_active(self, job: Job) -> bool:
        """Return whether a job is enqueued and valid."""
        if not job.is_pending() and not job.error:
            with self.isolate(job):
                return not self.held(job, self.tiers.check_valid(job))
        return False

    def pending_tasks(self, job: Job) -> list[Task]:
        """Return a job's pending tasks without scheduling gates, in order."""
        return self.order.tasks(task for task in job.with_status(TaskStatus.PENDING) if not task.gated)

    def is_eligible(self, job: Job) -> bool:
        """Return whether the caller lets the session work on the job now."""
        checkpoint()
        return self._eligible(job)

    def take_turn(self, job: Job) -> bool:
        """Return whether an action may work on the job now."""
        checkpoint()
        notes = self.notes[job.key]
        if notes.failed:
            return False
        eligible = self._eligible(job)
        notes.deferred |= not eligible
        return eligible

    def held(self, job: Job, hold: Hold | None) -> bool:
        """Record a plugin's objection, and return whether there is one."""
        if hold is not None:
            self.notes[job.key].holds[hold.plugin, hold.stage] = hold
        return hold is not None

    def spend(self, job: Job, trials: int = 1) -> None:
        """Count work on the choice of a job's domains or victims. Such work is limited, so it counts as progress."""
        self._keep_alive()
        self.result.trials[job.key] = self.result.trials.get(job.key, 0) + trials

    def forgive(self, job: Job) -> None:
        """Forget the trials of a job that has made room. A pause would leave the freed nodes empty."""
        self.result.trials.pop(job.key, None)

    def is_exhausted(self, job: Job, extra: int = 0) -> bool:
        """Return whether a job's search has to stop, and record that. `extra` raises the limit."""
        limit = MAX_TRIALS + TRIALS_PER_TASK * len(job.tasks) + extra
        if self.result.trials.get(job.key, 0) < limit:
            return False
        message = f"the search stopped after {limit} trials, so there may be room that it did not find"
        return self.held(job, Hold(message, limit="search", stage="search"))

    def check_overused(self, queue: QueueInfo) -> Hold | None:
        """Return why a queue gets no turn, or None."""
        try:
            return self.tiers.check_overused(queue)
        except PluginCallError as exc:
            return self.report(exc)

    def fit_failed(self, task: Task, error: Fit | str) -> None:
        """Record why a task has no node."""
        notes = self.notes[task.job]
        notes.fit_errors[task] = error
        notes.failed_roles.add(task.role)

    @contextmanager
    def isolate(self, job: Job) -> Iterator[None]:
        """Turn an exception into a hold that excludes only this job from the rest of the session."""
        try:
            yield
        except Exception as exc:
            self.notes[job.key].failed = self.held(job, self.report(exc))

    def report(self, exc: Exception) -> Hold:
        """Log an exception, once per session and text, and return it as a hold."""
        plugin = exc.plugin if isinstance(exc, PluginCallError) else ""
        message = str(exc) if plugin else f"{type(exc).__name__}: {exc}"
        if message not in self.result.errors:
            self.result.errors.append(message)
            log.error("Error in a Volcano session: %s", message, exc_info=exc)
        return Hold(message, plugin=plugin, stage="error")
