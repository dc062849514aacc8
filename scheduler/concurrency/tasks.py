"""Starts tasks that nobody awaits."""

from __future__ import annotations

import asyncio
import logging
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Coroutine

log = logging.getLogger(__name__)


def start_task(work: Coroutine[Any, Any, None], tasks: set[asyncio.Task[None]], what: str = "task") -> None:
    """Run `work` as a task that is in `tasks` until it ends. An exception is logged as a failed background `what`."""
    task = asyncio.get_running_loop().create_task(work)
    tasks.add(task)

    def finished(task: asyncio.Task[None]) -> None:
        tasks.discard(task)
        if not task.cancelled() and (exc := task.exception()) is not None:
            log.error("A background %s failed", what, exc_info=exc)

    task.add_done_callback(finished)
