"""The jobs that enter a session, with totals that are updated one job at a time."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from scheduler.api.volcano import INQUEUE
from scheduler.volcano.model.job import Job
from scheduler.volcano.model.resource import EMPTY, Resource

if TYPE_CHECKING:
    from collections.abc import Collection, Mapping


class Sum:
    """A sum of whole amounts. It uses integers, so removing a huge term leaves no rounding error."""

    __slots__ = ("_amounts",)

    def __init__(self, start: Sum | None = None) -> None:
        self._amounts: dict[str, tuple[int, int]] = dict(start._amounts) if start else {}
        """By name, the total and the number of terms that have the name."""

    def add(self, term: Resource, sign: int = 1) -> None:
        """Add a term, or with the sign -1 remove one that was added."""
        for name, amount in () if term == EMPTY else term.items():
            total, terms = self._amounts.get(name, (0, 0))
            if terms + sign:
                self._amounts[name] = total + sign * int(amount), terms + sign
            else:
                del self._amounts[name]

    def value(self) -> Resource:
        """Return the sum."""
        return Resource({name: float(total) for name, (total, _) in self._amounts.items()})


class Entry(NamedTuple):
    """A job's contribution to the totals. Each change to the job creates a new entry."""

    queue: str
    allocated: Resource
    pending: Resource
    reserved: Resource = EMPTY
    essential: Resource = EMPTY
    """Allocated within minResources."""
    admitted: Resource = EMPTY
    """Like `reserved`, but all of minResources while the job is Inqueue."""


class QueueUsage:
    """The jobs of one queue, and the sums of their entries."""

    def __init__(self) -> None:
        self.jobs: dict[str, Job] = {}
        self.allocated, self.pending, self.reserved, self.essential = Sum(), Sum(), Sum(), Sum()


class Roster(dict[str, Job]):
    """Jobs by key. Change it only with `put` and `drop`. During a session it describes the jobs as they began."""

    def __init__(self) -> None:
        super().__init__()
        self.entries: dict[str, Entry] = {}
        self.usage: dict[str, QueueUsage] = {}
        """By name, the queues that have jobs."""
        self.admitted = Sum()
        self.only: Collection[str] | None = None
        """If set, the pending work of all other jobs is hidden."""
        self._unplaced: dict[str, Job] = {}

    @classmethod
    def of(cls, jobs: Mapping[str, Job]) -> Roster:
        """Return `jobs` if it is a roster, and otherwise build one."""
        if isinstance(jobs, Roster):
            return jobs
        roster = cls()
        for job in jobs.values():
            roster.put(job)
        return roster

    def put(self, job: Job) -> None:
        """Add a job, or account for its changes."""
        key, new = job.key, _entry(job)
        if (old := self.entries.get(key)) != new:
            if old is not None:
                self._account(job, old, -1)
            self._account(job, new, 1)
        self[key] = self.usage[job.queue].jobs[key] = job
        self.entries[key] = new
        if job.is_unplaced():
            self._unplaced[key] = job
        else:
            self._unplaced.pop(key, None)

    def drop(self, key: str) -> None:
        """Remove a job, if present."""
        if (job := self.pop(key, None)) is not None:
            self._account(job, self.entries.pop(key), -1)
            self._unplaced.pop(key, None)

    def unplaced(self) -> Mapping[str, Job]:
        """Return the jobs that wait for admission or have pending tasks."""
        if self.only is None:
            return self._unplaced
        return {key: self._unplaced[key] for key in sorted(self.only) if key in self._unplaced}

    def pending(self, queue: str) -> Resource:
        """Return the requests of a queue's pending tasks."""
        usage = self.usage[queue]
        if self.only is None:
            return usage.pending.value()
        return Resource.total(self.entries[key].pending for key in self.only if key in usage.jobs)

    def _account(self, job: Job, entry: Entry, sign: int) -> None:
        usage = self.usage.get(entry.queue) or self.usage.setdefault(entry.queue, QueueUsage())
        usage.allocated.add(entry.allocated, sign)
        usage.pending.add(entry.pending, sign)
        usage.reserved.add(entry.reserved, sign)
        usage.essential.add(entry.essential, sign)
        self.admitted.add(entry.admitted, sign)
        if sign < 0:
            del usage.jobs[job.key]
            if not usage.jobs:
                del self.usage[entry.queue]


def _entry(job: Job) -> Entry:
    allocated, minimum = job.allocated, job.min_resources
    if minimum is None:
        return Entry(job.queue, allocated, job.pending_request)
    reserved = job.reserved
    admitted = job.without_gated(minimum) if job.phase == INQUEUE else reserved
    return Entry(job.queue, allocated, job.pending_request, reserved, allocated.capped(minimum, missing=0), admitted)
