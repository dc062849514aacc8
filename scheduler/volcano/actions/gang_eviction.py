"""gangpreempt and gangreclaim: evict bundles of pods in one domain until a whole group fits there.

Source: volcano pkg/scheduler/actions/gangpreempt, gangreclaim and utils/simulate.go.
"""

from __future__ import annotations

from functools import cached_property
from itertools import filterfalse, islice
from typing import TYPE_CHECKING, Final

import numpy as np
from msgspec.structs import replace

from scheduler.concurrency.suspension import checkpoint
from scheduler.config.volcano.catalog import NETWORK_TOPOLOGY
from scheduler.volcano.actions.bundles import nearest_first
from scheduler.volcano.actions.eviction import NEVER, starving_jobs
from scheduler.volcano.actions.gang_victims import GangVictims
from scheduler.volcano.actions.screen import Room, Screen, needs_of
from scheduler.volcano.actions.search import NodeSearch
from scheduler.volcano.actions.stride import Stride
from scheduler.volcano.actions.worksheet import Worksheet, placeable_tasks
from scheduler.volcano.model.job import requests_of
from scheduler.volcano.model.resource import EMPTY, Resource
from scheduler.volcano.model.result import Hold
from scheduler.volcano.model.task import TaskStatus
from scheduler.volcano.session.statement import Statement

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    import numpy.typing as npt

    from scheduler.volcano.actions.bundles import Bundle
    from scheduler.volcano.blocked import Need
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.subgroups import SubGroup
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.nodes.fit import Mask
    from scheduler.volcano.session.session import Session

    _Batches = list["_Batch"]

_CLUSTER: Final = 0
"""The domain of all nodes, with or without HyperNodes."""
_MAX_DOMAINS: Final = 8
_EVICTION_ROUNDS: Final = 4
"""The trials that each possible victim adds to a job's limit, so that a large cluster does not use it up."""


def gangpreempt(session: Session) -> None:
    """Make room for starving jobs by evicting groups of lower priority in their queue."""
    _GangEviction(session, "gangpreempt", reclaim=False).run()


def gangreclaim(session: Session) -> None:
    """Make room for starving jobs by evicting groups of other queues."""
    _GangEviction(session, "gangreclaim", reclaim=True).run()


class _Batch:
    """The pending tasks of a sub-group, or of a job that has none, with what every attempt to place them reads."""

    def __init__(self, room: Room, sub_group: SubGroup | None, tasks: Sequence[Task]) -> None:
        self._room, self.sub_group, self.tasks = room, sub_group, tasks

    @cached_property
    def request(self) -> Resource:
        return requests_of(self.tasks)

    @cached_property
    def needs(self) -> list[Need]:
        return needs_of(self.tasks)

    @cached_property
    def most(self) -> npt.NDArray[np.float64]:
        """How many of the tasks each node can take, whatever its resources."""
        return np.where(len(self.needs) == 1 and self._room.takes_one(self.tasks), 1.0, np.inf)


class _GangEviction:
    def __init__(self, session: Session, action: str, *, reclaim: bool) -> None:
        self._session, self._action, self._reclaim = session, action, reclaim
        self._network, self._room = session.tiers.network, Room(session)
        arguments = session.conf.action_arguments(action)
        allow_whole = arguments.get_bool("allowWholeBundle", default=True)
        self._victims = GangVictims(session, reclaim=reclaim, allow_whole=allow_whole)
        self._max_domains = arguments.get_int("maxDomains", _MAX_DOMAINS)
        if (option := session.conf.plugin(NETWORK_TOPOLOGY)) is not None:
            most = option.arguments.get_int("hypernode.gradient.evict.max-hypernodes", _MAX_DOMAINS)
            self._max_domains = min(self._max_domains, most)

    def run(self) -> None:
        session, starving = self._session, starving_jobs(self._session)
        screen = Screen(session, self._is_futile, frees=True)
        for queue in session.order.queues(starving).drain():
            hold = session.check_overused(queue) if self._reclaim else None
            for job in filterfalse(screen.skips, session.order.jobs(starving[queue.name])):
                if not session.held(job, hold) and session.take_turn(job):
                    with session.isolate(job):
                        self._evict_for(job)

    def _is_futile(self, job: Job, _needs: object) -> bool:
        """Return whether no victims could make room, in any domain."""
        tasks = [task for batch in self._batches(job) for task in batch.tasks]
        candidates, nodes = self._victims.candidates(job), self._nodes(_CLUSTER)
        return not (tasks and candidates and self._could_fit(tasks, candidates, nodes, requests_of(tasks)))

    def _evict_for(self, job: Job) -> None:
        session, batches = self._session, self._batches(job)
        tasks = [task for batch in batches for task in batch.tasks]
        if not tasks or any(task.pod.preemption_policy == NEVER for task in tasks):
            return
        need = requests_of(tasks)
        whole = replace(tasks[0], request=need)
        if self._reclaim and session.held(job, session.tiers.check_preemptive(session.queues[job.queue], whole)):
            return
        if not (candidates := self._victims.candidates(job)):
            return
        if self._could_fit(tasks, candidates, self._nodes(_CLUSTER), need):
            for domain, bundles in islice(self._options(job, tasks, need), self._max_domains):
                if self._evict_in(job, batches, domain, bundles):
                    return
        if len(tasks) > job.min_member - job.ready_count > 0:
            message = f"{self._action} needs room for all {len(tasks)} pending members, even those above the minimum"
            session.held(job, Hold(message, limit=self._action, stage="preempt"))

    def _evict_in(self, job: Job, batches: _Batches, domain: int, bundles: Sequence[Bundle]) -> bool:
        """Commit the evictions that make room in a domain, and return whether there are such.

        Volcano evicts every bundle up to the one that suffices. Here that finds the nodes, whose pods go first.
        """
        with Statement(self._session, job) as trial:
            if not self._make_room(trial, batches, domain, bundles, trial=True):
                return False
            used = {step.placement.node for step in trial.steps()}
            taken = sum(one.tasks[0].status is TaskStatus.RELEASING for one in bundles)
        ordered = [*nearest_first(bundles[:taken], used), *bundles[taken:]]
        with Statement(self._session, job) as statement:
            if found := self._make_room(statement, batches, domain, ordered, trial=False):
                statement.commit()
                self._session.forgive(job)
        return found

    def _batches(self, job: Job) -> _Batches:
        """Return the pending tasks by sub-group. A job that is ready makes room for one sub-group at a time."""
        if job.sub_groups is None:
            return [_Batch(self._room, None, placeable_tasks(self._session, job))]
        sheet = Worksheet(self._session, job)
        queued = sheet.queued()[: 1 if self._session.tiers.job_ready(job) else None]
        return [_Batch(self._room, sub_group, sheet.tasks[sub_group]) for sub_group in queued]

    def _options(self, job: Job, tasks: Sequence[Task], need: Resource) -> Iterator[tuple[int, list[Bundle]]]:
        """Yield the domains in which the allowed victims would free enough, each with its bundles."""
        rows, candidates = self._session.nodes.table.rows, self._victims.candidates(job)
        places = np.array([rows[task.node] for task in candidates], np.intp)
        for domain in self._domains(job, None, need, _CLUSTER):
            checkpoint()
            nodes = self._nodes(domain)
            local = [candidates[index] for index in nodes[places].nonzero()[0].tolist()]
            if self._could_fit(tasks, local, nodes, need):
                bundles = self._victims.bundles(job, local, need)
                if self._could_fit(tasks, [task for bundle in bundles for task in bundle.tasks], nodes, need):
                    yield domain, bundles

    def _domains(self, job: Job, sub_group: SubGroup | None, need: Resource, within: int) -> list[int]:
        """Return the domains that keep the limit: the highest tier first, and there those that lack the least."""
        network = self._network
        if network is None or job.sub_groups is None:
            return [within]
        members = (task for task in (sub_group or job).tasks.values() if not task.best_effort)
        location = network.location(members, pipelined=True)
        allowed = network.allowed(network.limit(job, sub_group), location, within)
        if sub_group is None and location < 0 and job.min_resources is not None and network.limit(job) is not None:
            allowed = allowed[network.usage.could_hold(job.min_resources)[allowed]]
        order = np.lexsort((network.usage.missing_share(need)[allowed], -network.tree.tiers[allowed]))
        return list(allowed[order].tolist())

    def _nodes(self, domain: int) -> Mask:
        return self._session.nodes.fit().resolvable if self._network is None else self._network.tree.mask(domain)

    def _free(self, need: Resource, nodes: Mask) -> Resource:
        """Return the nodes' idle and releasing resources. As in Volcano, pipelined pods do not reduce them."""
        future_idle, every = self._session.nodes.future_idle, slice(0, len(nodes))
        free = Resource.from_counts({name: future_idle(name, every)[nodes].clip(min=0).sum() for name in need.names()})
        tasks, rows = self._session.tasks, self._session.nodes.table.rows
        waiting = self._session.result.pipelined.values()
        return free + requests_of(tasks[each.pod.uid] for each in waiting if nodes[rows[each.node]])

    def _could_fit(self, tasks: Sequence[Task], victims: Sequence[Task], nodes: Mask, need: Resource) -> bool:
        """Return whether the victims would free the tasks' `need`, and there are nodes that are large enough."""
        if not need.fits(self._free(need, nodes) + requests_of(victims)):
            return False
        first = needs_of(tasks[:1])[0]
        large = nodes & self._room.nodes(first)
        for name, amount in first.task.pod.usage.requests.items():
            large &= self._session.nodes.allocatable(name, slice(0, len(nodes))) >= amount
        return bool(large.any())

    def _make_room(
        self, statement: Statement, batches: _Batches, domain: int, bundles: Sequence[Bundle], *, trial: bool
    ) -> bool:
        """Evict one bundle after another until the job is pipelined.

        A `trial` only looks for nodes: it disregards how much the victims' queues have borrowed, and may give up.
        """
        session, job = self._session, statement.job
        need = requests_of(task for batch in batches for task in batch.tasks)
        available, stride = self._free(need, self._nodes(domain)), Stride(len(bundles))
        evictions = _EVICTION_ROUNDS * sum(len(one.tasks) for one in bundles)
        for span in stride:
            if trial and session.is_exhausted(job, evictions):
                break
            with Statement(session, job) as evicted, Statement(session, job) as placed:
                freed = self._evict(evicted, bundles[span], trial=trial)
                before = session.result.trials.get(job.key, 0)
                is_new = evicted.has_operations or not span.stop
                if is_new and need.fits(available + freed) and self._pipeline_job(placed, batches, domain):
                    if not stride.is_final():
                        continue
                    statement.merge(evicted)
                    statement.merge(placed)
                    return True
                statement.merge(evicted)
                available += freed
                stride.advance(session.result.trials.get(job.key, 0) - before)
        return False

    def _evict(self, statement: Statement, bundles: Sequence[Bundle], *, trial: bool) -> Resource:
        """Evict the bundles, and return the requests of the victims."""
        freed = EMPTY
        for bundle in bundles:
            victims = bundle.tasks if trial else self._victims.takes(bundle)
            self._session.spend(statement.job, len(victims))
            for victim in victims:
                statement.evict(victim, self._action)
            freed += requests_of(victims)
        return freed

    def _pipeline_job(self, statement: Statement, batches: _Batches, within: int) -> bool:
        session, job = self._session, statement.job
        with Statement(session, job) as attempt:
            for batch in batches:
                sub_group = batch.sub_group
                domains = self._domains(job, sub_group, batch.request, within) if sub_group else [within]
                if not any(self._pipeline(attempt, batch, self._nodes(domain)) for domain in domains):
                    return False
                if session.tiers.job_pipelined(job):
                    statement.merge(attempt)
                    return True
        return False

    def _pipeline(self, statement: Statement, batch: _Batch, within: Mask) -> bool:
        """Pipeline and nominate all the tasks on some nodes, or none of them."""
        session, nodes, job = self._session, self._session.nodes, statement.job
        checkpoint()
        session.spend(job)
        sub_group = batch.sub_group
        if any(np.minimum(self._room.per_node(need), batch.most)[within].sum() < need.count for need in batch.needs):
            return False
        with Statement(session, job) as attempt:
            for task in batch.tasks:
                session.spend(job)
                search = NodeSearch(session, task, probe=True)
                if search.error is not None or session.tiers.check_allocatable(session.queues[job.queue], task):
                    return False
                rows = nodes.fit(nodes.insufficient(task.pod), *search.predicates()).feasible
                if not len(rows := rows[within[rows]]):
                    return False
                placement = search.best(nodes.candidates(task.pod, rows)[0])
                if not attempt.place(task, search.cycle, placement, now=False, nominate=True):
                    return False
            if (
                sub_group is not None
                and sub_group.policy is not None
                and not session.tiers.sub_group_pipelined(job, sub_group)
            ):
                return False
            statement.merge(attempt)
        return True
