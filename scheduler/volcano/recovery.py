"""Tracks the gangs that a failed bind or a change of leader left partly bound."""

from __future__ import annotations

from contextlib import contextmanager
from typing import TYPE_CHECKING, Final

from scheduler.cache.changes import Change
from scheduler.volcano.model.task import TaskStatus

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator

    from scheduler.cache.state import ClusterState
    from scheduler.volcano.cache import JobCache
    from scheduler.volcano.model.job import Job

_PRECEDENCE: Final = 300.0
"""Seconds for which a partly bound gang is tried before all other work."""
_MORE_ROOM: Final = int(Change.ALLOCATABLE | Change.TAINTS)


class Recovery:
    """The incomplete gangs. `gangs` maps their keys to the end of their precedence."""

    def __init__(self, state: ClusterState, cache: JobCache, clock: Callable[[], float]) -> None:
        self._state = state
        self._cache = cache
        self._clock = clock
        self._pod_left = False
        self._log_position = 0
        self.gangs: dict[str, float] = {}

    @property
    def urgent(self) -> bool:
        """Whether room may have been freed for an incomplete gang since `update`."""
        return bool(self.gangs) and (self._pod_left or self._state.nodes.log.end_of(_MORE_ROOM) > self._log_position)

    def pod_left(self) -> None:
        """Note that a pod was deleted or has finished."""
        self._pod_left = True

    def update(self, candidates: Iterable[str]) -> None:
        """Add the candidates that are incomplete, and drop the gangs that no longer are."""
        self._cache.refresh()
        now, jobs = self._clock(), self._cache.jobs
        self._pod_left, self._log_position = False, self._state.nodes.log.end
        self.gangs = {
            key: until
            for key, until in (self.gangs | dict.fromkeys(candidates, now + _PRECEDENCE)).items()
            if now < until and key in jobs and self._is_incomplete(jobs[key])
        }

    def contenders(self) -> set[str]:
        """Return the incomplete gangs, and the jobs that have evicted pods and must not lose the room to them."""
        pending = (task for task in self._cache.tasks.values() if task.status is TaskStatus.PENDING)
        return {*self.gangs, *(task.job for task in pending if task.pod.nominated_node_name)}

    @contextmanager
    def without_new_work(self) -> Iterator[set[str]]:
        """Yield the contenders, and hide the pending tasks of other jobs, whose demand would reduce their share."""
        contenders = self.contenders()
        with self._cache.only(contenders):
            yield contenders

    def _is_incomplete(self, job: Job) -> bool:
        if any(task.pod.preempted for task in job.with_status(TaskStatus.RELEASING)):
            return False  # Its replacements would take the room that the eviction frees.
        unconfirmed = not job.is_ready() and any(map(self._state.is_assumed, job.tasks))
        return self._cache.is_ours(job) and (unconfirmed or job.is_partly_bound())
