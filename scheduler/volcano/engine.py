"""Runs the sessions of one scheduler.conf."""

from __future__ import annotations

import math
import time
import uuid
from contextlib import ExitStack
from random import Random
from typing import TYPE_CHECKING, Final

from scheduler.api.volcano import GROUP_NAME, INQUEUE, PENDING
from scheduler.cycle.group.executor import filter_inputs
from scheduler.cycle.group.transaction import Workspace
from scheduler.volcano.actions.allocate import allocate
from scheduler.volcano.actions.backfill import backfill
from scheduler.volcano.actions.enqueue import enqueue, pending_groups
from scheduler.volcano.actions.gang_eviction import gangpreempt, gangreclaim
from scheduler.volcano.actions.preempt import preempt
from scheduler.volcano.actions.reclaim import reclaim
from scheduler.volcano.blocked import BlockedJobs
from scheduler.volcano.kinds import DISRUPTION_BUDGETS, RESOURCE_QUOTAS
from scheduler.volcano.model.result import SkippedJob
from scheduler.volcano.model.task import TaskStatus
from scheduler.volcano.nodes.pool import NodePool
from scheduler.volcano.plugins.registry import PLUGINS
from scheduler.volcano.session.report import queue_results
from scheduler.volcano.session.results import JobResults
from scheduler.volcano.session.session import Session
from scheduler.volcano.session.statement import JobAccounts
from scheduler.volcano.session.tiers import PluginCallError

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Iterable

    from scheduler.api.volcano import PodGroup, Queue
    from scheduler.cache.pods import PodInfo
    from scheduler.config.volcano.types import VolcanoConf
    from scheduler.framework.handle import Handle
    from scheduler.framework.interface import Plugin
    from scheduler.volcano.cache import JobCache
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.result import SessionResult

ACTIONS: Final = {
    action.__name__: action for action in (enqueue, allocate, backfill, preempt, reclaim, gangpreempt, gangreclaim)
}

_GROUPING_TIME: Final = 5.0
"""Seconds that a controller gets to give a new pod a group, before a status write could conflict with its update."""
_DIAGNOSIS_PERIOD: Final = 1.0
"""Seconds between the sessions that only bring the messages of blocked jobs up to date."""
_UNGROUPED: Final = f"the pod has no {GROUP_NAME} annotation, and no controller has created a PodGroup for it"


class Engine:
    """Decides, and leaves it to the caller to execute the result's plan.

    Raises ValueError for invalid plugin arguments. `former` is the engine that it replaces after a reload.
    """

    def __init__(
        self, conf: VolcanoConf, handle: Handle, name: str, cache: JobCache, former: Engine | None = None
    ) -> None:
        self.conf = conf
        self.cache = cache
        self.pool: NodePool = NodePool(
            conf, handle, name, former.pool if former else None, _companions(conf, handle, former)
        )
        self.profile = self.pool.profile
        self.keep_scores = False
        self.clock: Callable[[], float] = time.time
        self._handle = handle
        self._blocked = BlockedJobs(conf)
        self._results = JobResults()
        self._inputs: object = None

    def inputs(self) -> list[int]:
        """Return the versions of everything that decides whether a waiting job fits."""
        state = self._handle.state
        limits = [state.objects.version(kind.key) for kind in (RESOURCE_QUOTAS, DISRUPTION_BUDGETS)]
        polls = [poll.version for plugin in self.profile.plugins.values() for poll in plugin.polls]
        return [self.cache.version, *filter_inputs(state, self.profile), *limits, *polls]

    def run_session(
        self,
        *,
        eligible: Callable[[Job], bool] = lambda _job: True,
        evicting: Collection[str] = (),
        admitted: Collection[str] = (),
        dry_run: bool = False,
        groups: Iterable[PodGroup] = (),
        queues: Iterable[Queue] = (),
        pods: Iterable[PodInfo] = (),
        diagnoses: int | None = None,
        focus: Collection[str] = (),
        seed: int = 0,
    ) -> SessionResult:
        """Run the actions once. The only lasting effect is that enqueued groups stay enqueued in the cache.

        A job gets a turn only while it is `eligible`, but always counts towards shares. `evicting` has the UIDs of
        pods whose deletion is in flight. The `admitted` jobs are enqueued without asking the plugins. A dry run is
        repeatable by `seed` and has no effect; for `groups`, `queues` and `pods`, see `JobCache.what_if`.

        With `diagnoses`, only that many of the unchanged jobs that stay blocked get new messages, in addition to those
        in `focus`, which must name every job that `groups` and `pods` change. The decisions are the same.
        """
        started, cache = time.perf_counter(), self.cache
        cache.refresh()
        if self.inputs() != self._inputs:
            self._blocked.outdate()
        nodes = self.pool.open(evicting)
        with ExitStack() as undo:
            undo.enter_context(cache.what_if(groups, queues, pods))
            workspace = undo.enter_context(Workspace(self._handle.state, self.profile, [nodes]))
            jobs, skipped = cache.select()
            blocked = self._blocked.open(jobs, diagnoses, focus)
            session = Session(
                self.conf,
                workspace,
                nodes,
                jobs=jobs,
                queues=cache.queues,
                tasks=cache.tasks,
                eligible=eligible,
                random=Random(seed) if dry_run else self._handle.random,
                now=self.clock(),
                keep_scores=self.keep_scores,
                blocked=blocked,
                keep_alive=self._handle.keep_alive,
            )
            undo.callback(session.restore)
            workspace.participants.append(accounts := JobAccounts(session))
            undo.callback(accounts.detach)
            if dry_run:
                undo.callback(_return_to_pending, pending_groups(session))
            _count_in_flight(session, evicting, admitted)
            cache.select()
            _run_actions(session)
            complete = not dry_run and session.jobs.only is None
            self._results.fill(session, self._blocked if complete else None)
            session.result.queues = queue_results(session)
            session.close_plugins()
        result = session.result
        for placement in () if dry_run else result.binds.values():
            cache.jobs[placement.job].was_bound = True
        result.shared_queues = cache.shared_queues()
        result.uid, result.skipped, result.seconds = str(uuid.uuid4()), skipped, time.perf_counter() - started
        self._report_ungrouped(result, session.now)
        if complete and self._blocked.is_outdated:
            result.wake_at = min(session.now + _DIAGNOSIS_PERIOD, result.wake_at or math.inf)
        self._inputs = self.inputs()
        return result

    def _report_ungrouped(self, result: SessionResult, now: float) -> None:
        for pod in self.cache.ungrouped.values():
            if now < (due := pod.created + _GROUPING_TIME):
                result.wake_at = min(due, result.wake_at or due)
            else:
                key = f"{pod.key} (no group)"
                result.skipped[key] = SkippedJob(key, None, "PodGroupNotFound", _UNGROUPED, (pod,))


def _companions(conf: VolcanoConf, handle: Handle, former: Engine | None) -> dict[str, Plugin]:
    known = former.profile.plugins if former else {}
    names = dict.fromkeys(option.name for option in conf.plugins)
    built = {name: PLUGINS[name].companion(conf, handle, known.get(name)) for name in names}
    return {name: companion for name, companion in built.items() if companion is not None}


def _return_to_pending(jobs: Iterable[Job]) -> None:
    for job in jobs:
        if not job.is_pending():
            job.phase = PENDING


def _count_in_flight(session: Session, evicting: Iterable[str], admitted: Iterable[str]) -> None:
    """Apply the admissions, binds and evictions that the watch has not confirmed yet."""
    for job in filter(None, map(session.jobs.get, admitted)):
        job.was_bound = True
        if job.is_pending() and not job.error:
            job.phase = INQUEUE
    for uid, pod in session.state.assumed.items():
        if (task := session.tasks.get(uid)) and task.job in session.jobs and task.status is TaskStatus.PENDING:
            session.move(task, TaskStatus.BINDING, pod.node_name)
    for task in filter(None, map(session.tasks.get, evicting)):
        if task.job in session.jobs and task.status in (TaskStatus.BOUND, TaskStatus.RUNNING):
            session.move(task, TaskStatus.RELEASING, task.node)


def _run_actions(session: Session) -> None:
    try:
        session.open_plugins(PLUGINS)
    except PluginCallError as exc:  # scheduling without the plugin could break a gang or a queue limit
        hold = session.report(exc)
        for job in session.jobs.values():
            session.held(job, hold)
        return
    for name in session.conf.actions:
        started = time.perf_counter()
        ACTIONS[name](session)
        session.result.action_seconds[name] = time.perf_counter() - started
