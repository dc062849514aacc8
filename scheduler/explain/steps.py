"""Runs interruptible work: generators that yield between short steps and return a result."""

from __future__ import annotations

import asyncio
from functools import partial
from typing import TYPE_CHECKING, TypeAlias, TypeVar, cast

if TYPE_CHECKING:
    from collections.abc import Callable, Generator

    from scheduler.concurrency.state_lock import StateLock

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


async def with_lock(lock: StateLock, steps: Steps[T]) -> T:
    """Run all steps, each as a holder of the state lock, so that it may suspend. Attempts run between them."""
    while True:
        if end := await exclusively(lock, partial(_advance, steps)):
            return cast("T", end.value)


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
