"""The sub-groups of a job that still have tasks to try, in order."""

from __future__ import annotations

import copy
import heapq
from collections import Counter
from itertools import chain
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.subgroups import SubGroup
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.session.session import Session

_Key = tuple[bool, list[float], int, str, int]


def placeable_tasks(session: Session, job: Job) -> list[Task]:
    """Return a job's pending tasks that request resources and have no scheduling gate, in order."""
    return [task for task in session.pending_tasks(job) if not task.best_effort]


class Worksheet:
    """A queue of sub-groups, and the untried `tasks` of each. Those that minSubGroups needs go first.

    `locations` has the domains that this session chose for the sub-groups, and under None for the job.
    """

    def __init__(self, session: Session, job: Job) -> None:
        assert job.sub_groups is not None
        self.job, self._tiers = job, session.tiers
        self.locations: dict[SubGroup | None, int] = {}
        self._required: set[SubGroup] = set()
        self._positions = {sub_group: position for position, sub_group in enumerate(job.sub_groups)}
        unready = [each for each in job.sub_groups if not session.tiers.sub_group_ready(job, each)]
        counts = Counter(each.policy for each in job.sub_groups) - Counter(each.policy for each in unready)
        for sub_group in sorted(unready, key=self._key):
            if sub_group.policy is not None and counts[sub_group.policy] < job.sub_groups.minimums[sub_group.policy]:
                counts[sub_group.policy] += 1
                self._required.add(sub_group)
        pending: dict[SubGroup, list[Task]] = {}
        for task in placeable_tasks(session, job):
            pending.setdefault(job.sub_groups.of(task), []).append(task)
        self.tasks: dict[SubGroup, Sequence[Task]] = dict(pending)
        self._queue = sorted((self._key(sub_group), sub_group) for sub_group in pending)

    def __bool__(self) -> bool:
        return bool(self._queue)

    def copy(self) -> Worksheet:
        """Return a worksheet for a trial."""
        other = copy.copy(self)
        other.tasks, other.locations, other._queue = dict(self.tasks), dict(self.locations), list(self._queue)
        return other

    def pop(self) -> SubGroup:
        """Remove and return the first sub-group."""
        return heapq.heappop(self._queue)[1]

    def push(self, sub_group: SubGroup) -> None:
        """Queue a sub-group again."""
        heapq.heappush(self._queue, (self._key(sub_group), sub_group))

    def queued(self) -> list[SubGroup]:
        """Return the sub-groups in order."""
        return [sub_group for _, sub_group in sorted(self._queue)]

    def queued_tasks(self) -> list[Task]:
        """Return the untried tasks of the queued sub-groups."""
        return list(chain.from_iterable(self.tasks[sub_group] for sub_group in self.queued()))

    def _key(self, sub_group: SubGroup) -> _Key:
        optional, position = sub_group not in self._required, self._positions[sub_group]
        return optional, self._tiers.sub_group_key(sub_group), sub_group.index, sub_group.name, position
