"""Tracks the background writes that the next leader can redo, such as statuses, apart from binds and evictions."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from scheduler.concurrency.tasks import Tasks

if TYPE_CHECKING:
    from collections.abc import Coroutine

    from scheduler.framework.handle import Handle

_SHARED: Final = "berth.dev/backlog"


class Backlog:
    """Runs the tasks that are spawned through `with_backlog(handle)`, for as long as its creator holds it.

    `Scheduler.settle` does not wait for them, so they do not delay a shutdown.
    """

    def __init__(self, handle: Handle) -> None:
        self._tasks = Tasks("write")
        handle.shared[_SHARED] = self

    def spawn(self, work: Coroutine[Any, Any, None]) -> None:
        """Start a task, or drop the work after `close`."""
        self._tasks.start(work)

    async def wait(self) -> None:
        """Wait for the tasks that are running now."""
        await self._tasks.wait()

    async def close(self) -> None:
        """Cancel the tasks, and accept no more."""
        await self._tasks.close()


def with_backlog(handle: Handle) -> Handle:
    """Return a handle whose `spawn` uses the scheduler's Backlog if it has one. A simulation has none."""
    return replace(handle, spawn=lambda work: handle.shared.get(_SHARED, handle).spawn(work))
