"""Fails the Jobs whose evicted pods exceed their backoff limit (pkg/controller/job)."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.simulate.controllers.ownership import Ownership
from scheduler.simulate.finding_log import not_simulated
from scheduler.simulate.storage.ephemeral import delete_pod
from scheduler.simulate.workloads import CRON_JOB
from scheduler.simulate.world import Removal, key_of

if TYPE_CHECKING:
    from scheduler.simulate.decisions import Decisions
    from scheduler.simulate.loop.controller_view import ControllerView
    from scheduler.simulate.loop.replacements import Replacements
    from scheduler.simulate.workloads import Workload, WorkloadKey


class JobFailures:
    """Deletes all pods of a Job once its evictions exceed what it tolerates. They are then lost."""

    def __init__(self, view: ControllerView, decisions: Decisions, replacements: Replacements) -> None:
        self._view, self._decisions, self._replacements = view, decisions, replacements
        self._failed: set[WorkloadKey] = set()
        self._disruptions: Counter[WorkloadKey] = Counter()

    def step(self) -> bool:
        """Fail the Jobs that are over their limit. Return whether there were any."""
        if not self._view.latest.job_disruptions:
            return False
        world, before = self._view.world(), len(self._failed)
        recent, world.job_disruptions = world.job_disruptions, Counter()
        self._disruptions.update(recent)
        for key in recent:
            job = world.index(Ownership).workload(key)
            if job is None or job.backoff_limit is None or key in self._failed:
                continue
            if job.progress.failed + self._disruptions[key] > job.backoff_limit:
                self._failed.add(key)
                self._fail(job)
        return len(self._failed) > before

    def _fail(self, job: Workload) -> None:
        world = self._view.world()
        if job.owner not in ("", CRON_JOB) and not job.fails_owner:
            message = f"evictions exceed its backoff limit; its {job.owner} is assumed to restart it"
            not_simulated(world, job.title, message)
            return
        ownership = world.index(Ownership)
        ownership.put(replace(job, progress=replace(job.progress, finished=True)))
        obstacle = "the Job has failed, because evictions count toward its backoff limit"
        pods = ownership.pods(job.key)
        for pod in pods:
            delete_pod(world, pod)
        for key in (*map(key_of, pods), *self._replacements.cancel(job.title)):
            self._decisions.outdated.add(key)
            world.removed[key] = Removal("deleted", job.title, obstacle, lost=True)
