"""The base class of the proportion and capacity plugins."""

from __future__ import annotations

import abc
from typing import TYPE_CHECKING

from scheduler.config.volcano.types import Switch
from scheduler.volcano.model.resource import EMPTY, UNLIMITED, Resource
from scheduler.volcano.model.result import Ceiling, Hold, QueueLimit
from scheduler.volcano.model.roster import Roster
from scheduler.volcano.plugins.accounts import flat_accounts
from scheduler.volcano.plugins.admission import listing, overflow, reject
from scheduler.volcano.session.plugin import (
    Accounting,
    Allocatable,
    JobEnqueueable,
    Lender,
    Preemptive,
    QueueOrder,
    Reclaimable,
    Vote,
)

if TYPE_CHECKING:
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.queue import QueueInfo
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.plugins.accounts import Account


class QueuePolicy(QueueOrder, JobEnqueueable, Allocatable, Preemptive, Reclaimable, Lender, Accounting, abc.ABC):
    """Keeps the queues' accounts up to date, admits groups up to their capability, and publishes the figures."""

    accounts: dict[str, Account]

    @abc.abstractmethod
    def share(self, account: Account) -> float:
        """Return the queue's usage relative to what it deserves."""

    @abc.abstractmethod
    def is_overused(self, account: Account) -> bool:
        """Return whether the queue is reported as overused."""

    def check_open(self, queue: QueueInfo) -> Hold | None:
        """Return why the queue takes nothing at all, or None."""
        if queue.is_open:
            return None
        message = f'queue "{queue.name}" is not open: its state is {queue.queue.status.state or "not set"}'
        return Hold(message, queue=queue.name, limit="closed")

    def job_enqueueable(self, job: Job) -> Vote | Hold:
        """Permit the job if its queue and all ancestors have the capability for its minResources."""
        if hold := self.check_open(self.session.queues[job.queue]):
            return hold
        for account in self.accounts[job.queue].lineage:
            if hold := check_capability(account, account.committed, job.min_resources or EMPTY):
                return reject(self.session, job, hold)
        return Vote.PERMIT

    def job_enqueued(self, job: Job) -> None:
        """Reserve the job's minResources."""
        if job.min_resources is not None:
            for account in self.accounts[job.queue].lineage:
                account.inqueue += job.without_gated(job.min_resources)

    def account_of(self, task: Task) -> Account:
        """Return the account of the task's queue."""
        return self.accounts[self.session.jobs[task.job].queue]

    def on_allocate(self, task: Task) -> None:
        """Add the task to its queue and the ancestors."""
        for account in self.account_of(task).lineage:
            account.allocated += task.request

    def on_deallocate(self, task: Task) -> None:
        """Remove the task from its queue and the ancestors."""
        for account in self.account_of(task).lineage:
            account.allocated -= task.request

    def close(self) -> None:
        """Publish each queue's limits and share."""
        for name, account in self.accounts.items():
            result = self.session.result.queues[name]
            result.deserved, result.capability, result.inqueue = account.deserved, account.capability, account.inqueue
            result.share, result.overused = self.share(account), self.is_overused(account)
            result.error = account.error
        self._publish_limits()

    def accounts_in(self, total: Resource) -> dict[str, Account]:
        """Return new accounts for a cluster with these resources."""
        return flat_accounts(self.session, total)

    def most_allocatable(self, account: Account) -> Resource:
        """Return what a queue may be allocated if no other queue competes."""
        return account.capability

    def _publish_limits(self) -> None:
        """Publish the limits that would remain in a cluster of any size, for the queues that have waiting jobs."""
        waiting = Roster.of(self.session.jobs).unplaced().values()
        queues = [self.accounts[name] for name in {job.queue for job in waiting}]
        limited = [one for one in queues if not one.queue.is_open or any(each.queue.capability for each in one.lineage)]
        if not limited:
            return
        wanted = [one.request for one in limited] + [job.min_resources for job in waiting if job.is_pending()]
        endless = Resource({name: UNLIMITED for each in filter(None, wanted) for name, _ in each.items()})
        large = self.accounts_in(endless)
        allocates, enqueues = self.option.enabled(Switch.ALLOCATABLE), self.option.enabled(Switch.JOB_ENQUEUED)

        def ceiling(account: Account) -> Ceiling:
            most = large[account.queue.name]
            allocatable = self.most_allocatable(most) if allocates else endless
            admissible = most.capability if enqueues else endless
            return Ceiling(account.queue.name, allocatable, account.allocated, admissible, account.committed)

        for account in limited:
            closed = allocates and not account.queue.is_open
            self.session.result.limits[account.queue.name] = QueueLimit(closed, tuple(map(ceiling, account.lineage)))


def check_capability(account: Account, used: Resource, request: Resource) -> Hold | None:
    """Return a hold if the request, added to `used`, is above the queue's real capability."""
    if needed := overflow(used, request, account.capability):
        message = f"queue resource quota insufficient: {listing('insufficient', needed)}"
        return Hold(
            message, queue=account.queue.name, limit="capability", needed=Resource(needed), allowed=account.capability
        )
    return None


def share_hold(account: Account, problem: str, needed: Resource) -> Hold:
    """Return the hold for a queue that is limited by its deserved share."""
    name = account.queue.name
    return Hold(f'queue "{name}" {problem}', queue=name, limit="deserved", needed=needed, allowed=account.deserved)
