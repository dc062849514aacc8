"""A session that can always send at once, as one does over a connection in HTTP/2 that is there."""

from __future__ import annotations

import asyncio

from scheduler.client.errors import TransportError
from scheduler.client.transport.session import JSON, Session


class DirectSession(Session):
    """Its requests go to the fake API server, which speaks HTTP/1.1; `begun` is how many were sent without a task."""

    def __init__(self, connection, **options):
        super().__init__(connection, **options)
        self.begun = 0
        self._asking = set()

    def begin(self, method, path, *, body, heard, within=30.0, obstacle=None):
        self.begun += 1
        task = asyncio.create_task(self._ask(method, path, body, heard, within))
        self._asking.add(task)
        task.add_done_callback(self._asking.discard)
        return True

    async def responses(self):
        """Wait until the callbacks of the requests in flight have run."""
        await asyncio.gather(*self._asking)

    async def _ask(self, method, path, body, heard, within):
        try:
            answer = await self._pool.send(method, path, headers={"Content-Type": JSON}, body=body, within=within)
        except (TransportError, TimeoutError):
            answer = None
        heard(answer)
