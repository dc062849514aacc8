"""The proxy between the replicas and the API server: it records their requests, and applies faults.

Each process has its own port, which identifies it. All ports share one event loop, so a write that was sent before a
takeover began is also recorded before that takeover.
"""

from __future__ import annotations

import asyncio
import json
import re
import ssl
import time
from collections import defaultdict
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from typing import TYPE_CHECKING
from urllib.parse import parse_qs, urlsplit

import aiohttp

from e2e.chaos.connections import Connection, Http1, Http2, Request
from e2e.chaos.deployment import RENEW_DEADLINE
from e2e.chaos.history import Bind, Hindrance, Lease, Missed, Read, Write
from e2e.chaos.lease_losses import API_FAILED, API_SLOW, DEAD_CONNECTION
from e2e.chaos.tasks import FAULT

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from e2e.chaos.history import History
    from e2e.chaos.tasks import Tasks
    from e2e.controlplane import ControlPlane

_REQUEST_HEADERS = ("accept", "authorization", "content-type", "user-agent")
_RESPONSE_HEADERS = ("content-type", "retry-after")
_ROOM = {"/api/v1/pods": "pods", "/api/v1/nodes": "nodes"}
_VERSION = re.compile(rb'"resourceVersion":"(\d+)"')
_SLOW_LEASE = 0.5
"""Seconds after which a response to a lease request counts as a disturbance."""
_LEASE_TIMEOUT = RENEW_DEADLINE / 2
"""Seconds for which a replica waits for the response to a lease request."""


@dataclass(eq=False)
class Rule:
    """Handles matching requests in place of the API server."""

    matches: Callable[[Request], bool]
    handle: Callable[[Request], Awaitable[object]]
    hits: int = 0
    fault: str = field(default_factory=FAULT.get)


class Proxy:
    """Forwards requests unless one of `rules` matches, and watch events unless one of `event_filters` returns False.

    `lease_disturbed` has, for each process, the last time that something outside it hindered a lease renewal.
    """

    def __init__(self, cluster: ControlPlane, session: aiohttp.ClientSession, history: History, tasks: Tasks) -> None:
        self.rules: list[Rule] = []
        self.event_filters: list[Callable[[Request, bytes], bool]] = []
        self.connections: list[Connection] = []
        self.watches: list[Request] = []
        self.lease = Lease(0.0, 0, "")
        self.lease_disturbed: defaultdict[str, float] = defaultdict(float)
        self._horizon = 0
        self._server = cluster.server
        self._session = session
        self._history = history
        self._tasks = tasks
        self._client_tls = ssl.create_default_context(cafile=cluster.ca_path)
        self._server_tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._server_tls.load_cert_chain(cluster.directory / "server.crt", cluster.directory / "server.key")
        self._server_tls.set_alpn_protocols(["h2", "http/1.1"])

    async def listen(self, process: str) -> asyncio.Server:
        """Open a loopback port for a process."""
        return await asyncio.start_server(partial(self._accept, process), "127.0.0.1", 0, ssl=self._server_tls)

    def disturb_lease(self, process: str, cause: str, start: float | None = None, seconds: float = 0.0) -> None:
        """Note that the process cannot be blamed if it loses the lease now.

        The cause has lasted since `start`, or begins now and will last for `seconds`.
        """
        now = self.lease_disturbed[process] = time.monotonic()
        start = now if start is None else start
        self._history.append(Hindrance(start, process, cause, now - start + seconds))

    async def deliver(self, request: Request) -> None:
        """Send a request to the API server and discard the response."""
        with suppress(aiohttp.ClientError):
            async with await self._upstream(request) as response:
                await response.read()

    def _accept(self, process: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        kind = Http2 if writer.get_extra_info("ssl_object").selected_alpn_protocol() == "h2" else Http1
        connection = kind(process, reader, writer)
        # A task that is cancelled before its first step runs no `finally`.
        self._tasks.start(self._serve(connection)).add_done_callback(lambda _: connection.cut())

    async def _serve(self, connection: Connection) -> None:
        self.connections.append(connection)
        watches = []
        try:
            with suppress(OSError):
                async for request in connection.requests():
                    self._record(request)
                    task = self._tasks.start(self._handle(request))
                    if request.is_watch:
                        watches.append(task)
        finally:
            self.connections.remove(connection)
            for task in watches:
                task.cancel()

    def _record(self, request: Request) -> None:
        now, connection = time.monotonic(), request.connection
        if request.is_write:
            self._history.append(
                Write(now, connection.process, f"{request.method} {request.path}", connection.protocol)
            )
        if request.is_bind:
            binding = json.loads(request.body)
            pod, node = binding["metadata"]["name"], binding["target"]["name"]
            self._history.append(
                Bind(now, connection.process, pod, node, connection.number, request.stream, self._horizon)
            )
        elif _feeds_cache(request):
            query = parse_qs(urlsplit(request.target).query)
            resumes = request.is_watch and "sendInitialEvents" not in query
            version = int(query["resourceVersion"][0]) if resumes else 0
            self._history.append(Read(now, connection.process, _ROOM[request.path], version, self._horizon))

    def _advance_horizon(self, request: Request, data: bytes) -> int:
        """Note and return the revision of a list or event of pods or nodes. Return 0 for anything else."""
        found = _VERSION.search(data) if request.path in _ROOM else None
        revision = int(found[1]) if found else 0
        self._horizon = max(self._horizon, revision)
        return revision

    async def _handle(self, request: Request) -> None:
        accepted = request.connection.accepts(request.stream)
        rule = next((rule for rule in reversed(self.rules) if rule.matches(request)), None)
        if accepted and rule is None:
            await (self._forward_lease(request) if request.is_lease else self.forward(request))
            return
        if request.is_lease:
            cause = rule.fault if accepted else DEAD_CONNECTION
            self.disturb_lease(request.connection.process, cause, seconds=_LEASE_TIMEOUT)
        if accepted:
            rule.hits += 1
            await rule.handle(request)

    async def _forward_lease(self, request: Request) -> None:
        process, start = request.connection.process, time.monotonic()

        def still_waiting() -> None:
            nonlocal slow
            self.disturb_lease(process, API_SLOW, start)
            slow = asyncio.get_running_loop().call_later(_SLOW_LEASE, still_waiting)

        slow = asyncio.get_running_loop().call_later(_SLOW_LEASE, still_waiting)
        try:
            body = await self.forward(request)
        finally:
            slow.cancel()
        if time.monotonic() - start > _SLOW_LEASE:
            self.disturb_lease(process, API_SLOW, start)
        if not body:
            self.disturb_lease(process, API_FAILED, start)
        elif request.method != "GET":
            stored = json.loads(body)
            holder = process if stored["spec"].get("holderIdentity") else ""
            self.lease = Lease(time.monotonic(), int(stored["metadata"]["resourceVersion"]), holder)
            self._history.append(self.lease)

    async def forward(self, request: Request) -> bytes:
        """Relay a request and its response. Return the response body if the request succeeded and is not a watch."""
        try:
            async with await self._upstream(request) as response:
                headers = {name: response.headers[name] for name in _RESPONSE_HEADERS if name in response.headers}
                if request.is_watch and response.ok:
                    request.connection.send_head(request.stream, response.status, headers)
                    await self._relay_events(request, response)
                    return b""
                body = await response.read()
        except aiohttp.ClientError:
            request.connection.cut()
            return b""
        self._advance_horizon(request, body)
        request.respond(response.status, body, headers)
        return body if response.ok else b""

    async def _relay_events(self, request: Request, response: aiohttp.ClientResponse) -> None:
        self.watches.append(request)
        try:
            async for line in response.content:
                if request.connection.silent:
                    continue
                revision = self._advance_horizon(request, line)
                if all(keep(request, line) for keep in self.event_filters):
                    request.connection.send_body(request.stream, line)
                elif revision:
                    self._history.append(Missed(time.monotonic(), request.connection.process, revision, self._horizon))
            request.connection.send_body(request.stream, b"", end=True)
        finally:
            self.watches.remove(request)

    async def _upstream(self, request: Request) -> aiohttp.ClientResponse:
        return await self._session.request(
            request.method,
            self._server + request.target,
            data=request.body or None,
            headers={name: request.headers[name] for name in _REQUEST_HEADERS if name in request.headers},
            ssl=self._client_tls,
        )


def _feeds_cache(request: Request) -> bool:
    """Return whether a request reads pods or nodes for the scheduler's cache, not for a comparison or an operator."""
    metadata_only = "PartialObjectMetadata" in request.headers.get("accept", "")
    return request.path in _ROOM and not metadata_only and "labelSelector=" not in request.target
