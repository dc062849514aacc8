"""The turns of allocate, on all nodes. Source: volcano pkg/scheduler/actions/allocate/allocate.go."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from scheduler.api.hypernodes import HARD, SOFT
from scheduler.config.volcano.catalog import NETWORK_TOPOLOGY
from scheduler.volcano.actions.placing import Scope, TaskPlacer
from scheduler.volcano.actions.worksheet import Worksheet, placeable_tasks
from scheduler.volcano.model.result import GroupEvent
from scheduler.volcano.session.statement import Statement

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.subgroups import SubGroup
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.session.order import TaskQueue
    from scheduler.volcano.session.session import Session


class Allocator:
    """Keeps each job's untried tasks between its turns. `hypernodes.HyperNodeAllocator` adds the choice of domains."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._placer = TaskPlacer(session)
        self._untried: dict[Job, TaskQueue] = {}
        self._worksheets: dict[Job, Worksheet] = {}

    def turn(self, job: Job) -> bool:
        """Bind, keep or discard one statement, and return whether the job gets another turn."""
        session = self._session
        if not session.take_turn(job):
            return False
        if job not in self._untried and job not in self._worksheets:
            self._begin(job)
        with Statement(session, job) as statement:
            if job in self._untried:
                self._place_tasks(statement, self._untried[job])
                more = bool(self._untried[job])
            elif (rest := self._place_group(statement, self._worksheets[job])) is not None:
                self._worksheets[job], more = rest, bool(rest)
            else:
                return False
            if session.tiers.job_ready(job):
                statement.bind()
                return more
            if session.tiers.job_pipelined(job):
                statement.keep()
        return False

    def _begin(self, job: Job) -> None:
        if job.sub_groups is not None and (job.sub_groups.policies or self._has_limit(job)):
            self._worksheets[job] = Worksheet(self._session, job)
        else:
            self._untried[job] = self._session.order.queue(placeable_tasks(self._session, job))
        if job.sub_groups is not None and (reason := self._why_unconfined(job)):
            message = f"the hard network topology has no effect: {reason}"
            self._session.result.events.append(GroupEvent(job.key, "Warning", "TopologyIgnored", message))

    def _has_limit(self, job: Job) -> bool:
        """Return whether a job without policies is placed like a sub-group, which forgets failures between turns."""
        return any(each.mode == SOFT or each.highest_tier_allowed is not None for each in job.topologies())

    def _why_unconfined(self, job: Job) -> str:
        """Return why a hard topology of the job restricts nothing, or ""."""
        hard = any(each.mode == HARD for each in job.topologies())
        return f"the scheduler's conf does not list the plugin {NETWORK_TOPOLOGY}" if hard else ""

    def _place_tasks(self, statement: Statement, tasks: TaskQueue) -> None:
        """Place tasks of a job that has no worksheet."""
        self._placer.place(statement, tasks, Scope())

    def _place_group(self, statement: Statement, sheet: Worksheet) -> Worksheet | None:
        """Place sub-groups until the job is ready. Return what remains, or None if nothing can be kept."""
        return sheet if self._fill(statement, sheet, partial(self._place_sub_group, statement, sheet)) else None

    def _place_sub_group(self, statement: Statement, sheet: Worksheet, sub_group: SubGroup) -> bool:
        with Statement(self._session, sheet.job) as attempt:
            rest = self._round(attempt, sheet, Scope(sub_group))
            if rest is not None:
                statement.merge(attempt)
                sheet.tasks[sub_group] = rest
        return rest is not None

    def _fill(self, statement: Statement, sheet: Worksheet, place: Callable[[SubGroup], bool]) -> bool:
        """Call `place` for the queued sub-groups until the job is ready. Return whether it is ready or pipelined."""
        tiers, job = self._session.tiers, sheet.job
        while sheet:
            if place(sub_group := sheet.pop()):
                if sheet.tasks[sub_group]:
                    sheet.push(sub_group)
                if tiers.job_ready(job):
                    return True
        return statement.has_operations and tiers.job_pipelined(job)

    def _round(self, attempt: Statement, sheet: Worksheet, scope: Scope) -> list[Task] | None:
        """Place a sub-group's tasks. Return the untried ones, or None if the attempt has to be discarded."""
        session, job, sub_group = self._session, sheet.job, scope.sub_group
        assert sub_group is not None
        tasks = session.order.queue(sheet.tasks[sub_group])
        session.notes[job.key].forget(tasks)
        self._placer.place(attempt, tasks, scope)
        enough = session.tiers.sub_group_ready(job, sub_group) or session.tiers.sub_group_pipelined(job, sub_group)
        return list(tasks) if enough and attempt.has_operations else None
