"""Serves the web UI on a loopback port, and proxies its API requests with the user's credentials.

Any client of the port could use those credentials: other local users, and any website through DNS rebinding. So
everything is served under a secret path, and the Host header must be 127.0.0.1 or localhost. Other users can see a
browser's command line, so the browser is started with a single-use path that redirects to the secret one.
"""

from __future__ import annotations

import hmac
import re
import secrets
import socket
from contextlib import asynccontextmanager
from typing import TYPE_CHECKING, Final

import msgspec
from aiohttp import web

from scheduler.client.auth import AuthError
from scheduler.client.transport.http1 import MalformedResponseError, unpacked
from scheduler.remote.leader import ReachError
from scheduler.server.documents import takes_gzip
from scheduler.server.page.handler import PATH, serve_page

if TYPE_CHECKING:
    from collections.abc import AsyncIterator

    from scheduler.remote.leader import Requests

_API: Final = "/explain/v1/"
_HEADERS: Final = {
    "Cache-Control": "no-store",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Referrer-Policy": "no-referrer",
    "X-Content-Type-Options": "nosniff",
}
_TAGS: Final = re.compile(r'(W/)?"[!#-~]{0,200}"(, *(W/)?"[!#-~]{0,200}"){0,7}')
"""The If-None-Match values that may be forwarded."""


class PageProxy:
    """Serves the web UI on 127.0.0.1, and forwards only decisions API requests to `requests`."""

    def __init__(self, requests: Requests) -> None:
        self._requests = requests
        self._secret = secrets.token_urlsafe(32)
        self._once = secrets.token_urlsafe(32)
        self._port = 0

    @property
    def address(self) -> str:
        """The secret URL of the web UI."""
        return f"http://127.0.0.1:{self._port}/{self._secret}{PATH}"

    @property
    def address_once(self) -> str:
        """A single-use URL that redirects to `address`."""
        return f"http://127.0.0.1:{self._port}/{self._once}"

    @asynccontextmanager
    async def serving(self, port: int = 0) -> AsyncIterator[None]:
        """Serve until the context exits. Port 0 picks a free port. Raises OSError if the port is unavailable."""
        listener = socket.create_server(("127.0.0.1", port))
        self._port = listener.getsockname()[1]
        runner = web.ServerRunner(web.Server(self._handle, access_log=None), shutdown_timeout=1.0)
        try:
            await runner.setup()
            await web.SockSite(runner, listener).start()
            yield
        finally:
            await runner.cleanup()
            listener.close()

    async def _handle(self, request: web.BaseRequest) -> web.StreamResponse:
        if request.headers.get("Host", "") not in (f"127.0.0.1:{self._port}", f"localhost:{self._port}"):
            return _refused(421, "unexpected Host header")
        if request.method not in ("GET", "HEAD"):
            return _refused(405, "only GET and HEAD requests are allowed")
        first, slash, rest = request.path[1:].partition("/")
        if self._once and not slash and hmac.compare_digest(first.encode(), self._once.encode()):
            self._once = ""
            return web.Response(status=303, headers={**_HEADERS, "Location": f"/{self._secret}{PATH}"})
        if not hmac.compare_digest(first.encode(), self._secret.encode()):
            return _refused(404, "open the address that berth page printed")
        path = f"/{rest}"
        if path == PATH:
            return await serve_page(request)
        if not path.startswith(_API):
            return _refused(404, "not found")
        return await self._forward(request)

    async def _forward(self, request: web.BaseRequest) -> web.StreamResponse:
        # Use the raw path, so that a percent-encoded slash in a name stays encoded.
        path = request.rel_url.raw_path.removeprefix(f"/{self._secret}")
        query = request.rel_url.raw_query_string
        known = request.headers.get("If-None-Match", "")
        try:
            upstream = await self._requests.get(
                f"{path}?{query}" if query else path, known=known if _TAGS.fullmatch(known) else ""
            )
            packed = takes_gzip(request.headers.get("Accept-Encoding", ""))
            body, coding = (upstream.body, upstream.encoding) if packed else (unpacked(upstream), "")
        except ReachError as exc:
            return _refused(503 if exc.transient else 502, str(exc))
        except (AuthError, MalformedResponseError) as exc:
            return _refused(502, str(exc))
        forwarded = {"ETag": upstream.etag, "Content-Encoding": coding}
        headers = {**_HEADERS, "Vary": "Accept-Encoding", **{name: value for name, value in forwarded.items() if value}}
        if upstream.status == 304:
            return web.Response(status=304, headers=headers)
        return web.Response(status=upstream.status, body=body, content_type="application/json", headers=headers)


def _refused(status: int, what: str) -> web.Response:
    """Return an error response in the decisions API's format."""
    body = msgspec.json.encode({"error": what, "code": "proxy"})
    return web.Response(status=status, body=body, content_type="application/json", headers=_HEADERS)
