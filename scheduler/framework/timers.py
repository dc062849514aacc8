"""Timers for plugins, which do not import asyncio. A replay runs them on its simulated clock."""

from __future__ import annotations

import asyncio
from contextvars import ContextVar
from typing import TYPE_CHECKING, Final, Protocol

if TYPE_CHECKING:
    from collections.abc import Callable


class Timer(Protocol):
    """A scheduled callback."""

    def cancel(self) -> None:
        """Prevent the call."""


SIMULATED_TIMERS: Final[ContextVar[Callable[[float, Callable[[], object]], Timer]]] = ContextVar("simulated_timers")
"""If set, `call_later` uses this function instead of the event loop."""


def call_later(seconds: float, callback: Callable[[], object]) -> Timer:
    """Schedule `callback`."""
    simulated = SIMULATED_TIMERS.get(None)
    return simulated(seconds, callback) if simulated else asyncio.get_running_loop().call_later(seconds, callback)


async def set_timer(seconds: float, callback: Callable[[], None]) -> None:
    """Schedule `callback` and return at once. Pass this to `Handle.spawn`: unlike a sleep, it delays no shutdown."""
    call_later(seconds, callback)
