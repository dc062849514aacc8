"""When a silent connection is pinged, and when it counts as dead."""

from __future__ import annotations

import asyncio

import pytest

from scheduler.client.transport.keepalive import KeepAlive


@pytest.mark.looptime
@pytest.mark.parametrize(
    ("arrivals", "stop", "pings", "deaths"),
    [([], 99, [5], [15]), ([3, 7], 99, [12], [22]), ([14], 99, [5, 19], [29]), ([], 6, [5], [])],
    ids=["silent", "busy", "late response", "stopped"],
)
async def test_times_of_pings_and_death(arrivals, stop, pings, deaths):
    loop, pinged, died = asyncio.get_running_loop(), [], []
    alive = KeepAlive(ping=lambda: pinged.append(loop.time()), dead=lambda: died.append(loop.time()))
    alive.start()
    for when in arrivals:
        loop.call_at(when, alive.received)
    loop.call_at(stop, alive.stop)
    await asyncio.sleep(100)
    assert (pinged, died) == (pings, deaths)
