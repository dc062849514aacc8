"""Jobs, tasks and queues, kept up to date from pod events and the object store."""

from __future__ import annotations

import time
from contextlib import ExitStack, contextmanager
from typing import TYPE_CHECKING, Any

from msgspec.structs import astuple, replace

from scheduler.api.volcano import PodGroup
from scheduler.concurrency.suspension import checkpoint
from scheduler.volcano.kinds import JOBS, POD_GROUPS, PRIORITY_CLASSES, QUEUES
from scheduler.volcano.model.job import NO_GROUP, Job
from scheduler.volcano.model.queue import QueueInfo
from scheduler.volcano.model.result import SkippedJob
from scheduler.volcano.model.roster import Roster
from scheduler.volcano.model.task import TaskStatus, job_key, new_task
from scheduler.volcano.ownership import UNCLAIMED_AFTER, Owner, owner_of

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Iterable, Iterator

    from scheduler.api.kinds import Kind
    from scheduler.api.objects import Pod
    from scheduler.api.volcano import Queue
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.volcano.model.task import Task


class JobCache:
    """The jobs of all schedulers by namespace/name, their tasks by UID, and the queues by name.

    `version` increases when something changes that a session reads from here. Conditions and counts are not read, so
    writing a session's result does not cause another session. Call `refresh` first.
    """

    def __init__(self, state: ClusterState, name: str) -> None:
        self.name = name
        self.version = 0
        self.jobs: dict[str, Job] = {}
        self.tasks: dict[str, Task] = {}
        self.queues: dict[str, QueueInfo] = {}
        self.ungrouped: dict[str, PodInfo] = {}
        """This scheduler's pending pods that name no group, by UID."""
        self.clock: Callable[[], float] = time.monotonic
        self._state = state
        self._seen: dict[str, int] = {}
        self._queue_errors: dict[str, str] = {}
        self._group_errors: dict[str, str] = {}
        self._priorities: dict[str, int] = {}
        self._default_priority = 0
        self._changed: dict[str, None] = {}
        """The jobs that changed since `select`."""
        self._roster = Roster()
        self._skipped: dict[str, SkippedJob] = {}
        self._foreign: dict[str, str] = {}
        """The queue of each job of another scheduler that holds resources."""
        self._known_queues: dict[str, str] = {}
        self._known_owners: object = None
        self._unclaimed: dict[str, float] = {}
        """When each group of an unknown owner becomes ours, in that order."""
        self._adopted: set[str] = set()

    def set_pod(self, pod: Pod, info: PodInfo | None = None) -> None:
        """Add or update any pod, including a finished one. Pass its record if one exists already."""
        uid, ours = pod.metadata.uid, pod.spec.scheduler_name == self.name
        if not job_key(pod):
            self._remove_task(uid)
            if ours and not pod.spec.node_name and not pod.metadata.deletion_timestamp:
                self.version += uid not in self.ungrouped
                self.ungrouped[uid] = info or self._state.info(pod)
            else:
                self.ungrouped.pop(uid, None)
            return
        self.ungrouped.pop(uid, None)
        task, old = new_task(pod, info or self._state.info(pod)), self.tasks.get(uid)
        if not ours and task.status is TaskStatus.PENDING:
            task.status = TaskStatus.UNKNOWN  # another scheduler's pod counts only once it is bound
        if old is not None and old.status is task.status and _task_inputs(old) == _task_inputs(task):
            old.pod = task.pod
            if task.status is TaskStatus.PENDING:
                self.jobs[task.job].touch()  # Results hold the records of pending pods.
        else:
            if old is not None:
                self._revise(self.jobs[old.job])
            self._put_task(task)
            self._revise(self.jobs[task.job])

    def remove_pod(self, uid: str) -> None:
        """Remove a pod, if present."""
        self.ungrouped.pop(uid, None)
        self._remove_task(uid)

    def refresh(self) -> None:
        """Read the groups, queues and priority classes that changed in the object store."""
        store = self._state.objects
        if self._changes(PRIORITY_CLASSES) != []:
            classes = list(store.all(PRIORITY_CLASSES.key))
            self._priorities = {item.metadata.name: item.value for item in classes}
            self._default_priority = min((item.value for item in classes if item.global_default), default=0)
            self.version += 1
            for job in self.jobs.values():
                if job.priority != self._priority(job):
                    job.touch()
        if self._changes(JOBS) != [] and any(not job.tasks for job in self.jobs.values()):
            self.version += 1
        if self._changes(QUEUES) != []:
            self._read_queues()
        names = self._changes(POD_GROUPS)
        if names is None:
            names = [(job.namespace, job.name) for job in self.jobs.values()]
            names += [(item.metadata.namespace, item.metadata.name) for item in store.all(POD_GROUPS.key)]
        for namespace, name in dict.fromkeys(names):
            self._read_group(namespace, name)
        self._adopt_unclaimed()

    def is_ours(self, job: Job) -> bool:
        """Return whether this scheduler decides for a job and writes its status.

        It does if one of the job's pods names it. For the other cases, see `ownership`.
        """
        owner = self._owner(job)
        return owner is Owner.WE or (owner is Owner.UNKNOWN and job.key in self._adopted)

    def select(self) -> tuple[dict[str, Job], dict[str, SkippedJob]]:
        """Return our jobs that can enter a session, with their priorities resolved, and those that cannot.

        The first is a `Roster`, which the next call updates.
        """
        self._note_other_objects()
        for key in list(self._changed):
            checkpoint()
            self._classify(self.jobs[key])
            del self._changed[key]
        return self._roster, dict(self._skipped)

    def shared_queues(self) -> set[str]:
        """Return the queues in which another scheduler's jobs held resources at the last `select`."""
        return set(self._foreign.values())

    @contextmanager
    def only(self, keys: Collection[str]) -> Iterator[None]:
        """Temporarily hide the pending work of all other jobs from sessions."""
        self._roster.only = keys
        try:
            yield
        finally:
            self._roster.only = None

    @contextmanager
    def what_if(self, groups: Iterable[PodGroup], queues: Iterable[Queue], pods: Iterable[PodInfo]) -> Iterator[None]:
        """Temporarily add or replace groups and queues, and replace the records of tasks."""
        with ExitStack() as undo:
            undo.callback(setattr, self, "queues", self.queues)
            self.queues = self.queues | {queue.metadata.name: QueueInfo(queue) for queue in queues}
            for group in groups:
                job = self._job(f"{group.metadata.namespace}/{group.metadata.name}")
                undo.callback(self._prune, job)
                undo.callback(setattr, job, "phase", job.phase)
                undo.callback(job.set_group, job.group)
                _update_group(job, group)
            for pod in pods:
                if task := self.tasks.get(pod.uid):
                    undo.callback(self._put_task, task)
                    self._put_task(task.with_pod(pod))
            yield

    def _owner(self, job: Job) -> Owner:
        if job.schedulers[self.name]:
            return Owner.WE
        return owner_of(self._state.objects, self.name, job.group, +job.schedulers)

    def _adopt_unclaimed(self) -> None:
        while self._unclaimed and self._unclaimed[key := next(iter(self._unclaimed))] <= self.clock():
            del self._unclaimed[key]
            self._adopted.add(key)
            self.jobs[key].touch()
            self.version += 1

    def _track_owner(self, job: Job) -> None:
        """Start the wait for another scheduler to claim a job, or end it."""
        if self._owner(job) is not Owner.UNKNOWN:
            self._unclaimed.pop(job.key, None)
            self._adopted.discard(job.key)
        elif job.key not in self._adopted:
            self._unclaimed.setdefault(job.key, self.clock() + UNCLAIMED_AFTER)

    def _note_other_objects(self) -> None:
        """Mark the jobs whose queue has appeared or disappeared, or whose owner now names another scheduler."""
        store, queues = self._state.objects, self._queue_errors | dict.fromkeys(self.queues, "")
        if names := {name for name, _ in queues.items() ^ self._known_queues.items()}:
            self._changed.update({key: None for key, job in self.jobs.items() if job.queue in names})
        owners = store.version(JOBS.key), store.errors.get(JOBS.key)
        if owners != self._known_owners:
            for key, job in self.jobs.items():
                if not job.schedulers[self.name]:
                    self._track_owner(job)
                    if self.is_ours(job) != (key in self._roster or key in self._skipped):
                        job.touch()
        self._known_queues, self._known_owners = queues, owners

    def _classify(self, job: Job) -> None:
        key = job.key
        job.priority = self._priority(job)
        self._skipped.pop(key, None)
        self._foreign.pop(key, None)
        self._track_owner(job)
        if not self.is_ours(job):
            self._roster.drop(key)
            if job.group is not NO_GROUP and not job.allocated.is_empty():
                self._foreign[key] = job.queue
        elif obstacle := self._obstacle(job):
            self._roster.drop(key)
            pods = tuple(task.pod for task in job.with_status(TaskStatus.PENDING))
            self._skipped[key] = SkippedJob(key, None if job.group is NO_GROUP else job.group, *obstacle, pods)
        else:
            self._roster.put(job)

    def _priority(self, job: Job) -> int:
        return self._priorities.get(job.group.spec.priority_class_name, self._default_priority)

    def _revise(self, job: Job) -> None:
        self.version += 1
        job.revision += 1

    def _obstacle(self, job: Job) -> tuple[str, str] | None:
        """Return the reason and message if the job lacks a readable group or queue."""
        if job.group is NO_GROUP:
            return "PodGroupNotFound", f"PodGroup {job.key} does not exist"
        if job.key in self._group_errors:
            return "InvalidPodGroup", self._group_errors[job.key]
        if job.queue in self.queues:
            return None
        if job.queue in self._queue_errors:
            return "InvalidQueue", f'queue "{job.queue}" cannot be read: {self._queue_errors[job.queue]}'
        return "QueueNotFound", f'queue "{job.queue}" does not exist'

    def _changes(self, kind: Kind[Any]) -> list[tuple[str, str]] | None:
        """Return the names that changed since the last call, or None if any may have."""
        store, seen = self._state.objects, self._seen.get(kind.key)
        self._seen[kind.key] = store.version(kind.key)
        return None if seen is None else store.changes(kind.key, seen)

    def _read_queues(self) -> None:
        before = _queue_inputs(self.queues), self._queue_errors
        self.queues, self._queue_errors = {}, {}
        for stored in self._state.objects.all(QUEUES.key):
            try:
                self.queues[stored.metadata.name] = QueueInfo(QUEUES.read(stored))
            except ValueError as exc:
                self._queue_errors[stored.metadata.name] = str(exc)
        self.version += before != (_queue_inputs(self.queues), self._queue_errors)

    def _read_group(self, namespace: str, name: str) -> None:
        job = self._job(f"{namespace}/{name}")
        stored = self._state.objects.get(POD_GROUPS.key, namespace, name)
        before = _group_inputs(job), self._group_errors.pop(job.key, None)
        try:
            group = NO_GROUP if stored is None else POD_GROUPS.read(stored)
        except ValueError as exc:
            assert stored is not None
            group, self._group_errors[job.key] = PodGroup(metadata=stored.metadata), str(exc)
        if group != job.group or before[1] != self._group_errors.get(job.key):
            _update_group(job, group)
            if before != (_group_inputs(job), self._group_errors.get(job.key)):
                self._revise(job)
        self._prune(job)

    def _job(self, key: str) -> Job:
        if key not in self.jobs:
            self.jobs[key] = Job(key, self._changed)
        return self.jobs[key]

    def _prune(self, job: Job) -> None:
        if job.group is NO_GROUP and not job.tasks:
            self._roster.drop(job.key)
            for index in (self.jobs, self._changed, self._skipped, self._foreign, self._unclaimed):
                index.pop(job.key, None)
            self._adopted.discard(job.key)

    def _put_task(self, task: Task) -> None:
        if old := self.tasks.get(task.uid):
            self._detach(old)
        self.tasks[task.uid] = task
        self._job(task.job).add(task)

    def _remove_task(self, uid: str) -> None:
        if task := self.tasks.pop(uid, None):
            self._revise(self.jobs[task.job])
            self._detach(task)

    def _detach(self, task: Task) -> None:
        job = self.jobs[task.job]
        job.remove(task)
        self._prune(job)


def _update_group(job: Job, group: PodGroup) -> None:
    """Set a job's group. An admission whose status write is still in flight stays in effect."""
    old, phase = job.group, job.phase
    job.set_group(group)
    if (old.metadata.uid, old.spec, old.status.phase) == (group.metadata.uid, group.spec, group.status.phase):
        job.phase = phase


def _task_inputs(task: Task) -> object:
    pod = replace(task.pod, resource_version="", scheduled_condition=None, condition_types=(), start_time=None, row=0)
    return task.job, task.role, task.priority, task.preemptable, task.annotations, astuple(pod)


def _group_inputs(job: Job) -> object:
    return replace(job.group.metadata, resource_version="", generation=0), job.group.spec, job.phase


def _queue_inputs(queues: dict[str, QueueInfo]) -> object:
    return {
        name: (replace(info.queue.metadata, resource_version=""), info.spec, info.queue.status.state)
        for name, info in queues.items()
    }
