"""Evaluates the Volcano profile's groups and pods against the current state."""

from __future__ import annotations

import math
import time
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.times import format_time
from scheduler.api.volcano import GROUP_NAME
from scheduler.explain.views import Blocker, Decision, Evaluation, GroupExplanation, QueueList, Summary
from scheduler.volcano.explain.outcome import FITS, GATED, SCHEDULED, UNSCHEDULABLE
from scheduler.volcano.explain.queues import queue_views
from scheduler.volcano.explain.search import Search
from scheduler.volcano.explain.trial import dry_run
from scheduler.volcano.model.job import NO_GROUP

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.cache.pods import PodInfo
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.explain.steps import Steps
    from scheduler.volcano.explain.outcome import Outcome
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.runner import VolcanoRunner

UNGROUPED: Final = f"no controller has created a PodGroup for it (annotation {GROUP_NAME})"


class GroupExplainer:
    """Explains with dry-run sessions. Run each step between attempts. `seconds` limits a search for suggestions."""

    def __init__(
        self,
        scheduler: Scheduler,
        runner: VolcanoRunner,
        clock: Callable[[], float] = time.time,
        seconds: float = math.inf,
    ) -> None:
        self._state = scheduler.state
        self._runner = runner
        self._clock = clock
        self._seconds = seconds

    def queues(self) -> QueueList:
        """Return all queues, with the deserved shares of the last session, or of a dry run if there was none."""
        runner = self._runner
        runner.cache.refresh()
        views = queue_views(runner, runner.last or runner.engine.run_session(dry_run=True))
        return QueueList(time=format_time(self._clock()), queues=tuple(views.values()))

    def group(self, key: str, *, advise: bool = True) -> Steps[GroupExplanation | None]:
        """Explain the group namespace/name. Return None if it is unknown or belongs to another scheduler."""
        outcome = dry_run(self._state, self._runner, key)
        if outcome is None:
            return None
        view = self.describe(outcome)
        if advise and view.result == UNSCHEDULABLE:
            return (yield from self._advise(view, outcome, None))
        return view

    def evaluate(self, pod: PodInfo) -> Steps[Evaluation]:
        """Explain a pod through its group. Suggestions are changes that place this pod."""
        task = self._runner.cache.tasks.get(pod.uid)
        outcome = dry_run(self._state, self._runner, task.job) if task and not self._runner.blocked else None
        group = self.describe(outcome) if outcome else None
        if pod.node_name:
            result, node, text = SCHEDULED, pod.node_name, f"is on {pod.node_name}"
        elif task is None or outcome is None or group is None:
            why = UNGROUPED if task is None else "its PodGroup belongs to another scheduler"
            result, node, text = UNSCHEDULABLE, "", f"waits: {self._runner.blocked or why}"
        else:
            result, node, text = _prospect(outcome, task)
            if not outcome.places(task):
                group = yield from self._advise(group, outcome, task)
        now, message = format_time(self._clock()), f"{pod.key} {text}"
        summary = Summary(
            id=0,
            time=now,
            pod=pod.key,
            uid=pod.uid,
            profile=pod.scheduler_name,
            result=result,
            node=node,
            message=message,
        )
        return Evaluation(time=now, decision=Decision(summary=summary), group=group)

    def describe(self, outcome: Outcome) -> GroupExplanation:
        """Return the explanation of an outcome, without suggestions."""
        job = outcome.job
        exists = job.group is not NO_GROUP
        backoff = self._runner.retries.reason(job.key)
        return GroupExplanation(
            time=format_time(self._clock()),
            group=job.key,
            result=outcome.verdict(),
            sentence=outcome.sentence(),
            phase=job.phase if exists else "",
            min_member=job.min_member,
            queue=replace(queue_views(self._runner, outcome.session)[job.queue], waiting=()) if exists else None,
            blockers=outcome.blockers() + ((Blocker(sentence=backoff, limit="backoff"),) if backoff else ()),
            members=outcome.members(),
        )

    def _advise(self, view: GroupExplanation, outcome: Outcome, member: Task | None) -> Steps[GroupExplanation]:
        if outcome.job.error:
            return view
        deadline = time.monotonic() + self._seconds - outcome.session.seconds
        search = Search(self._state, self._runner, outcome, member, deadline)
        helps = yield from search.run()
        return replace(view, helps=helps, tried=search.tried, not_tried=tuple(search.notes.values()))


def _prospect(outcome: Outcome, task: Task) -> tuple[str, str, str]:
    """Return a pending member's result, its node and a phrase that describes them."""
    if bind := outcome.session.binds.get(task.pod.key):
        return SCHEDULED, bind.node, f"would go to {bind.node}"
    state, reason = outcome.state_of(task)
    if state == FITS:
        return UNSCHEDULABLE, "", f"fits on {outcome.waiting[task.uid].node}, but waits for the rest of its group"
    return GATED if state == GATED else UNSCHEDULABLE, "", f"is pending: {reason or outcome.cause() or 'not tried'}"
