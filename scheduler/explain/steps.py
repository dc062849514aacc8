"""Runs interruptible work: generators that yield between short steps and return a result."""

from __future__ import annotations

import asyncio
import time
from functools import partial
from typing import TYPE_CHECKING, Final, TypeAlias, TypeVar, cast

if TYPE_CHECKING:
    from collections.abc import Callable, Generator

    from scheduler.concurrency.state_lock import StateLock
    from scheduler.cycle.scheduler import Scheduler

_PAUSE_FACTOR: Final = 2.0
_MAX_PAUSE: Final = 1.0
_POLL: Final = 0.005

T = TypeVar("T")
Steps: TypeAlias = "Generator[None, None, T]"


def in_one_go(steps: Steps[T]) -> T:
    """Run all steps without pausing, and return the result."""
    while True:
        try:
            next(steps)
        except StopIteration as end:
            result: T = end.value
            return result


async def in_turns(steps: Steps[T]) -> T:
    """Run all steps, yielding to the event loop between them, and return the result."""
    while True:
        try:
            next(steps)
        except StopIteration as end:
            result: T = end.value
            return result
        await asyncio.sleep(0)


async def with_lock(scheduler: Scheduler, steps: Steps[T]) -> T:
    """Run all steps, each as a holder of the state lock, so that it may suspend.

    Pods that are ready after a step get a multiple of its time, so that explanations cannot starve them.
    """
    while True:
        start = time.monotonic()
        if end := await exclusively(scheduler.lock, partial(_advance, steps)):
            return cast("T", end.value)
        now = time.monotonic()
        until = now + min(_PAUSE_FACTOR * (now - start), _MAX_PAUSE)
        while scheduler.queue.ready and not scheduler.paused() and time.monotonic() < until:  # noqa: ASYNC110 - no such event
            await asyncio.sleep(_POLL)


async def exclusively(lock: StateLock, function: Callable[[], T]) -> T:
    """Call a function as a holder of the state lock, from a request handler."""
    # A request handler is resumed only while the lock is free, so another task has to hold it.
    return await asyncio.create_task(lock.run_exclusive(function))


def _advance(steps: Steps[T]) -> StopIteration | None:
    try:
        next(steps)
    except StopIteration as end:
        return end
    return None
