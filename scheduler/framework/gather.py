"""Concurrent execution for plugins, which do not import asyncio."""

from __future__ import annotations

import asyncio
import inspect
from itertools import chain, islice
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Coroutine, Iterable


async def gather_errors(works: Iterable[Coroutine[Any, Any, None]], *, at_once: int | None = None) -> list[Exception]:
    """Run coroutines concurrently and return their exceptions in the order given. Cancellation cancels them all.

    With `at_once`, only that many run at a time. Pass a lazy iterable then, so that none is created and never run.
    """
    left, errors = enumerate(works), dict[int, Exception]()

    async def serve(first: tuple[int, Coroutine[Any, Any, None]]) -> None:
        for index, work in chain([first], left):
            try:
                await work
            except Exception as exc:
                errors[index] = exc

    started = list(islice(left, at_once))
    try:
        await asyncio.gather(*map(serve, started))
    finally:
        for _, work in started:  # A task that is cancelled before its first step has not awaited its coroutine.
            if inspect.getcoroutinestate(work) == inspect.CORO_CREATED:
                work.close()
    return [errors[index] for index in sorted(errors)]
