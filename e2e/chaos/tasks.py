"""Background tasks and polling for the harness."""

from __future__ import annotations

import asyncio
import time
from contextlib import contextmanager
from contextvars import ContextVar
from typing import TYPE_CHECKING, Any, TypeVar

if TYPE_CHECKING:
    from collections.abc import Callable, Coroutine, Iterator

T = TypeVar("T")
FAULT: ContextVar[str] = ContextVar("fault")
"""The name of the fault that the current task injects."""


class Tasks(asyncio.TaskGroup):
    """A task group that cancels its tasks on exit instead of waiting for them. A failed task fails the run."""

    def __init__(self) -> None:
        super().__init__()
        self._running: set[asyncio.Task[Any]] = set()

    def start(self, work: Coroutine[Any, Any, Any]) -> asyncio.Task[Any]:
        """Run a coroutine in the background."""
        task = self.create_task(work)
        self._running.add(task)
        task.add_done_callback(self._running.discard)
        return task

    async def __aexit__(self, *exc_info: object) -> None:
        for task in self._running:
            task.cancel()
        await super().__aexit__(*exc_info)


@contextmanager
def installed(items: list[T], item: T) -> Iterator[T]:
    """Keep an item in a list for the duration of a block."""
    items.append(item)
    try:
        yield item
    finally:
        items.remove(item)


async def eventually(condition: Callable[[], object], seconds: float) -> bool:
    """Poll a condition and return whether it became true in time."""
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        await asyncio.sleep(0.05)
    return True
