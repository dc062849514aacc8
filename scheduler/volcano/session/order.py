"""The order of queues, jobs, tasks and victims."""

from __future__ import annotations

from collections import deque
from functools import cache, cmp_to_key
from typing import TYPE_CHECKING, Final, TypeAlias, TypeVar

from scheduler.config.volcano.types import Switch
from scheduler.volcano.model.task import TaskStatus
from scheduler.volcano.session.heap import Heap
from scheduler.volcano.session.plugin import JobOrder, Plugin, QueueOrder, TaskComparison, TaskOrder, VictimQueueOrder
from scheduler.volcano.session.tiers import Hook, PluginCallError, call

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Mapping

    from scheduler.config.volcano.types import VolcanoConf
    from scheduler.volcano.model.job import Job
    from scheduler.volcano.model.queue import QueueInfo
    from scheduler.volcano.model.task import Task
    from scheduler.volcano.session.plugin import SessionView

P = TypeVar("P", bound=Plugin)
JobKey = tuple[list[float], float, str]
TaskQueue: TypeAlias = "deque[Task] | Heap[Task]"


class Order:
    """The first plugin that sees a difference decides, then age, then name.

    Any order is safe, so the exception of a plugin goes to `report` and its answer counts as 0.
    """

    def __init__(
        self,
        conf: VolcanoConf,
        plugins: Mapping[str, Plugin],
        session: SessionView,
        report: Callable[[Exception], object],
    ) -> None:
        self._jobs, self._queues, self._report = session.jobs, session.queues, report
        self._job_keys: dict[Job, tuple[int, JobKey]] = {}
        self._job_order = Hook(conf, plugins, JobOrder, Switch.JOB_ORDER)
        self._task_order = Hook(conf, plugins, TaskOrder, Switch.TASK_ORDER)
        ordering = {name: each for name, each in plugins.items() if isinstance(each, TaskOrder | TaskComparison)}
        self._task_plugins = Hook(conf, ordering, Plugin, Switch.TASK_ORDER)
        self._compares_tasks = any(isinstance(plugin, TaskComparison) for plugin in self._task_plugins.plugins)
        self._queue_order = Hook(conf, plugins, QueueOrder, Switch.QUEUE_ORDER)
        self._victim_queue_order = Hook(conf, plugins, VictimQueueOrder)

    def queues(self, names: Iterable[str], version: Callable[[], int] | None = None) -> Heap[QueueInfo]:
        """Return a heap of the named queues. Comparisons are reused while `version` returns the same number."""
        if version is not None:
            cached = cache(lambda left, right, _version: self._queue_before(left, right))
            return Heap(
                lambda left, right: cached(left, right, version()), map(self._queues.__getitem__, sorted(names))
            )
        return Heap(self._queue_before, (self._queues[name] for name in sorted(names)))

    def job_key(self, job: Job) -> JobKey:
        """Return a sort key, valid until the job's tasks change. It ends with the job's key."""
        known = self._job_keys.get(job)
        if known is None or known[0] != job.version:
            answers = self._answers(self._job_order, lambda plugin: plugin.job_key(job))
            known = self._job_keys[job] = job.version, (answers, job.created, job.key)
        return known[1]

    def jobs(self, jobs: Iterable[Job]) -> Iterator[Job]:
        """Yield jobs in order, while evictions may change those that remain."""
        ordered = sorted(jobs, key=self.job_key)
        if not any(job.with_status(TaskStatus.BOUND) or job.with_status(TaskStatus.RUNNING) for job in ordered):
            return iter(ordered)
        return Heap(lambda left, right: self.job_key(left) < self.job_key(right), ordered).drain()

    def tasks(self, tasks: Iterable[Task]) -> list[Task]:
        """Return tasks in order."""
        if self._compares_tasks:
            return sorted(tasks, key=cmp_to_key(self._compare_tasks))
        return sorted(tasks, key=lambda task: (self._task_key(task), _TIE_BREAK(task)))

    def queue(self, tasks: Iterable[Task]) -> TaskQueue:
        """Return a queue of tasks that are already in order. It follows the changes that placements make to it."""
        return Heap(lambda a, b: self._compare_tasks(a, b) < 0, tasks) if self._compares_tasks else deque(tasks)

    def victims(self, victims: Iterable[Task], preemptor: QueueInfo) -> Iterator[Task]:
        """Yield victims in the order of eviction, which is the reverse of the scheduling order."""

        def before(left: Task, right: Task) -> bool:
            first, second = self._jobs[left.job], self._jobs[right.job]
            if first.queue != second.queue:
                return self._loses_before(self._queues[first.queue], self._queues[second.queue], preemptor)
            if first is not second and (key := self.job_key(first)[0]) != (other := self.job_key(second)[0]):
                return key > other
            return self.tasks((left, right))[0] is right

        return Heap(before, victims).drain()

    def _task_key(self, task: Task) -> list[float]:
        return self._answers(self._task_order, lambda plugin: plugin.task_key(task))

    def _compare_tasks(self, left: Task, right: Task) -> int:
        def compare(plugin: Plugin) -> float:
            if isinstance(plugin, TaskOrder):
                return plugin.task_key(left) - plugin.task_key(right)
            return plugin.compare_tasks(left, right) if isinstance(plugin, TaskComparison) else 0

        for order in self._answers(self._task_plugins, compare):
            if order:
                return -1 if order < 0 else 1
        return _by_index_or_age(left, right)

    def _queue_before(self, left: QueueInfo, right: QueueInfo) -> bool:
        for order in self._answers(self._queue_order, lambda plugin: plugin.compare_queues(left, right)):
            if order:
                return order < 0
        return (left.created, left.name) < (right.created, right.name)

    def _loses_before(self, left: QueueInfo, right: QueueInfo, preemptor: QueueInfo) -> bool:
        for order in self._answers(self._victim_queue_order, lambda p: p.compare_victim_queues(left, right, preemptor)):
            if order:
                return order < 0
        return not self._queue_before(left, right)

    def _answers(self, hook: Hook[P], question: Callable[[P], float]) -> list[float]:
        answers = []
        for plugin in hook.plugins:
            try:
                answers.append(call(plugin, question))
            except PluginCallError as exc:
                self._report(exc)
                answers.append(0.0)
        return answers


def _by_index_or_age(left: Task, right: Task) -> int:
    if left.index is not None and right.index is not None and left.index != right.index:
        return left.index - right.index
    return -1 if (left.pod.created, left.uid) < (right.pod.created, right.uid) else 1


_TIE_BREAK: Final = cmp_to_key(_by_index_or_age)
