"""Timers for plugins, which do not import asyncio."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Callable


async def set_timer(seconds: float, callback: Callable[[], None]) -> None:
    """Schedule `callback` and return at once. Pass this to `Handle.spawn`: unlike a sleep, it delays no shutdown."""
    asyncio.get_running_loop().call_later(seconds, callback)
