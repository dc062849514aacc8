"""The proportion plugin. Source: volcano pkg/scheduler/plugins/proportion."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.concurrency.suspension import checkpoint
from scheduler.volcano.model.resource import EMPTY, Resource
from scheduler.volcano.model.roster import Roster
from scheduler.volcano.plugins.accounts import Account, flat_accounts
from scheduler.volcano.plugins.admission import overflow
from scheduler.volcano.plugins.queue_policy import QueuePolicy, check_capability, share_hold
from scheduler.volcano.session.plugin import Overused, SessionView

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.config.volcano.types import PluginOption
    from scheduler.volcano.model.queue import QueueInfo
    from scheduler.volcano.model.result import Hold
    from scheduler.volcano.model.task import Task


class Proportion(QueuePolicy, Overused):
    """Divides the cluster by weight among the queues that have jobs, and limits each to its part."""

    def __init__(self, option: PluginOption, session: SessionView) -> None:
        super().__init__(option, session)
        self.accounts = flat_accounts(session)
        self._active = set(Roster.of(session.jobs).usage)
        _divide(session.total, [self.accounts[name] for name in sorted(self._active)])

    def share(self, account: Account) -> float:
        """Return the largest fraction that the queue uses of a deserved resource."""
        return account.allocated.share_of(account.deserved)

    def is_overused(self, account: Account) -> bool:
        """Return whether the queue has jobs and uses all that it deserves of every resource."""
        return account.queue.name in self._active and account.deserved.fits(account.allocated)

    def most_allocatable(self, account: Account) -> Resource:
        """Return the capability, or the guarantee where that is larger."""
        return account.capability.at_least(account.queue.guarantee)

    def compare_queues(self, left: QueueInfo, right: QueueInfo) -> float:
        """Order by priority, then by share."""
        by_priority = right.spec.priority - left.spec.priority
        return by_priority or self.share(self.accounts[left.name]) - self.share(self.accounts[right.name])

    def check_overused(self, queue: QueueInfo) -> Hold | None:
        """Hold a queue that uses all that it deserves."""
        account = self.accounts[queue.name]
        return (
            share_hold(account, "uses all of its deserved share", account.allocated)
            if self.is_overused(account)
            else None
        )

    def check_allocatable(self, queue: QueueInfo, task: Task) -> Hold | None:
        """Hold a task that would take the queue above what it deserves. Name the capability if that is the cause."""
        if hold := self.check_open(queue):
            return hold
        account = self.accounts[queue.name]
        needed = overflow(account.allocated, task.request, account.deserved)
        if not needed:
            return None
        hold = check_capability(account, account.allocated, task.request) if queue.capability else None
        return hold or share_hold(account, f"would exceed its deserved share of {', '.join(needed)}", Resource(needed))

    def check_preemptive(self, queue: QueueInfo, task: Task) -> Hold | None:
        """Apply the rule for allocation."""
        return self.check_allocatable(queue, task)

    def reclaimable(self, reclaimer: Task, candidates: Sequence[Task]) -> list[Task]:  # noqa: ARG002
        """Take the borrowed tasks."""
        return self.borrowed(candidates)

    def borrowed(self, candidates: Sequence[Task]) -> list[Task]:
        """Take tasks from each queue while it has more than it deserves of any resource."""
        left: dict[Account, Resource] = {}
        victims = []
        for task in candidates:
            account = self.account_of(task)
            if not left.setdefault(account, account.allocated).fits(account.deserved):
                left[account] -= task.request
                victims.append(task)
        return victims


def _divide(remaining: Resource, unmet: list[Account]) -> None:
    """Set `deserved` by offering what remains to the unsatisfied queues, by weight, until nothing changes."""
    while (weights := sum(account.queue.spec.weight for account in unmet)) > 0:
        checkpoint()
        taken = returned = EMPTY
        growing = []
        for account in unmet:
            old = account.deserved
            offer = old + remaining * (account.queue.spec.weight / weights)
            new = offer.capped(account.capability).capped(account.request, missing=0).at_least(account.queue.guarantee)
            account.deserved = new
            taken += new.excess(old)
            returned += old.excess(new)
            if new != old and not account.request.fits(new):
                growing.append(account)
        left = (remaining + returned).excess(taken)
        if left.is_empty() or left == remaining:
            return
        remaining, unmet = left, growing
