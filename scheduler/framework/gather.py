"""Concurrent execution for plugins, which do not import asyncio."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from collections.abc import Coroutine, Iterable


async def gather_errors(works: Iterable[Coroutine[Any, Any, None]]) -> list[Exception]:
    """Run coroutines concurrently and return their exceptions. Cancellation cancels them all."""
    outcomes = await asyncio.gather(*works, return_exceptions=True)
    return [outcome for outcome in outcomes if isinstance(outcome, Exception)]
