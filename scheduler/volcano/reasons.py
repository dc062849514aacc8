"""Works out what a session's pending pods wait for (`framework.pod_reasons`), and which may lose their queue gate."""

from __future__ import annotations

import math
from functools import partial
from typing import TYPE_CHECKING, Final, NamedTuple

from scheduler.api.volcano import PENDING
from scheduler.framework.node_requests import ADMITTED, Applicant, Turns, Verdict
from scheduler.framework.pod_reasons import SCHEDULABLE, Wait
from scheduler.volcano.model.resource import EMPTY, Resource
from scheduler.volcano.model.task import request_of
from scheduler.volcano.plugins.admission import overflow

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterator, Mapping, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.volcano.model.result import JobResult, QueueLimit, SessionResult, SkippedJob, WaitingTask

_LIFETIME: Final = 60.0
"""Seconds for which verdicts stand if nothing changes. After that, it may be other pods' turn."""
_SKIPPED: Final = {
    "PodGroupNotFound": Wait.GROUP,
    "InvalidPodGroup": Wait.INVALID_GROUP,
    "QueueNotFound": Wait.QUEUE,
    "InvalidQueue": Wait.QUEUE,
}


class _Known(NamedTuple):
    job: JobResult
    applicant: Applicant | None
    inputs: object


def _inputs(job: JobResult, applicant: Applicant | None) -> object:
    """Return what a job's verdict depends on. A renewed message or a written condition leaves it equal."""
    if applicant is None:
        return None
    pods = [[(pod.uid, pod.shape, pod.usage.requests) for pod in part] for part in (applicant.gang, applicant.extras)]
    return job.queue, job.phase, job.min_resources, job.priority, applicant.nominated, applicant.gated, pods


def wait_of(task: WaitingTask, verdict: Verdict) -> Wait:
    """Return what a task waits for, given the verdict on its job."""
    if task.refusal:
        return Wait.UNSUPPORTED
    refused = None if task.nominated_node else verdict.of(task.pod.uid)
    return refused or (Wait.PEERS if task.reason == SCHEDULABLE else Wait.ROOM)


def wait_of_skipped(job: SkippedJob) -> Wait:
    """Return what the pods of a job wait for that no action saw."""
    return _SKIPPED.get(job.reason, Wait.SESSION_ERROR)


class Verdicts:
    """Decides which waiting pods their queues would take in a cluster of any size."""

    def __init__(self) -> None:
        self._turns = Turns()
        self._limits: Mapping[str, QueueLimit] = {}
        self._asked: dict[str, Resource] = {}
        """By queue, the requests that were admitted in it and below it."""
        self._refused: dict[Hashable, Wait] = {}
        self._known: dict[str, _Known] = {}
        self._judged: dict[str, Verdict] = {}
        self._judged_at = -math.inf

    def of(self, result: SessionResult, now: float) -> dict[str, Verdict]:
        """Return a verdict for each job with waiting pods that a queue's limit or an obstacle applies to."""
        before, self._known = self._known, {}
        obstacles, changed = {}, result.limits != self._limits or now - self._judged_at >= _LIFETIME
        for key, job in result.jobs.items():
            if job.waiting and job.obstacle is not None:
                obstacles[key] = Verdict(job.obstacle)
            elif job.waiting and job.queue in result.limits:
                known = old = before.get(key)
                if known is None or known.job is not job:
                    known = _Known(job, applicant := self._applicant(job), _inputs(job, applicant))
                    changed = changed or old is None or old.inputs != known.inputs
                self._known[key] = known
        if changed or len(before) != len(self._known):
            self._limits, self._asked, self._refused, self._judged_at = result.limits, {}, {}, now
            self._judged = self._turns.judge(filter(None, (one.applicant for one in self._known.values())), now)
        return self._judged | obstacles

    def _applicant(self, job: JobResult) -> Applicant | None:
        """Return the pending tasks. The queue's usage has those that hold room in the session."""
        tasks = sorted((task for task in job.waiting if task.is_placeable), key=lambda task: task.rank)
        if not tasks:
            return None
        return Applicant(
            job.key,
            [task.pod for task in tasks if task.needed],
            [task.pod for task in tasks if not task.needed],
            job.priority,
            partial(self._admit, job.queue, job.min_resources if job.phase == PENDING else None),
            nominated=any(task.pod.nominated_node_name and not task.stale_nomination for task in tasks),
            gated=all(task.pod.gates for task in tasks),
        )

    def _admit(self, queue: str, minimum: Resource | None, pods: Sequence[PodInfo]) -> Wait | None:
        """Admit pods to a queue. `minimum` is the minResources of a group that has to be enqueued first."""
        key = queue, minimum, *(id(pod.usage) for pod in pods)
        if key not in self._refused:  # Nothing is given back, so a refusal stands.
            request = Resource.total(map(request_of, pods))
            if (wait := self._refusal(self._limits[queue], minimum, request)) is None:
                for ceiling in self._limits[queue].ceilings:
                    self._asked[ceiling.queue] = self._asked.get(ceiling.queue, EMPTY) + request
                return None
            self._refused[key] = wait
        return self._refused[key]

    def _refusal(self, limit: QueueLimit, minimum: Resource | None, request: Resource) -> Wait | None:
        if limit.closed and (minimum is not None or not request.is_empty()):  # backfill ignores the queue
            return Wait.QUEUE
        if minimum is not None and any(overflow(one.committed, minimum, one.admissible) for one in limit.ceilings):
            return Wait.QUOTA
        if any(overflow(one.allocated, request, one.allocatable) for one in limit.ceilings):
            return Wait.QUOTA
        ahead = ((one.allocated + self._asked.get(one.queue, EMPTY), one.allocatable) for one in limit.ceilings)
        return Wait.QUOTA_TURN if any(overflow(used, request, most) for used, most in ahead) else None


def pods_to_ungate(result: SessionResult) -> Iterator[PodInfo]:
    """Yield the pods whose only scheduling gate is the queue gate, and for which the queue has room."""
    for key, job in result.jobs.items():
        for task in job.waiting:
            if task.queue_gated and wait_of(task, result.verdicts.get(key, ADMITTED)).asks_for_node:
                yield task.pod
