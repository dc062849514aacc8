"""The drf plugin (dominant resource fairness), without hierarchy. Source: volcano pkg/scheduler/plugins/drf."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.volcano.session.plugin import Accounting, JobOrder, Preemptable, SessionView

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.config.volcano.types import PluginOption
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.resource import Resource
    from scheduler.volcano.model.task import Task

_SHARE_TOLERANCE: Final = 1e-6


class Drf(JobOrder, Preemptable, Accounting):
    """Favors the job with the smallest dominant share of the cluster. Pipelined tasks count."""

    def __init__(self, option: PluginOption, session: SessionView) -> None:
        super().__init__(option, session)
        self._allocated = {key: job.allocated for key, job in session.jobs.items()}
        self._shares: dict[str, float] = {}

    def job_key(self, job: Job) -> float:
        """Return the job's dominant share."""
        if job.key not in self._shares:
            self._shares[job.key] = self._allocated[job.key].share_of(self.session.total)
        return self._shares[job.key]

    def preemptable(self, preemptor: Task, candidates: Sequence[Task]) -> list[Task]:
        """Return the tasks whose job would keep at least the share that the preemptor's job would have."""
        total = self.session.total
        share = (self._allocated[preemptor.job] + preemptor.request).share_of(total)
        left: dict[str, Resource] = {}
        victims = []
        for task in candidates:
            left[task.job] = left.get(task.job, self._allocated[task.job]) - task.request
            if share - left[task.job].share_of(total) <= _SHARE_TOLERANCE:
                victims.append(task)
        return victims

    def on_allocate(self, task: Task) -> None:
        """Add the task to its job's share."""
        self._allocated[task.job] += task.request
        self._shares.pop(task.job, None)

    def on_deallocate(self, task: Task) -> None:
        """Remove the task from its job's share."""
        self._allocated[task.job] -= task.request
        self._shares.pop(task.job, None)

    def close(self) -> None:
        """Publish the shares."""
        self.session.result.job_shares = {key: self.job_key(job) for key, job in self.session.jobs.items()}
