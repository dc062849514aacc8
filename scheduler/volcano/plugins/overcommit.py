"""The overcommit plugin. Source: volcano pkg/scheduler/plugins/overcommit."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.volcano.model.resource import EMPTY, Resource
from scheduler.volcano.model.result import Hold
from scheduler.volcano.model.roster import Roster
from scheduler.volcano.plugins.admission import listing, overflow, reject
from scheduler.volcano.session.plugin import JobEnqueueable, SessionView, Vote

if TYPE_CHECKING:
    from scheduler.config.volcano.types import PluginOption
    from scheduler.volcano.model.job import Job

_DEFAULT_FACTOR: Final = 1.2


class Overcommit(JobEnqueueable):
    """Admits groups until their minResources and the used resources reach a multiple of the cluster."""

    def __init__(self, option: PluginOption, session: SessionView) -> None:
        super().__init__(option, session)
        self._idle = session.total * option.arguments.get_float("overcommit-factor", _DEFAULT_FACTOR) - session.used
        self._inqueue = Roster.of(session.jobs).admitted.value()

    def job_enqueueable(self, job: Job) -> Vote | Hold:
        """Permit the job if the cluster has room for it and for the jobs admitted before."""
        if needed := overflow(self._inqueue, job.min_resources or EMPTY, self._idle):
            message = f"resource in cluster is overused: {listing('overused', needed)}"
            hold = Hold(message, limit="cluster", needed=Resource(needed), allowed=self._idle.excess(EMPTY))
            return reject(self.session, job, hold)
        return Vote.PERMIT

    def job_enqueued(self, job: Job) -> None:
        """Reserve the job's minResources."""
        self._inqueue += job.without_gated(job.min_resources or EMPTY)
