"""A session that can always send at once, as one does over a connection in HTTP/2 that is there."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING

from scheduler.client.errors import TransportError
from scheduler.client.transport.session import JSON, Session

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.client.transport.http1 import HttpResponse


class DirectSession(Session):
    """Its requests go to the fake API server, which speaks HTTP/1.1; `begun` is how many were sent without a task."""

    def __init__(self, connection, **options):
        super().__init__(connection, **options)
        self.begun = 0
        self._asking = set()

    def begin(
        self, method: str, path: str, *, body: bytes, heard: Callable[[HttpResponse | None], None], within: float = 30.0
    ) -> bool:
        self.begun += 1
        task = asyncio.create_task(self._ask(method, path, body, heard, within))
        self._asking.add(task)
        task.add_done_callback(self._asking.discard)
        return True

    async def _ask(self, method, path, body, heard, within):
        try:
            answer = await self._pool.send(method, path, headers={"Content-Type": JSON}, body=body, within=within)
        except (TransportError, TimeoutError):
            answer = None
        heard(answer)
