"""The drf plugin (dominant resource fairness), without hierarchy. Source: volcano pkg/scheduler/plugins/drf."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Final

from scheduler.volcano.model.roster import Roster
from scheduler.volcano.session.plugin import Accounting, JobOrder, Preemptable, SessionView

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.config.volcano.types import PluginOption
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.resource import Resource
    from scheduler.volcano.model.task import Task

_SHARE_TOLERANCE: Final = 1e-6


class _Shares(Mapping[str, float]):
    """The dominant shares by job, computed when they are read."""

    def __init__(self, jobs: Roster, total: Resource) -> None:
        self._entries, self._total = dict(jobs.entries), total
        self._changed: dict[str, Resource] = {}
        self._shares: dict[str, float] = {}

    def allocated(self, key: str) -> Resource:
        return self._changed.get(key) or self._entries[key].allocated

    def add(self, key: str, request: Resource) -> None:
        self._changed[key] = self.allocated(key) + request
        self._shares.pop(key, None)

    def __getitem__(self, key: str) -> float:
        if key not in self._shares:
            self._shares[key] = self.allocated(key).share_of(self._total)
        return self._shares[key]

    def __iter__(self) -> Iterator[str]:
        return iter(self._entries)

    def __len__(self) -> int:
        return len(self._entries)


class Drf(JobOrder, Preemptable, Accounting):
    """Favors the job with the smallest dominant share of the cluster. Pipelined tasks count."""

    def __init__(self, option: PluginOption, session: SessionView) -> None:
        super().__init__(option, session)
        self._shares = _Shares(Roster.of(session.jobs), session.total)

    def job_key(self, job: Job) -> float:
        """Return the job's dominant share."""
        return self._shares[job.key]

    def preemptable(self, preemptor: Task, candidates: Sequence[Task]) -> list[Task]:
        """Return the tasks whose job would keep at least the share that the preemptor's job would have."""
        total = self.session.total
        share = (self._shares.allocated(preemptor.job) + preemptor.request).share_of(total)
        left: dict[str, Resource] = {}
        victims = []
        for task in candidates:
            left[task.job] = (left.get(task.job) or self._shares.allocated(task.job)) - task.request
            if share - left[task.job].share_of(total) <= _SHARE_TOLERANCE:
                victims.append(task)
        return victims

    def on_allocate(self, task: Task) -> None:
        """Add the task to its job's share."""
        self._shares.add(task.job, task.request)

    def on_deallocate(self, task: Task) -> None:
        """Remove the task from its job's share."""
        self._shares.add(task.job, task.request * -1.0)

    def close(self) -> None:
        """Publish the shares."""
        self.session.result.job_shares = self._shares
