"""Evaluates the Volcano profile's groups and pods against the current state."""

from __future__ import annotations

import math
import time
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.times import format_time
from scheduler.api.volcano import GROUP_NAME
from scheduler.explain.groups import FITS, GATED, MAX_DRY_RUNS, SCHEDULED, UNSCHEDULABLE, GangExplainer
from scheduler.explain.views import Blocker, Evaluation, GroupExplanation, QueueList
from scheduler.gangs.explain.competitors import Competitors
from scheduler.gangs.explain.misfit import misfit_facts
from scheduler.volcano.explain.queues import queue_views
from scheduler.volcano.explain.search import Search
from scheduler.volcano.explain.trial import dry_run
from scheduler.volcano.model.job import NO_GROUP
from scheduler.volcano.model.task import TaskStatus
from scheduler.volcano.plugins.registry import PLUGINS

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.explain.steps import Steps
    from scheduler.volcano.explain.outcome import Outcome
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.runner import VolcanoRunner

UNGROUPED: Final = f"no controller has created a PodGroup for it (annotation {GROUP_NAME})"


class GroupExplainer(GangExplainer):
    """Explains with dry-run sessions."""

    def __init__(
        self,
        scheduler: Scheduler,
        runner: VolcanoRunner,
        clock: Callable[[], float] = time.time,
        seconds: float = math.inf,
        *,
        dry_runs: int = MAX_DRY_RUNS,
        replay: bool = False,
    ) -> None:
        super().__init__(scheduler, runner, clock, seconds, dry_runs=dry_runs, replay=replay)
        self._runner = runner
        self._competitors = Competitors(scheduler, replay=replay)

    def group_of(self, pod: PodInfo) -> str:
        """Return the job of a pod of this profile."""
        task = self._runner.cache.tasks.get(pod.uid)
        return task.job if task is not None and self.explains(pod) else ""

    def explains(self, pod: PodInfo) -> bool:
        """Return whether the pod is this profile's. Even a placed one has no ordinary evaluation."""
        return pod.scheduler_name == self._runner.name

    def owns(self, key: str) -> bool:
        """Return whether sessions consider the job."""
        cache = self._runner.cache
        cache.refresh()
        return key in cache.jobs and cache.is_ours(cache.jobs[key])

    def waiting(self) -> dict[str, list[PodInfo]]:
        """Return the pending pods of each job that has any, or that is not enqueued."""
        cache = self._runner.cache
        cache.refresh()
        return {
            key: pods
            for key, job in cache.jobs.items()
            if cache.is_ours(job)
            and ((pods := [task.pod for task in job.with_status(TaskStatus.PENDING)]) or job.is_pending())
        }

    def queues(self) -> QueueList:
        """Return all queues, with the deserved shares of the last session, or of a dry run if there was none."""
        runner = self._runner
        runner.cache.refresh()
        views = queue_views(runner, runner.last or runner.engine.run_session(dry_run=True))
        return QueueList(time=format_time(self.options.clock()), queues=tuple(views.values()))

    def group(self, key: str, *, advise: bool = True) -> Steps[GroupExplanation | None]:
        """Explain the group namespace/name. Return None if it is unknown or belongs to another scheduler."""
        outcome = self._dry_run(key)
        if outcome is None:
            return None
        view = self.describe(outcome)
        if advise and view.result == UNSCHEDULABLE:
            return (yield from self._advise(view, outcome, None))
        return view

    def evaluate(self, pod: PodInfo) -> Steps[Evaluation]:
        """Explain a pod through its group. Suggestions are changes that place this pod."""
        task = self._runner.cache.tasks.get(pod.uid)
        outcome = self._dry_run(task.job) if task and not self._runner.blocked else None
        group = self.describe(outcome) if outcome else None
        if pod.node_name:
            prospect = SCHEDULED, pod.node_name, f"is on {pod.node_name}"
        elif task is None or outcome is None or group is None:
            why = UNGROUPED if task is None else "its PodGroup belongs to another scheduler"
            prospect = UNSCHEDULABLE, "", f"waits: {self._runner.blocked or why}"
        else:
            prospect = _prospect(outcome, task)
            if not outcome.places(task):
                group = yield from self._advise(replace(group, member=pod.key), outcome, task)
        return self._evaluation(pod, prospect, group)

    def describe(self, outcome: Outcome) -> GroupExplanation:
        """Return the explanation of an outcome, without suggestions."""
        job = outcome.job
        exists = job.group is not NO_GROUP
        backoff = self._runner.retries.reason(job.key)
        return GroupExplanation(
            time=format_time(self.options.clock()),
            group=job.key,
            result=outcome.verdict(),
            sentence=outcome.sentence(),
            phase=job.phase if exists else "",
            min_member=job.min_member,
            queue=replace(queue_views(self._runner, outcome.session)[job.queue], waiting=()) if exists else None,
            blockers=outcome.blockers() + ((Blocker(sentence=backoff, limit="backoff"),) if backoff else ()),
            members=outcome.members(),
            api_group=self.api_group,
            fit=outcome.fit,
            facts=(*outcome.warnings(), *self._facts(outcome)),
        )

    def _advise(self, view: GroupExplanation, outcome: Outcome, member: Task | None) -> Steps[GroupExplanation]:
        if outcome.job.error:
            return view
        deadline = time.monotonic() + self.options.seconds - outcome.session.seconds
        search = Search(
            self._state,
            self._runner,
            outcome,
            member,
            deadline,
            competitors=self._competitors,
            dry_runs=self.options.dry_runs,
        )
        return (yield from search.advise(view, self.confirm))

    def _dry_run(self, key: str) -> Outcome | None:
        return dry_run(self._state, self._runner, key, competitors=self._competitors)

    def _facts(self, outcome: Outcome) -> tuple[str, ...]:
        if outcome.refused and (first := outcome.refused.get(outcome.misfit(self._state).pod.uid)):
            return (f"{first.pod.name}: {first.refusal}",)
        if not any(outcome.state_of(task)[0] == UNSCHEDULABLE for task in outcome.pending):
            return ()
        engine = self._runner.engine
        ahead = [(one.pod, one.node) for one in outcome.session.binds.values() if one.job != outcome.job.key]
        with self._competitors.placed(0, changed=False):
            facts = misfit_facts(self._state, engine.profile, misfit := outcome.misfit(self._state), ahead)
        waiting = outcome.waiting.get(misfit.pod.uid)
        by_volcano = waiting is not None and not waiting.rejected_by.isdisjoint(PLUGINS)
        return facts or ((f"{misfit.pod.name}: {waiting.fit_error}",) if waiting and by_volcano else ())


def _prospect(outcome: Outcome, task: Task) -> tuple[str, str, str]:
    """Return a pending member's result, its node and a phrase that describes them."""
    if bind := outcome.session.binds.get(task.pod.key):
        return SCHEDULED, bind.node, f"would go to {bind.node}"
    state, reason = outcome.state_of(task)
    if state == FITS:
        return UNSCHEDULABLE, "", f"fits on {outcome.waiting[task.uid].node}, but waits for the rest of its group"
    return GATED if state == GATED else UNSCHEDULABLE, "", f"is pending: {reason or outcome.cause() or 'not tried'}"
