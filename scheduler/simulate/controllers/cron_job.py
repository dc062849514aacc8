"""The CronJob controller (pkg/controller/cronjob): one run of each new or changed CronJob."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.simulate.controllers.ownership import Ownership
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.storage.ephemeral import delete_pod
from scheduler.simulate.workloads import (
    CRON_JOB,
    JOB,
    Workload,
)

if TYPE_CHECKING:
    from scheduler.simulate.world import World


def next_job(cron_job: Workload) -> Workload:
    """Return the Job of a CronJob's next run."""
    return replace(
        cron_job,
        kind=JOB,
        name=f"{cron_job.name}-next",
        uid=f"{cron_job.uid}-next",
        owner=CRON_JOB,
        owner_name=cron_job.name,
        changed=False,
    )


def start_run(world: World, cron_job: Workload) -> Finding:
    """Add the next Job to the world, once, and return what was assumed."""
    if cron_job.paused:
        return Finding(FindingKind.NOTE, cron_job.title, "it is suspended, so it starts no Job")
    if cron_job.stored:
        return Finding(FindingKind.NOT_SIMULATED, cron_job.title, "its future runs are not simulated")
    ownership, job = world.index(Ownership), next_job(cron_job)
    existing = ownership.workload(job.key)
    if existing is None:
        # Under either policy, the next run's pods start after those of the earlier runs are gone.
        for earlier in ownership.children(cron_job.key) if cron_job.concurrency in ("Forbid", "Replace") else ():
            ownership.put(replace(earlier, deleting=True))
            for pod in ownership.pods(earlier.key):
                delete_pod(world, pod)
        ownership.put(job)
    elif existing.uid != job.uid:
        message = f"its next run is not simulated, because {job.title} exists"
        return Finding(FindingKind.NOT_SIMULATED, cron_job.title, message, hides_pods=True)
    return Finding(FindingKind.NOTE, cron_job.title, "one run is simulated, as if it started now")
