"""Builds the views of queues."""

from __future__ import annotations

from collections import Counter, defaultdict
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.volcano import COMPLETED, ROOT_QUEUE, RUNNING, UNKNOWN
from scheduler.config.volcano.types import Switch
from scheduler.explain.views import QueueView
from scheduler.volcano.model.job import NO_GROUP
from scheduler.volcano.model.resource import Resource, api_amounts

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.result import SessionResult
    from scheduler.volcano.runner import VolcanoRunner

MAX_NAMES: Final = 100


amounts = api_amounts


def lineage(result: SessionResult, name: str) -> list[str]:
    """Return a queue's name, followed by those of its existing ancestors."""
    names = [name]
    while name in result.queues:
        name = result.queues[name].queue.spec.parent or ROOT_QUEUE
        if name in names or name not in result.queues:
            break
        names.append(name)
    return names


def queue_views(runner: VolcanoRunner, result: SessionResult) -> dict[str, QueueView]:
    """Return the queues by name. Usage is read from the cache, so a dry run's placements do not count."""
    cache, plugins = runner.cache, runner.conf.plugins
    hierarchy = any(plugin.name == "capacity" and plugin.enabled(Switch.HIERARCHY) for plugin in plugins)
    jobs: defaultdict[str, list[Job]] = defaultdict(list)
    for job in cache.jobs.values():
        if job.group is not NO_GROUP and cache.is_ours(job):
            for name in lineage(result, job.queue) if hierarchy else [job.queue]:
                jobs[name].append(job)
    return {name: _view(name, jobs[name], result) for name in sorted({*result.queues, *jobs})}


def _view(name: str, jobs: Sequence[Job], result: SessionResult) -> QueueView:
    allocated = Resource.total(job.allocated for job in jobs)
    waiting = sorted((job.created, job.key) for job in jobs if job.queue == name and _waits(job))
    invalid = any(job.key in result.skipped and result.skipped[job.key].reason == "InvalidQueue" for job in jobs)
    view = QueueView(
        name=name,
        state="Invalid" if invalid else "Missing",
        allocated=amounts(allocated),
        pending=amounts(Resource.total(map(_pending, jobs))),
        groups=dict(sorted(Counter(job.phase for job in jobs).items())),
        waiting=tuple(key for _, key in waiting[:MAX_NAMES]),
    )
    found = result.queues.get(name)
    if found is None:
        return view
    spec, deserved = found.queue.spec, found.deserved
    return replace(
        view,
        state="Invalid" if found.error else found.queue.status.state or UNKNOWN,
        parent=spec.parent,
        weight=spec.weight,
        share=None
        if deserved is None or deserved.is_empty()
        else round(allocated.share_of(Resource.from_counts(amounts(deserved))), 4),
        deserved=None if deserved is None else amounts(deserved),
        capability={key: 0 for key in spec.capability if "/" in key} | amounts(Resource.parse(spec.capability)),
    )


def _waits(job: Job) -> bool:
    return job.phase not in (RUNNING, COMPLETED) and job.ready_count < max(job.min_member, 1)


def _pending(job: Job) -> Resource:
    return job.min_resources if job.min_resources and not job.tasks and _waits(job) else job.pending_request
