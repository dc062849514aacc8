"""Runs interruptible work: generators that yield between short steps and return a result."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, TypeAlias, TypeVar

if TYPE_CHECKING:
    from collections.abc import Generator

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
