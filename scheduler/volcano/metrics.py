"""The `volcano_` metrics, with Volcano's names, labels and units.

Gauges are computed at scrape time from the last session, so a series ends with its queue or job.
"""

from __future__ import annotations

import time
from collections import Counter
from functools import partial
from operator import attrgetter
from typing import TYPE_CHECKING, Final

from scheduler.api import volcano as api
from scheduler.api.resource_names import CPU, MEMORY
from scheduler.api.times import parse_time
from scheduler.metrics.instruments import Gauge, Histogram, Spec, exponential_buckets
from scheduler.volcano.model.resource import Resource
from scheduler.volcano.model.result import SessionResult, changed_keys

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from scheduler.framework.handle import Handle
    from scheduler.volcano.model.result import JobResult, QueueResult

_Series = dict[tuple[str, ...], float]

_QUEUE: Final = ("queue_name",)
_JOB: Final = ("job_name", "queue", "job_namespace")
_NAME, _NAMESPACE = attrgetter("group.metadata.name"), attrgetter("group.metadata.namespace")
_LABEL_FIELDS: Final = {
    "job_id": _NAME,
    "job_name": _NAME,
    "job_ns": _NAMESPACE,
    "job_namespace": _NAMESPACE,
    "queue": attrgetter("queue"),
}
_AMOUNTS: Final[Mapping[str, Callable[[QueueResult], Resource | None]]] = {
    "allocated": lambda queue: queue.allocated,
    "request": lambda queue: queue.request,
    "deserved": lambda queue: queue.deserved,
    "inqueue": lambda queue: queue.inqueue,
    "capacity": lambda queue: Resource.parse(limit) if (limit := queue.queue.spec.capability) else None,
    "real_capacity": lambda queue: queue.capability,
}


class VolcanoMetrics:
    """A session listener that exports queue, job and latency metrics."""

    def __init__(self, handle: Handle) -> None:
        self._metrics = handle.metrics
        self._last = SessionResult()
        self._sessions = 0
        self._earlier_retries: dict[str, tuple[int, int]] = {}
        """By UID, a job's retries before its current result, and the number of sessions before that result."""
        self._bound_at: dict[str, float] = {}
        self._session = self._latency("e2e", "a session", (), (1, 5000, 20))
        self._action = self._latency("action", "an action", ("action",), (1, 2000, 20))
        self._plugin = self._latency("plugin", "a plugin's session hook", ("plugin", "OnSession"), (0.1, 100, 15))
        self._job = self._latency("e2e_job", "the wait from a job's creation to a placement", (), (100, 120000, 30))
        self._add_queue_gauges()
        self._add_job_gauges()

    def observe(self, result: SessionResult) -> None:
        """Record a session."""
        self._follow_jobs(result)
        self._last, self._sessions, now = result, self._sessions + 1, time.time()
        self._session.labels().observe(1000 * result.seconds)
        for action, seconds in result.action_seconds.items():
            self._action.labels(action).observe(1000 * seconds)
        for labels, seconds in result.plugin_seconds.items():
            self._plugin.labels(*labels).observe(1000 * seconds)
        for placement in result.binds.values():
            if job := result.jobs.get(placement.job):
                self._bound_at[_uid(job)] = now
                self._job.labels().observe(1000 * (now - _created(job)))

    def _follow_jobs(self, result: SessionResult) -> None:
        for key in changed_keys(self._last.jobs, result.jobs):
            old, new = self._last.jobs.get(key), result.jobs.get(key)
            if old is not None and new is not None and _uid(old) == _uid(new):
                self._earlier_retries[_uid(new)] = self._retries(old), self._sessions
                continue
            if old is not None:
                self._earlier_retries.pop(_uid(old), None)
                self._bound_at.pop(_uid(old), None)
            if new is not None:
                self._earlier_retries[_uid(new)] = 0, self._sessions

    def _retries(self, job: JobResult) -> int:
        retries, sessions = self._earlier_retries[_uid(job)]
        return retries + _waits(job) * (self._sessions - sessions)

    def _add_queue_gauges(self) -> None:
        for name in _AMOUNTS:
            text = f"A queue's {name.replace('_', ' ')} amount of"
            self._gauge(f"queue_{name}_milli_cpu", f"{text} CPU", _QUEUE, partial(self._amount, name, CPU))
            self._gauge(f"queue_{name}_memory_bytes", f"{text} memory", _QUEUE, partial(self._amount, name, MEMORY))
            scalars = partial(self._scalars, name)
            self._gauge(f"queue_{name}_scalar_resources", f"{text} other resources", (*_QUEUE, "resource"), scalars)
        for phase in api.PHASES:
            count = partial(self._groups, phase)
            self._gauge(f"queue_pod_group_{phase.lower()}_count", f"A queue's {phase} PodGroups", _QUEUE, count)

        def add(name: str, text: str, value: Callable[[QueueResult], float]) -> None:
            self._gauge(name, text, _QUEUE, lambda: {(key,): value(queue) for key, queue in self._last.queues.items()})

        add("queue_share", "A queue's largest ratio of allocated to deserved", lambda queue: queue.share)
        add("queue_weight", "A queue's weight", lambda queue: queue.queue.spec.weight)
        add("queue_overused", "Whether a queue uses its whole deserved share", lambda queue: queue.overused)

    def _add_job_gauges(self) -> None:
        def add(name: str, text: str, labels: tuple[str, ...], value: Callable[[JobResult], float | None]) -> None:
            self._gauge(name, text, labels, partial(self._sum_over_jobs, labels, value))

        def duration(job: JobResult) -> float | None:
            return 1000 * (self._bound_at[_uid(job)] - _created(job)) if _uid(job) in self._bound_at else None

        add("job_share", "A job's dominant share", ("job_ns", "job_id"), lambda job: self._last.job_shares.get(job.key))
        add("job_retry_counts", "Sessions that left a job unready", ("job_id",), self._retries)
        add(
            "unschedule_task_count",
            "Number of required pods that are not scheduled",
            ("job_id",),
            lambda job: job.unready,
        )
        add("unschedule_job_count", "Jobs that have pods and are not ready", (), _waits)
        add("e2e_job_scheduling_start_time", "When a job was created", _JOB, _created)
        add(
            "e2e_job_scheduling_last_time",
            "Time of a job's last placement",
            _JOB,
            lambda job: self._bound_at.get(_uid(job)),
        )
        add("e2e_job_scheduling_duration", "Milliseconds from a job's creation to its last placement", _JOB, duration)

    def _sum_over_jobs(self, labels: tuple[str, ...], value_of: Callable[[JobResult], float | None]) -> _Series:
        """Return one series per label set. `job_id` has no namespace, so jobs of the same name add up."""
        series: _Series = {} if labels else {(): 0}
        fields = [_LABEL_FIELDS[label] for label in labels]
        for job in self._last.jobs.values():
            if (value := value_of(job)) is not None:
                key = tuple([field(job) for field in fields])
                series[key] = series.get(key, 0) + value
        return series

    def _amounts(self, name: str) -> dict[str, Resource]:
        return {
            key: amount for key, queue in self._last.queues.items() if (amount := _AMOUNTS[name](queue)) is not None
        }

    def _amount(self, name: str, resource: str) -> _Series:
        return {(queue,): amounts.get(resource) for queue, amounts in self._amounts(name).items()}

    def _scalars(self, name: str) -> _Series:
        return {
            (queue, resource): amount
            for queue, amounts in self._amounts(name).items()
            for resource, amount in amounts.items()
            if resource not in (CPU, MEMORY)
        }

    def _groups(self, phase: str) -> _Series:
        counts = Counter(job.queue for job in self._last.jobs.values() if job.phase == phase)
        return {(queue,): counts[queue] for queue in self._last.queues}

    def _gauge(self, name: str, text: str, labels: tuple[str, ...], read: Callable[[], _Series]) -> None:
        spec = Spec(f"volcano_{name}", "ALPHA", text, labels)
        Gauge(spec, self._metrics.registry_of(spec)).read(read)

    def _latency(self, name: str, text: str, labels: tuple[str, ...], buckets: tuple[float, float, int]) -> Histogram:
        first, last, count = buckets
        bounds = exponential_buckets(first, (last / first) ** (1 / (count - 1)), count)
        spec = Spec(f"volcano_{name}_scheduling_latency_milliseconds", "ALPHA", f"Duration of {text}", labels, bounds)
        return Histogram(spec, self._metrics.registry_of(spec))


def _uid(job: JobResult) -> str:
    return job.group.metadata.uid


def _created(job: JobResult) -> float:
    created = job.group.metadata.creation_timestamp
    return parse_time(created) if created else 0.0


def _waits(job: JobResult) -> bool:
    return not job.ready and any(job.counts.values())
