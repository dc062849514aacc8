"""The sla plugin. Source: volcano pkg/scheduler/plugins/sla."""

from __future__ import annotations

import math
from functools import lru_cache
from typing import TYPE_CHECKING, Final

from scheduler.api.volcano import SLA_WAITING_TIME
from scheduler.config.duration import Duration
from scheduler.volcano.session.plugin import JobEnqueueable, JobOrder, JobPipelined, Vote

if TYPE_CHECKING:
    from scheduler.volcano.model.job import Job

_WAITING_TIME: Final = "sla-waiting-time"


class Sla(JobOrder, JobEnqueueable, JobPipelined):
    """Orders jobs by deadline. An overdue job is admitted and keeps its placements, unless the same tier rejects it."""

    def job_key(self, job: Job) -> float:
        """Return the deadline: the creation time plus the first valid waiting time, or infinity."""
        annotations = job.group.metadata.annotations
        return job.created + (
            _seconds(annotations.get(SLA_WAITING_TIME, ""))
            or _seconds(annotations.get(_WAITING_TIME, ""))
            or _seconds(self.option.arguments.get_str(_WAITING_TIME))
            or math.inf
        )

    def job_enqueueable(self, job: Job) -> Vote:
        """Permit an overdue job. Otherwise abstain, and request a session at the deadline."""
        deadline, result = self.job_key(job), self.session.result
        if deadline <= self.session.now:
            return Vote.PERMIT
        if deadline < (result.wake_at or math.inf):
            result.wake_at = deadline
        return Vote.ABSTAIN

    def job_pipelined(self, job: Job) -> Vote:
        """Vote as for enqueueing."""
        return self.job_enqueueable(job)


@lru_cache(maxsize=64)
def _seconds(text: str) -> float:
    """Return a positive duration in seconds, or 0 for any other text."""
    try:
        return max(Duration.parse(text).seconds, 0.0)
    except ValueError:
        return 0.0
