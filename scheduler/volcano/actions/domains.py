"""Narrows and ranks the domains for a group or sub-group without placing a task."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np
from msgspec.structs import replace

from scheduler.volcano.actions.screen import Room, needs_of
from scheduler.volcano.model.job import requests_of
from scheduler.volcano.model.resource import EMPTY, Resource
from scheduler.volcano.model.task import TaskStatus
from scheduler.volcano.topology.tree import NO_DOMAIN, ROOT, Domains

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.volcano.actions.worksheet import Worksheet
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.subgroups import SubGroup
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.session.session import Session
    from scheduler.volcano.topology.network import Network
    from scheduler.volcano.topology.usage import Amounts


class DomainChoice:
    """Answers for a worksheet's job, which None stands for, and for its sub-groups."""

    def __init__(self, session: Session, network: Network) -> None:
        self._session, self._network, self._tree = session, network, network.tree
        self._room = Room(session)

    def location(self, sheet: Worksheet, part: SubGroup | None) -> int:
        """Return the domain that the session chose, or else the one around the pods that are already placed.

        Volcano finds only the pods of sub-groups that have a topology. Once a job was scheduled, all of them count.
        """
        if part not in sheet.locations:
            job = sheet.job
            assert job.sub_groups is not None
            counts_all = part is None and job.was_scheduled()
            tracked = [each for each in ([part] if part else job.sub_groups) if counts_all or each.topology is not None]
            tasks = (task for each in tracked for task in each.tasks.values())
            sheet.locations[part] = self._network.location(tasks)
        return sheet.locations[part]

    def allowed(self, sheet: Worksheet, part: SubGroup | None, within: int = ROOT) -> Domains:
        """Return the domains that keep the limit."""
        return self._network.allowed(self._network.limit(sheet.job, part), self.location(sheet, part), within)

    def required_room(self, sheet: Worksheet, part: SubGroup | None) -> Resource:
        """Return what must be free in a domain before it is tried: minResources, or all pending tasks' requests."""
        network, job = self._network, sheet.job
        if network.limit(job, part) is None or not network.confines or self.location(sheet, part) != NO_DOMAIN:
            return EMPTY
        if part is None:
            return job.min_resources or EMPTY
        return requests_of(task for task in part.tasks.values() if task.status is TaskStatus.PENDING)

    def viable(self, sheet: Worksheet, part: SubGroup | None, domains: Domains) -> Domains:
        """Drop the domains without the required room, and those where a trial is certain to fail."""
        domains = domains[self._network.usage.had_room(self.required_room(sheet, part))[domains]]
        if len(domains) < 2:
            return domains
        session, job = self._session, sheet.job
        tasks, missing = sheet.tasks[part] if part else sheet.queued_tasks(), self.missing(job, part)
        if missing >= len(tasks):
            whole = replace(tasks[0], request=requests_of(tasks))
            if session.tiers.check_allocatable(session.queues[job.queue], whole) is not None:
                return domains[:0]
        return domains[self.capacity(tasks, job)[domains] >= missing]

    def missing(self, job: Job, part: SubGroup | None) -> int:
        """Return how many tasks a trial has to place at least."""
        tiers = self._session.tiers
        if tiers.sub_group_ready(job, part) or tiers.sub_group_pipelined(job, part):
            return 1
        if part is not None:
            return max(part.size - part.ready - part.pipelined, 1)
        return max(job.min_member - job.ready_count - job.pending_best_effort - job.count(TaskStatus.PIPELINED), 1)

    def capacity(self, tasks: Sequence[Task], job: Job | None = None) -> Amounts:
        """Return how many of the tasks each domain can take at most. With `job`, its queue's limits count too."""
        most = np.zeros(len(self._tree.names))
        for need in (needs := needs_of(tasks)):
            slots = self._room.per_node(need)
            if len(needs) == 1:
                slots = np.where(self._room.takes_one(tasks), np.minimum(slots, 1), slots)
            most += np.minimum(self._tree.total(slots), self._room.count(job, need) if job else need.count)
        return most

    def closest(self, tasks: Sequence[Task], domains: Domains) -> int:
        """Return the domain that can take the most tasks, then lacks the least, then has the lowest tier."""
        lacking = self._network.usage.missing_share(requests_of(tasks))[domains]
        return int(domains[np.lexsort((self._tree.tiers[domains], lacking, -self.capacity(tasks)[domains]))[0]])

    def scores(self, sub_group: SubGroup, earlier: Resource | None = None) -> tuple[Amounts, Amounts]:
        """Return each domain's score, and the bonus that it gets if it ties with another that also works.

        For `earlier`, see `DomainUsage.fullness`.
        """
        network, tasks, rows = self._network, sub_group.tasks.values(), self._session.nodes.table.rows
        scores = network.usage.fullness(requests_of(tasks), earlier) * network.domain_scale
        if not (placed := [rows[task.node] for task in tasks if task.node in rows]):
            return scores, np.zeros_like(scores)
        counts = self._tree.total(np.bincount(placed, minlength=len(self._tree.cells)))
        return scores, counts / len(tasks) * network.domain_scale
