"""A stateful pod collection for the fake API server, whose watches can stall, lag, be cut or lose events."""

from __future__ import annotations

import asyncio
import json
import math
import time

from aiohttp import web

from tests.fakes.apiserver import bookmark, event, page, pod


class PodCollection:
    """Serves lists and watches of pods. Events arrive ``lag`` seconds late; watches are cut after ``cut_after``."""

    def __init__(self, server):
        self.version = 1
        self.pods = {}
        self.lag = 0.0
        self.cut_after = math.inf
        self._history = []
        self._watches = self._stalled = 0
        server.on("GET", "/api/v1/pods", self.respond)

    def put(self, name, *, lose=False, **fields):
        self.version += 1
        kind = "MODIFIED" if name in self.pods else "ADDED"
        self.pods[name] = pod(name, self.version) | fields
        if not lose:
            self._history.append((self.version, time.monotonic(), event(kind, self.pods[name])))

    def delete(self, name, *, lose=False):
        self.version += 1
        del self.pods[name]
        if not lose:
            self._history.append((self.version, time.monotonic(), event("DELETED", pod(name, self.version))))

    def black_hole(self):
        """Silence the open watches for good, without closing them."""
        self._stalled = self._watches

    def matches(self, informer):
        cached = {one.metadata.name: one.metadata.resource_version for one in informer.objects()}
        return cached == {name: one["metadata"]["resourceVersion"] for name, one in self.pods.items()}

    async def respond(self, request):
        if "watch" not in request.query:
            return web.json_response(page(self.version, *self.pods.values()))
        self._watches += 1
        number, started = self._watches, time.monotonic()
        since = int(request.query.get("resourceVersion", self.version))
        lines = []
        if "sendInitialEvents" in request.query:
            lines = [*(event("ADDED", one) for one in self.pods.values()), bookmark(since, initial_end=True)]
        response = web.StreamResponse()
        await response.prepare(request)
        while request.transport is not None and not request.transport.is_closing():
            now = time.monotonic()
            if number > self._stalled:
                for version, at, line in self._history:
                    if version > since and at + self.lag <= now:
                        since = version
                        lines.append(line)
                await response.write(b"".join(json.dumps(line).encode() + b"\n" for line in lines))
                lines.clear()
                if now - self.lag - started > int(request.query["timeoutSeconds"]):
                    break
                if now - started > self.cut_after:
                    request.transport.abort()
            await asyncio.sleep(0.005)
        return response
