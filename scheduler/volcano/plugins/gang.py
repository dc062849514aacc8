"""The gang plugin. Source: volcano pkg/scheduler/plugins/gang."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING

from scheduler.volcano.model.result import Hold
from scheduler.volcano.session.plugin import (
    JobOrder,
    JobPipelined,
    JobReady,
    JobStarving,
    JobValid,
    Preemptable,
    Reclaimable,
    Vote,
)

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.task import Task


class Gang(JobValid, JobOrder, JobReady, JobPipelined, JobStarving, Preemptable, Reclaimable):
    """Binds at least minMember tasks of a job or none, and protects that many from eviction."""

    def check_valid(self, job: Job) -> Hold | None:
        """Hold a job that has too few pods, in total or for a role."""
        if not job.roles_valid():
            return Hold("Not enough valid pods of each task for gang-scheduling", "NotEnoughPodsOfTask")
        if job.valid_count < job.min_member:
            message = f"Not enough valid tasks for gang-scheduling, valid: {job.valid_count}, min: {job.min_member}"
            return Hold(message, "NotEnoughTasks")
        return None

    def job_key(self, job: Job) -> float:
        """Put unready jobs first."""
        return job.is_ready()

    def job_ready(self, job: Job) -> bool:
        """Return whether the job's and the roles' minimums are met."""
        return job.is_ready() and job.roles_ready()

    def job_pipelined(self, job: Job) -> Vote:
        """Permit a job whose minimums are met with its pipelined tasks."""
        return Vote.PERMIT if job.is_pipelined() and job.roles_pipelined() else Vote.REJECT

    def job_starving(self, job: Job) -> bool:
        """Return whether the job is below minMember."""
        return job.is_starving()

    def preemptable(self, preemptor: Task, candidates: Sequence[Task]) -> list[Task]:  # noqa: ARG002
        """Return as many tasks of each job as it has above minMember."""
        taken: Counter[str] = Counter()
        victims = []
        for task in candidates:
            job = self.session.jobs[task.job]
            if job.ready_count - taken[job.key] > job.min_member:
                taken[job.key] += 1
                victims.append(task)
        return victims

    def reclaimable(self, reclaimer: Task, candidates: Sequence[Task]) -> list[Task]:
        """Apply the rule for preemption."""
        return self.preemptable(reclaimer, candidates)
