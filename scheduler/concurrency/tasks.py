"""Starts and ends tasks that nobody awaits."""

from __future__ import annotations

import asyncio
import logging
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Coroutine

log = logging.getLogger(__name__)


class Tasks(set[asyncio.Task[None]]):
    """The running tasks of one kind. An exception of one is logged as a failed background `what`."""

    def __init__(self, what: str = "task") -> None:
        super().__init__()
        self._what = what
        self._closed = False

    def start(self, work: Coroutine[Any, Any, None]) -> None:
        """Run `work` as a task, or drop it after `close`."""
        if self._closed:
            work.close()
            return
        task = asyncio.get_running_loop().create_task(work)
        self.add(task)
        task.add_done_callback(self._finished)

    async def wait(self) -> None:
        """Wait for the tasks that are running now."""
        if self:
            await asyncio.wait(set(self))

    async def close(self) -> None:
        """Cancel the tasks, wait for them, and accept no more."""
        self._closed = True
        for task in self:
            task.cancel()
        await self.wait()

    def _finished(self, task: asyncio.Task[None]) -> None:
        self.discard(task)
        if not task.cancelled() and (exc := task.exception()) is not None:
            log.error("A background %s failed", self._what, exc_info=exc)
