"""Divides the victims of gang eviction into bundles. Source: volcano pkg/scheduler/actions/utils/bundle.go."""

from __future__ import annotations

import math
from collections import Counter
from typing import TYPE_CHECKING, NamedTuple

from scheduler.volcano.model.job import requests_of
from scheduler.volcano.model.subgroups import SubGroup

if TYPE_CHECKING:
    from collections.abc import Container, Iterable, Iterator, Sequence

    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.resource import Resource
    from scheduler.volcano.model.task import Task


class Bundle(NamedTuple):
    """Tasks of one job that are evicted together. It is `whole` if that takes the job below one of its minimums."""

    job: Job
    tasks: Sequence[Task]
    whole: bool

    def gain(self, need: Resource) -> float:
        """Return how much of the need the bundle covers, relative to the size of the job that it breaks."""
        freed, lost = requests_of(self.tasks), requests_of(self.job.tasks.values())
        cost = sum(lost.get(name) / need.get(name) for name in need.names()) if self.whole else 0
        return sum(min(freed.get(name) / need.get(name), 1) for name in need.names()) / cost if cost else math.inf


def bundles_of(job: Job, candidates: Iterable[Task]) -> Iterator[Bundle]:
    """Yield the candidates that the job can spare, and then the others. A job below minMember can spare all."""
    tasks = sorted(candidates, key=lambda task: (task.priority, task.pod.uid))
    spare = tasks if job.ready_count < job.min_member else list(_spare(job, tasks))
    taken = set(spare)
    for whole, members in enumerate((spare, [task for task in tasks if task not in taken])):
        if members:
            yield Bundle(job, members, bool(whole))


def nearest_first(bundles: Sequence[Bundle], nodes: Container[str]) -> list[Bundle]:
    """Move the bundles with tasks on some nodes to the front. Spare tasks on other nodes stay behind."""
    near, far = [], []
    for bundle in bundles:
        here = [task for task in bundle.tasks if task.node in nodes]
        if bundle.whole and here:
            near.append(bundle)
            continue
        near.append(bundle._replace(tasks=here))
        far.append(bundle._replace(tasks=[task for task in bundle.tasks if task.node not in nodes]))
    return [bundle for bundle in (*near, *far) if bundle.tasks]


def _spare(job: Job, tasks: Sequence[Task]) -> Iterator[Task]:
    sub_groups = job.sub_groups if job.sub_groups is not None and job.sub_groups.policies else None
    surplus: dict[str | None, int] = {}
    broken: set[SubGroup] = set()
    if sub_groups is not None:
        surplus.update([(None, 1), *sub_groups.surplus(SubGroup.is_ready).items()])
        broken = {each for each in sub_groups if not each.is_ready()}
    taken: Counter[str] = Counter()
    for task in tasks:
        if taken.total() >= job.ready_count - job.min_member or taken[task.role] >= job.role_surplus(task.role):
            continue
        if sub_groups is not None and (sub_group := sub_groups.of(task)) not in broken:
            if surplus[sub_group.policy] <= 0:
                continue
            surplus[sub_group.policy] -= 1
            broken.add(sub_group)
        taken[task.role] += 1
        yield task
