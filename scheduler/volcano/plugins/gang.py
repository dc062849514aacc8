"""The gang plugin. Source: volcano pkg/scheduler/plugins/gang."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING

from scheduler.volcano.model.result import Hold
from scheduler.volcano.session.plugin import (
    GangEvictable,
    JobOrder,
    JobPipelined,
    JobReady,
    JobStarving,
    JobValid,
    Preemptable,
    Reclaimable,
    SubGroupOrder,
    SubGroupReady,
    Vote,
)

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.subgroups import SubGroup
    from scheduler.volcano.model.task import Task


class Gang(
    JobValid,
    JobOrder,
    JobReady,
    JobPipelined,
    JobStarving,
    Preemptable,
    Reclaimable,
    SubGroupOrder,
    SubGroupReady,
    GangEvictable,
):
    """Binds at least minMember tasks of a job or none, and protects that many from eviction."""

    def check_valid(self, job: Job) -> Hold | None:
        """Hold a job that has too few pods, in total, for a role or for minSubGroups."""
        if not job.roles_valid():
            return Hold("Not enough valid pods of each task for gang-scheduling", "NotEnoughPodsOfTask")
        if job.sub_groups is not None and not job.sub_groups.suffice(lambda _sub_group: True):
            message = ": ".join(
                ["Not enough valid subGroups of each task for gang-scheduling", *job.sub_groups.faults[:1]]
            )
            return Hold(message, "NotEnoughPodsOfTask")
        if job.valid_count < job.min_member:
            message = f"Not enough valid tasks for gang-scheduling, valid: {job.valid_count}, min: {job.min_member}"
            return Hold(message, "NotEnoughTasks")
        return None

    def job_key(self, job: Job) -> float:
        """Put unready jobs first."""
        return job.is_ready()

    def job_ready(self, job: Job) -> bool:
        """Return whether the minimums of the job, its roles and its sub-groups are met."""
        return job.is_ready() and job.parts_ready()

    def job_pipelined(self, job: Job) -> Vote:
        """Permit a job whose minimums are met with its pipelined tasks."""
        return Vote.PERMIT if job.is_pipelined() and job.parts_pipelined() else Vote.REJECT

    def sub_group_key(self, sub_group: SubGroup) -> float:
        """Put unready sub-groups first."""
        return sub_group.is_ready()

    def sub_group_ready(self, sub_group: SubGroup) -> bool:
        """Return whether subGroupSize is met."""
        return sub_group.is_ready()

    def sub_group_pipelined(self, sub_group: SubGroup) -> bool:
        """Return whether subGroupSize is met with the pipelined tasks."""
        return sub_group.is_pipelined()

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

    def gang_evictable(self, job: Job, candidates: Sequence[Task], *, reclaim: bool) -> Sequence[Task]:
        """Return all candidates. These actions decide themselves whether to break a gang."""
        del job, reclaim
        return candidates
