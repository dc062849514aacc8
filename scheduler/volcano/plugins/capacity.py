"""The capacity plugin, without quotas for DRA devices. Source: volcano pkg/scheduler/plugins/capacity."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.resource_names import CPU, MEMORY
from scheduler.config.volcano.types import PluginOption, Switch
from scheduler.volcano.model.resource import TOLERANCE, Resource
from scheduler.volcano.model.result import INVALID_HIERARCHY, Hold
from scheduler.volcano.plugins.accounts import Account, HierarchyError, flat_accounts, tree_accounts
from scheduler.volcano.plugins.admission import overflow
from scheduler.volcano.plugins.queue_policy import QueuePolicy, check_capability, share_hold
from scheduler.volcano.session.plugin import GangEvictable, JobValid, SessionView, VictimQueueOrder

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.queue import QueueInfo
    from scheduler.volcano.model.task import Task


class Capacity(QueuePolicy, VictimQueueOrder, JobValid, GangEvictable):
    """Lets a queue grow to its capability, and lets others reclaim what it has above spec.deserved."""

    def __init__(self, option: PluginOption, session: SessionView) -> None:
        super().__init__(option, session)
        self._reclaim_level = option.arguments.get_int("ancestorReclaimLevel", 0)
        self._invalid: Hold | None = None
        self.accounts = self._build_accounts()
        # Volcano orders parent queues by the shares that they had when the session opened.
        parents = {parent for account in self.accounts.values() for parent in account.ancestors[:1]}
        self._parent_shares = {parent: self.share(parent) for parent in parents}

    def _build_accounts(self) -> dict[str, Account]:
        if self.option.enabled(Switch.HIERARCHY):
            try:
                return tree_accounts(self.session)
            except HierarchyError as exc:
                self._invalid = Hold(f"the queue hierarchy is invalid: {exc}", INVALID_HIERARCHY)
        accounts = flat_accounts(self.session)
        for account in accounts.values():
            account.deserved = account.queue.deserved.capped(account.capability).at_least(account.queue.guarantee)
        return accounts

    def accounts_in(self, total: Resource) -> dict[str, Account]:
        """Return new accounts for a cluster with these resources, as a tree if the hierarchy is in use."""
        is_tree = self.option.enabled(Switch.HIERARCHY) and not self._invalid
        return tree_accounts(self.session, total) if is_tree else super().accounts_in(total)

    def share(self, account: Account) -> float:
        """Return the largest fraction that the queue uses of a deserved resource, or 1 if it deserves nothing."""
        return 1.0 if account.deserved.is_empty() else account.allocated.share_of(account.deserved)

    def is_overused(self, account: Account) -> bool:
        """Return whether the queue has more than it deserves. This does not stop it."""
        return self.share(account) > 1

    def check_open(self, queue: QueueInfo) -> Hold | None:
        """Also hold a queue that is not a leaf below the root."""
        return self._check_position(queue.name) or super().check_open(queue)

    def check_valid(self, job: Job) -> Hold | None:
        """Hold a job whose queue is not a leaf below the root. Volcano holds all other queues as well."""
        return self._check_position(job.queue)

    def _check_position(self, name: str) -> Hold | None:
        account = self.accounts[name]
        if account.is_leaf and not account.error:
            return self._invalid
        problem = account.error or f'queue "{name}" is not a leaf, and only leaf queues take groups'
        return Hold(f"the queue hierarchy is invalid: {problem}", INVALID_HIERARCHY, queue=name, limit="hierarchy")

    def compare_queues(self, left: QueueInfo, right: QueueInfo) -> float:
        """Order by priority, then by the shares of the two branches below the closest common ancestor."""
        if self._invalid:
            return 0
        depth = self._common_ancestors(left, right)
        first, second = (self._rank(queue, depth) for queue in (left, right))
        return (first > second) - (first < second)

    def compare_victim_queues(self, left: QueueInfo, right: QueueInfo, preemptor: QueueInfo) -> float:
        """Put the preemptor's closer relative first."""
        return self._common_ancestors(right, preemptor) - self._common_ancestors(left, preemptor)

    def check_allocatable(self, queue: QueueInfo, task: Task) -> Hold | None:
        """Hold a task that would take the queue or an ancestor above its capability."""
        hold = self.check_open(queue)
        for account in self.accounts[queue.name].lineage:
            hold = hold or check_capability(account, account.allocated, task.request)
        return hold

    def check_preemptive(self, queue: QueueInfo, task: Task) -> Hold | None:
        """Allow reclaiming if the queue, or a near ancestor, stays within what it deserves of a requested resource."""
        account = self.accounts[queue.name]
        if hold := self.check_open(queue) or check_capability(account, account.allocated, task.request):
            return hold
        for entitled in (account, *self._near_ancestors(account)):
            exceeded = (entitled.allocated + task.request).exceeding(entitled.deserved)
            if any(name not in exceeded for name in task.request.requested()):
                return None
        needed = Resource(overflow(account.allocated, task.request, account.deserved))
        return share_hold(account, "cannot reclaim beyond its deserved share", needed)

    def reclaimable(self, reclaimer: Task, candidates: Sequence[Task]) -> list[Task]:
        """Take the tasks that use borrowed resources, in victim order, without breaking a guarantee."""
        if self._invalid:
            return []
        left: dict[Account, Resource] = {}
        victims = []
        for task in self.session.order.victims(candidates, self.account_of(reclaimer).queue):
            account = self.account_of(task)
            losers = self._losers(account, self.account_of(reclaimer))
            if (
                self._may_replace(reclaimer, task)
                and all(_is_borrowed(task, left.setdefault(one, one.allocated), one.deserved) for one in losers)
                and account.queue.guarantee.fits(left[account] - task.request)
            ):
                for loser in losers:
                    left[loser] -= task.request
                victims.append(task)
        return victims

    def gang_evictable(self, job: Job, candidates: Sequence[Task], *, reclaim: bool) -> Sequence[Task]:
        """Return the borrowed tasks if a queue reclaims, and otherwise all."""
        del job
        return self.borrowed(candidates) if reclaim else candidates

    def borrowed(self, candidates: Sequence[Task]) -> list[Task]:
        """Take the tasks that use borrowed resources, in the given order, without breaking a guarantee."""
        left: dict[Account, Resource] = {}
        victims = []
        for task in () if self._invalid else candidates:
            account = self.account_of(task)
            allocated = left.get(account, account.allocated)
            if _is_borrowed(task, allocated, account.deserved) and account.queue.guarantee.fits(
                allocated - task.request
            ):
                left[account] = allocated - task.request
                victims.append(task)
        return victims

    def _rank(self, queue: QueueInfo, depth: int) -> tuple[int, float, bool]:
        branch = self.accounts[queue.name].lineage[-1 - depth]
        return -queue.spec.priority, self._parent_shares.get(branch, self.share(branch)), branch.deserved.is_empty()

    def _common_ancestors(self, left: QueueInfo, right: QueueInfo) -> int:
        return len(set(self.accounts[left.name].ancestors).intersection(self.accounts[right.name].ancestors))

    def _near_ancestors(self, account: Account) -> tuple[Account, ...]:
        """Return the ancestors within ancestorReclaimLevel, without the root."""
        return account.ancestors[:-1][: self._reclaim_level]

    def _losers(self, victim: Account, reclaimer: Account) -> list[Account]:
        """Return the victim's queue and its near ancestors, except those that the reclaimer has at the same level."""
        shared = set(enumerate(reclaimer.ancestors))
        return [victim, *(one for level, one in enumerate(self._near_ancestors(victim)) if (level, one) not in shared)]

    def _may_replace(self, reclaimer: Task, victim: Task) -> bool:
        """Return whether the tasks use a common resource. Between near relatives, one must also deserve something."""
        if set(reclaimer.request.requested()).isdisjoint(victim.request.requested()):
            return False
        ours, theirs = self.account_of(reclaimer), self.account_of(victim)
        unrelated = set(self._near_ancestors(ours)).isdisjoint(self._near_ancestors(theirs))
        return unrelated or _uses_any(reclaimer, ours.deserved) or _uses_any(victim, theirs.deserved)


def _uses_any(task: Task, deserved: Resource) -> bool:
    return not set(task.request.names()).isdisjoint(deserved.names())


def _is_borrowed(task: Task, allocated: Resource, deserved: Resource) -> bool:
    """Return whether the queue deserves none of the task's resources, or is above what it deserves of one."""
    return not _uses_any(task, deserved) or any(
        allocated.get(name) > deserved.get(name)
        for name in task.request.requested()
        if (deserved.get(name) >= TOLERANCE if name in (CPU, MEMORY) else name in deserved)
    )
