"""Decides which scheduler answers for a group in which no pod names this one.

Volcano enqueues every PodGroup, and its Job controller creates no pods before that. So the profile named `volcano`,
which replaces Volcano's scheduler, also serves the Jobs that no other Volcano does.
"""

from __future__ import annotations

import enum
from typing import TYPE_CHECKING, Final

from scheduler.api.volcano import SCHEDULER_NAME
from scheduler.cache.objects import NOT_LISTED
from scheduler.config.types import DEFAULT_SCHEDULER_NAME as KUBE_SCHEDULER
from scheduler.config.volcano.types import DEFAULT_SCHEDULER_NAME as VOLCANO
from scheduler.volcano.kinds import JOBS

if TYPE_CHECKING:
    from collections.abc import Collection

    from scheduler.api.volcano import PodGroup, VolcanoJob
    from scheduler.cache.objects import ObjectStore

UNCLAIMED_AFTER: Final = 30.0
"""Seconds without a phase that show that no Volcano serves a group. A running one writes it in its next session."""


class Owner(enum.Enum):
    """Who enqueues a group and writes its status."""

    WE = enum.auto()
    OTHER = enum.auto()
    UNKNOWN = enum.auto()
    """A Job's group without a phase, whose pods will name a scheduler that may be another Volcano."""


def pod_schedulers(job: VolcanoJob) -> set[str]:
    """Return the scheduler names of a Job's pods. A task's template overrides the Job."""
    default = job.spec.scheduler_name or VOLCANO
    return {task.template.spec.scheduler_name or default for task in job.spec.tasks} or {default}


def serves(name: str, schedulers: Collection[str]) -> bool:
    """Return whether the profile `name` answers for a Job whose pods name these schedulers."""
    return name in schedulers or (name == VOLCANO and set(schedulers) == {KUBE_SCHEDULER})


def owner_of(store: ObjectStore, name: str, group: PodGroup, present: Collection[str] = ()) -> Owner:
    """Return a group's owner, as the profile `name` sees it. `present` has the other schedulers that its pods name."""
    meta, schedulers = group.metadata, None
    for owner in meta.owner_references:
        if (owner.api_version, owner.kind) == (JOBS.resource.api_version, JOBS.resource.kind):
            stored = store.get(JOBS.key, meta.namespace, owner.name)
            if stored is None and store.errors.get(JOBS.key, NOT_LISTED).startswith(NOT_LISTED):
                return Owner.OTHER  # Jobs can be watched, so the owner is about to arrive
            try:
                schedulers = pod_schedulers(JOBS.read(stored)) if stored else None
            except ValueError:
                return Owner.OTHER
    if schedulers is None:
        return Owner.WE if not present and name == (meta.annotations.get(SCHEDULER_NAME) or VOLCANO) else Owner.OTHER
    if serves(name, schedulers.union(present)):
        return Owner.WE
    return Owner.UNKNOWN if name == VOLCANO and not present and not group.status.phase else Owner.OTHER
