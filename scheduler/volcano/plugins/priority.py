"""The priority plugin. Source: volcano pkg/scheduler/plugins/priority."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.volcano.model.task import Task, TaskStatus
from scheduler.volcano.session.plugin import GangEvictable, JobOrder, JobStarving, Preemptable, SubGroupOrder, TaskOrder

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.subgroups import SubGroup


class Priority(JobOrder, SubGroupOrder, TaskOrder, Preemptable, GangEvictable, JobStarving):
    """Places higher priorities first and lets them preempt lower ones."""

    def job_key(self, job: Job) -> float:
        """Order by the group's priority."""
        return -job.priority

    def sub_group_key(self, sub_group: SubGroup) -> float:
        """Order by the highest priority of the sub-group's tasks, or 0 if that is negative."""
        return -max(0, *(task.priority for task in sub_group.tasks.values()))

    def task_key(self, task: Task) -> float:
        """Order by the task's priority."""
        return -task.priority

    def preemptable(self, preemptor: Task, candidates: Sequence[Task]) -> list[Task]:
        """Return the tasks of lower-priority jobs, and the lower-priority tasks of the preemptor's own job."""
        return [task for task in candidates if self._outranks(preemptor, task)]

    def gang_evictable(self, job: Job, candidates: Sequence[Task], *, reclaim: bool) -> list[Task]:
        """Return the tasks of lower-priority jobs, or all if a queue reclaims."""
        return [task for task in candidates if reclaim or self.session.jobs[task.job].priority < job.priority]

    def job_starving(self, job: Job) -> bool:
        """Return whether any task is neither ready nor pipelined."""
        return job.ready_count + job.count(TaskStatus.PIPELINED) < len(job.tasks)

    def _outranks(self, preemptor: Task, task: Task) -> bool:
        if task.job == preemptor.job:
            return preemptor.priority > task.priority
        return self.session.jobs[preemptor.job].priority > self.session.jobs[task.job].priority
