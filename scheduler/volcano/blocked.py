"""Remembers the jobs for which a session could do nothing, so that later sessions need not search for each again."""

from __future__ import annotations

import weakref
from itertools import islice
from typing import TYPE_CHECKING

import msgspec
from msgspec.structs import replace

from scheduler.volcano.model.task import ALLOCATED_STATUSES, TaskStatus
from scheduler.volcano.nodes.cards import card_key

if TYPE_CHECKING:
    from collections.abc import Collection, Hashable, Mapping, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.config.volcano.types import VolcanoConf
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.result import GroupEvent, JobResult
    from scheduler.volcano.model.task import Task


class Demand:
    """The identity that waiting jobs share if the questions of a `Screen` cannot tell them apart."""

    __slots__ = ("__weakref__",)


class Need(msgspec.Struct, frozen=True):
    """`count` pending tasks like `task`. `nodes` is equal for pods with the same node affinity and tolerations."""

    task: Task
    count: int
    nodes: bytes


class Blocked(msgspec.Struct, eq=False, kw_only=True):
    """A job that its last full turn left unchanged, with the result and events of that turn."""

    job: Job
    demand: Demand
    needs: Sequence[Need]
    result: JobResult
    events: Sequence[GroupEvent]
    revision: int
    phase: str
    priority: int
    version: int
    """The job's version when the session opened."""
    generation: int

    def is_untouched(self) -> bool:
        """Return whether the current session has not changed the job, even tentatively."""
        return self.version == self.job.version


class BlockedJobs:
    """The blocked jobs of one conf, least recently diagnosed first."""

    def __init__(self, conf: VolcanoConf) -> None:
        self._evicts = not {"preempt", "reclaim", "gangpreempt", "gangreclaim"}.isdisjoint(conf.actions)
        self._by_job = conf.plugin("sla") is not None
        self._by_namespace = conf.plugin("resourcequota") is not None
        # A repeated action, and an eviction under these plugins, read the fit errors that a skipped turn lacks.
        repeats = len(set(conf.actions)) < len(conf.actions)
        strategy = conf.plugin("resource-strategy-fit")
        reserves = strategy is not None and strategy.arguments.get("proportional", {}).get("enable")
        self._enabled = not repeats and not (self._evicts and (conf.plugin("nodegroup") or reserves))
        self._demands: weakref.WeakValueDictionary[Hashable, Demand] = weakref.WeakValueDictionary()
        self._blocked: dict[str, Blocked] = {}
        self._generation = 0

    @property
    def is_outdated(self) -> bool:
        """Whether some job was last diagnosed before the latest call of `outdate`."""
        return any(oldest.generation < self._generation for oldest in islice(self._blocked.values(), 1))

    def outdate(self) -> None:
        """Note that the cluster has changed, so that the jobs' messages may have."""
        self._generation += 1

    def open(self, jobs: Mapping[str, Job], diagnoses: int | None, focus: Collection[str]) -> dict[str, Blocked]:
        """Drop the jobs that changed, and return those whose turns a session may skip.

        That excludes `focus`, and the `diagnoses` jobs whose results are oldest (None for all).
        """
        changed = [
            one for key, one in self._blocked.items() if jobs.get(key) is not one.job or one.version != one.job.version
        ]
        for one in changed:
            if jobs.get(one.job.key) is one.job and (one.revision, one.phase, one.priority) == _inputs(one.job):
                one.version = one.job.version
                if one.job.key not in focus:
                    one.result = _with_current_records(one.result, one.job)
            else:
                del self._blocked[one.job.key]
        skippable = dict(self._blocked)
        for key in (*islice(self._blocked, diagnoses), *focus):
            skippable.pop(key, None)
        return skippable

    def discard(self, key: str) -> None:
        """Remove a job, if present."""
        self._blocked.pop(key, None)

    def add(self, job: Job, result: JobResult, events: Sequence[GroupEvent]) -> None:
        """Remember a job that had all its turns without effect, unless its next ones cannot be predicted."""
        self.discard(job.key)
        tasks = [task for task in job.with_status(TaskStatus.PENDING) if not task.gated]
        if not self._can_predict(job, tasks):
            return
        alike: dict[Hashable, list[Task]] = {}
        for task in tasks:
            pod = task.pod
            kind = tuple(pod.usage.requests.items()), nodes_key(pod), task.priority, pod.priority, card_key(pod)
            alike.setdefault((*kind, pod.preemption_policy), []).append(task)
        key = self._key(job), frozenset((kind, len(same)) for kind, same in alike.items())
        self._blocked[job.key] = Blocked(
            job=job,
            demand=self._demands.setdefault(key, Demand()),
            needs=[Need(same[0], len(same), nodes_key(same[0].pod)) for same in alike.values()],
            result=result,
            events=events,
            revision=job.revision,
            phase=job.phase,
            priority=job.priority,
            version=job.version,
            generation=self._generation,
        )

    def _can_predict(self, job: Job, tasks: Sequence[Task]) -> bool:
        if not self._enabled or job.pending_best_effort or any(task.pod.nominated_node_name for task in tasks):
            return False
        return not (self._evicts and _evictions_read_fit_errors(tasks))

    def _key(self, job: Job) -> Hashable:
        """Return everything about a job, except for its pending tasks, that a plugin's answer depends on."""
        if self._by_job or job.sub_groups is not None or (self._evicts and job.count(*ALLOCATED_STATUSES)):
            return job.key
        if job.is_pending():
            minimum = frozenset((job.group.spec.min_resources or {}).items())
            return job.queue, minimum, job.namespace if self._by_namespace else ""
        counts = job.min_member, job.ready_count, job.valid_count, len(job.tasks)
        return job.queue, job.priority, counts, job.roles_valid(), job.roles_ready()


def _inputs(job: Job) -> tuple[int, str, int]:
    return job.revision, job.phase, job.priority


def nodes_key(pod: PodInfo) -> bytes:
    """Return a key that is equal for pods with the same node affinity and tolerations."""
    spec = pod.shape.pod.spec
    return msgspec.msgpack.encode((spec.node_selector, spec.affinity and spec.affinity.node_affinity, spec.tolerations))


def _evictions_read_fit_errors(tasks: Sequence[Task]) -> bool:
    """Return whether allocate may mark a node as unresolvable although preempt or reclaim would accept it."""
    bodies = {(task.role, task.pod.shape.body) for task in tasks}
    roles = [role for role, _ in bodies if role]
    specs = [body.pod.spec for _, body in bodies]
    return len(set(roles)) < len(roles) or any(
        spec.resource_claims or (spec.affinity and spec.affinity.pod_affinity) for spec in specs
    )


def _with_current_records(result: JobResult, job: Job) -> JobResult:
    """Return a result with the latest group and pods, which differ only in what was written to their statuses."""
    pods = [job.tasks[task.pod.uid].pod for task in result.waiting]
    pairs = list(zip(result.waiting, pods, strict=True))
    if result.group is job.group and all(task.pod is pod for task, pod in pairs):
        return result
    return replace(result, group=job.group, waiting=tuple(replace(task, pod=pod) for task, pod in pairs))
