from __future__ import annotations

import asyncio

from scheduler.framework.timers import set_timer


async def test_set_timer_returns_before_the_callback_runs():
    fired = asyncio.Event()
    await set_timer(0.01, fired.set)
    assert not fired.is_set()
    await asyncio.wait_for(fired.wait(), 10)
