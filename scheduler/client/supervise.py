"""Supervises background tasks. The first failure ends the process with that task's error."""

from __future__ import annotations

import asyncio
import logging
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Coroutine

__all__ = ["Supervisor", "TaskDiedError", "stop_task"]

log = logging.getLogger(__name__)


class TaskDiedError(Exception):
    """A background task ended unexpectedly. ``__cause__`` is its exception, if any."""


class Supervisor:
    """Owns the process's background tasks.

    ``wait`` returns after ``stop``, and raises TaskDiedError as soon as a task fails or ends unexpectedly. The caller
    then exits, and the kubelet restarts the process.
    """

    def __init__(self) -> None:
        self._tasks: dict[asyncio.Task[None], str] = {}
        self._ended: asyncio.Future[None] | None = None
        self._stopping = False

    def start(self, work: Coroutine[object, object, None], name: str, *, may_end: bool = False) -> asyncio.Task[None]:
        """Run ``work`` in the background. With ``may_end``, finishing without an error is not a failure."""
        task = asyncio.create_task(work, name=name)
        self._tasks[task] = name
        task.add_done_callback(lambda done: self._on_done(done, may_end=may_end))
        return task

    @property
    def running(self) -> tuple[str, ...]:
        """The names of the running tasks, in start order."""
        return tuple(self._tasks.values())

    async def wait(self) -> None:
        """Return after ``stop``, or raise TaskDiedError when a task fails. Call it only once."""
        await self._future()

    async def stop(self, grace: float = 10.0) -> tuple[str, ...]:
        """Cancel all tasks, and return the names of those still running after ``grace`` seconds."""
        self._stopping = True
        pending = set(self._tasks)
        for task in pending:
            task.cancel()
        if pending:
            await asyncio.wait(pending, timeout=grace)
        stuck = tuple(self._tasks[task] for task in pending if task in self._tasks and not task.done())
        if stuck:
            log.warning("background tasks that did not stop within %.1f s: %s", grace, ", ".join(stuck))
        future = self._future()
        if not future.done():
            future.set_result(None)
        return stuck

    def _future(self) -> asyncio.Future[None]:
        if self._ended is None:
            self._ended = asyncio.get_running_loop().create_future()
        return self._ended

    def _on_done(self, task: asyncio.Task[None], *, may_end: bool) -> None:
        name = self._tasks.pop(task)
        error = None if task.cancelled() else task.exception()
        if error is None and (self._stopping or may_end):
            return
        if error is not None:
            log.error("background task %s failed: %s: %s", name, type(error).__name__, error, exc_info=error)
        if self._stopping:
            return
        self._stopping = True
        died = TaskDiedError(f"background task {name} " + (f"failed: {error}" if error else "ended unexpectedly"))
        died.__cause__ = error
        future = self._future()
        if not future.done():
            future.set_exception(died)


async def stop_task(task: asyncio.Task[object]) -> None:
    """Cancel ``task`` and wait for it, ignoring its outcome. Cancellation of the caller propagates."""
    task.cancel()
    await asyncio.wait({task})
    if not task.cancelled():
        task.exception()
