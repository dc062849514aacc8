"""A scheduler extender that accepts every node and can be made slow."""

from __future__ import annotations

import asyncio
from contextlib import asynccontextmanager
from typing import TYPE_CHECKING, Any

from aiohttp import web

if TYPE_CHECKING:
    from collections.abc import AsyncIterator

RESOURCE = "example.com/extended"
"""Only pods that request this resource go to the extender, so the others still take the fast path."""
TIMEOUT = 4
"""Seconds. Longer than the renew deadline, so a call that blocks the event loop costs the lease."""


class Extender:
    """Each call takes the first of `delays`, if any, and waits that many seconds."""

    def __init__(self) -> None:
        self.delays: list[float] = []

    @asynccontextmanager
    async def serve(self) -> AsyncIterator[dict[str, Any]]:
        """Listen on loopback and yield the entry for `extenders` in the scheduler's configuration."""
        runner = web.ServerRunner(web.Server(self._filter, handler_cancellation=True), shutdown_timeout=0.1)
        await runner.setup()
        try:
            await web.TCPSite(runner, "127.0.0.1", 0).start()
            yield {
                "urlPrefix": f"http://127.0.0.1:{runner.addresses[0][1]}",
                "filterVerb": "filter",
                "nodeCacheCapable": True,
                "ignorable": True,
                "httpTimeout": f"{TIMEOUT}s",
                "managedResources": [{"name": RESOURCE, "ignoredByScheduler": True}],
            }
        finally:
            await runner.cleanup()

    async def _filter(self, request: web.BaseRequest) -> web.Response:
        names = (await request.json())["NodeNames"]
        if self.delays:
            await asyncio.sleep(self.delays.pop(0))
        return web.json_response({"NodeNames": names})
