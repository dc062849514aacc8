"""The usage and limits of queues, flat or as a tree. Source: volcano pkg/scheduler/plugins/{proportion,capacity}."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

from scheduler.api.resource_names import CPU, MEMORY
from scheduler.api.volcano import ROOT_QUEUE
from scheduler.volcano.model.resource import EMPTY, UNLIMITED, Resource
from scheduler.volcano.model.roster import Roster

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    from scheduler.volcano.model.queue import QueueInfo
    from scheduler.volcano.session.plugin import SessionView

_NO_LIMIT: Final = Resource({CPU: UNLIMITED, MEMORY: UNLIMITED})


class HierarchyError(ValueError):
    """The root queue does not exist."""


@dataclass(eq=False, slots=True)
class Account:
    """A queue during one session. Its usage includes its descendants', and `allocated` includes pipelined tasks."""

    queue: QueueInfo
    capability: Resource
    """The real capability: at most what the guarantees of its siblings leave."""
    ancestors: tuple[Account, ...] = ()
    """The parent first and the root last."""
    deserved: Resource = EMPTY
    allocated: Resource = EMPTY
    request: Resource = EMPTY
    inqueue: Resource = EMPTY
    """Reserved for admitted jobs."""
    elastic: Resource = EMPTY
    """Allocated above the jobs' minResources."""
    is_leaf: bool = True
    error: str = ""
    """Why its parents do not lead to the root."""

    @property
    def committed(self) -> Resource:
        """The resources that count against the capability when another group is enqueued."""
        return self.allocated + self.inqueue - self.elastic

    @property
    def lineage(self) -> tuple[Account, ...]:
        """This account and its ancestors."""
        return (self, *self.ancestors)


def flat_accounts(session: SessionView, total: Resource | None = None) -> dict[str, Account]:
    """Return an account for every queue, ignoring parents. `total` replaces the cluster's resources."""
    shared = _unguaranteed(total or session.total, session.queues.values())
    accounts = {
        name: Account(queue, (shared + queue.guarantee).capped(_declared_capability(queue, _NO_LIMIT)))
        for name, queue in session.queues.items()
    }
    _add_usage(accounts, Roster.of(session.jobs))
    return accounts


def tree_accounts(session: SessionView, total: Resource | None = None) -> dict[str, Account]:
    """Return an account for every queue, linked to its ancestors. Raises HierarchyError.

    A queue whose parents do not lead to the root has an `error`. Its usage still counts towards the root.
    `total` replaces the cluster's resources.
    """
    if ROOT_QUEUE not in session.queues:
        raise HierarchyError(f'queue "{ROOT_QUEUE}" does not exist')
    children: dict[str, list[QueueInfo]] = {}
    for name, queue in session.queues.items():
        if name != ROOT_QUEUE:
            children.setdefault(_parent(queue), []).append(queue)
    root = session.queues[ROOT_QUEUE]
    limit = root.capability or EMPTY
    if limit.is_empty():
        limit = Resource({name: UNLIMITED for name, _ in (total or session.total).items()})
    accounts = {ROOT_QUEUE: Account(root, limit)}
    stack = [(accounts[ROOT_QUEUE], limit)]
    while stack:
        parent, inherited = stack.pop()
        siblings = children.get(parent.queue.name, [])
        parent.is_leaf = not siblings
        shared = _unguaranteed(parent.capability, siblings)
        for queue in siblings:
            limit = _declared_capability(queue, inherited)
            deserved = queue.deserved.at_least(queue.guarantee)
            accounts[queue.name] = Account(queue, (shared + queue.guarantee).capped(limit), parent.lineage, deserved)
            stack.append((accounts[queue.name], limit))
    for name, error in _detached(session.queues, session.queues.keys() - accounts.keys()).items():
        queue = session.queues[name]
        deserved = queue.deserved.at_least(queue.guarantee)
        accounts[name] = Account(queue, EMPTY, (accounts[ROOT_QUEUE],), deserved, error=error)
    accounts[ROOT_QUEUE].deserved = Resource.total(accounts[q.name].deserved for q in children.get(ROOT_QUEUE, []))
    _add_usage(accounts, Roster.of(session.jobs))
    return accounts


def _parent(queue: QueueInfo) -> str:
    return queue.spec.parent or ROOT_QUEUE


def _detached(queues: Mapping[str, QueueInfo], names: Iterable[str]) -> dict[str, str]:
    """Return, for queues that are not below the root, the missing parent or the cycle that is the cause."""
    errors: dict[str, str] = {}
    for start in sorted(names):
        name, last = start, start
        path: dict[str, None] = {}
        while name in queues and name not in path and name not in errors:
            path[name] = None
            name, last = _parent(queues[name]), name
        if name in queues:
            error = errors.get(name, f'the parents of queue "{name}" form a cycle')
        else:
            error = f'the parent "{name}" of queue "{last}" does not exist or cannot be read'
        errors |= dict.fromkeys(path, error)
    return errors


def _unguaranteed(available: Resource, queues: Iterable[QueueInfo]) -> Resource:
    return available.excess(Resource.total(queue.guarantee for queue in queues))


def _declared_capability(queue: QueueInfo, inherited: Resource) -> Resource:
    """Return spec.capability with the inherited amounts where it is unset. Zero CPU or memory counts as unset."""
    own = {n: amount for n, amount in (queue.capability or EMPTY).items() if amount > 0 or n not in (CPU, MEMORY)}
    return Resource(dict(inherited.items()) | own)


def _add_usage(accounts: Mapping[str, Account], jobs: Roster) -> None:
    for name, usage in jobs.usage.items():
        allocated, pending = usage.allocated.value(), jobs.pending(name)
        inqueue, essential = usage.reserved.value(), usage.essential.value()
        for account in accounts[name].lineage:
            account.allocated += allocated
            account.request += allocated + pending
            account.inqueue += inqueue
            account.elastic += allocated - essential
