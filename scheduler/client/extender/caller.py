"""HTTP requests with a total timeout, for synchronous callers.

The requests run on an event loop in a separate thread, so the caller does not need a loop.
"""

from __future__ import annotations

import asyncio
import errno
import ssl
import threading
from typing import TYPE_CHECKING, NamedTuple

import aiohttp
from yarl import URL

from scheduler.client.extender.interface import ExtenderError
from scheduler.version import __version__

if TYPE_CHECKING:
    from collections.abc import Callable
    from concurrent.futures import Future

__all__ = ["Caller", "ExtenderResponse"]

_UNKNOWN_AUTHORITY = frozenset({18, 19, 20, 21})
"""OpenSSL's error codes for a certificate chain without a trusted CA."""


class ExtenderResponse(NamedTuple):
    """The status and complete body of an extender's response."""

    status: int
    body: bytes


class Caller:
    """Posts JSON to one server over persistent connections.

    `timeout` limits a whole call, in seconds; 0 or less disables it. `server_name` overrides the URL's host in
    certificate verification. The first call starts the thread, and `close` stops it.
    """

    def __init__(self, *, timeout: float, tls: ssl.SSLContext, server_name: str = "") -> None:
        self._timeout = aiohttp.ClientTimeout(total=timeout if timeout > 0 else None, sock_connect=None)
        self.leads: Callable[[], bool] = lambda: True
        """Called on the request thread once a connection is ready. False fails the request unsent."""
        self._tls = tls
        self._server_name = server_name or None
        self._loop: asyncio.AbstractEventLoop | None = None
        self._thread: threading.Thread | None = None
        self._session: aiohttp.ClientSession | None = None

    def post(self, url: str, body: bytes) -> Future[ExtenderResponse]:
        """Send a request. The future raises ExtenderError if no complete response arrives."""
        if self._loop is None:
            self._loop = asyncio.new_event_loop()
            self._thread = threading.Thread(target=self._loop.run_forever, name="extender calls", daemon=True)
            self._thread.start()
        return asyncio.run_coroutine_threadsafe(self._post(url, body), self._loop)

    def close(self) -> None:
        """Close the connections and stop the thread. Calls in flight fail."""
        loop, thread = self._loop, self._thread
        if loop is None or thread is None:
            return
        self._loop = self._thread = None
        asyncio.run_coroutine_threadsafe(self._shutdown(), loop).result()
        loop.call_soon_threadsafe(loop.stop)
        thread.join()
        loop.close()

    async def _shutdown(self) -> None:
        others = [task for task in asyncio.all_tasks() if task is not asyncio.current_task()]
        for task in others:
            task.cancel()
        await asyncio.gather(*others, return_exceptions=True)
        if self._session is not None:
            await self._session.close()
            self._session = None
            await asyncio.sleep(0)  # let the transports finish closing, to avoid a ResourceWarning

    async def _check_fence(self, *_: object) -> None:
        if not self.leads():
            raise ExtenderError("this process no longer holds the lease")

    async def _post(self, url: str, body: bytes) -> ExtenderResponse:
        if self._session is None:
            hooks = aiohttp.TraceConfig()
            hooks.on_request_headers_sent.append(self._check_fence)  # Despite its name, it runs before the write.
            self._session = aiohttp.ClientSession(
                trace_configs=[hooks],
                connector=aiohttp.TCPConnector(limit=0, ssl=self._tls),
                cookie_jar=aiohttp.DummyCookieJar(),
                timeout=self._timeout,
                headers={"User-Agent": f"berth/{__version__}", "Content-Type": "application/json"},
            )
        awaiting = "while awaiting headers"
        try:
            call = self._session.post(url, data=body, server_hostname=self._server_name, allow_redirects=False)
            async with call as response:
                awaiting = "or context cancellation while reading body"
                return ExtenderResponse(response.status, await response.read())
        except TimeoutError as exc:
            text = f"context deadline exceeded (Client.Timeout {_exceeded(awaiting)})"
            raise ExtenderError(text if awaiting.startswith("or") else _post_error(url, text)) from exc
        except (aiohttp.ClientError, OSError, ValueError) as exc:
            raise ExtenderError(_post_error(url, _go_message(exc))) from exc


def _exceeded(awaiting: str) -> str:
    return awaiting if awaiting.startswith("or") else f"exceeded {awaiting}"


def _post_error(url: str, error: str) -> str:
    return f'Post "{url}": {error}'


def _go_message(error: Exception) -> str:
    """Return an error's message, in the wording of Go's net and crypto/tls packages for common errors."""
    if isinstance(error, aiohttp.ServerDisconnectedError):
        return "EOF"
    if isinstance(error, aiohttp.ClientConnectorCertificateError):
        return f"tls: failed to verify certificate: {_certificate(error.certificate_error)}"
    if isinstance(error, aiohttp.ClientConnectorDNSError):
        return f"dial tcp: lookup {error.host}: no such host"
    if isinstance(error, aiohttp.ClientConnectorError) and error.errno in _CONNECT_ERRORS:
        host = f"[{error.host}]" if ":" in error.host else error.host
        return f"dial tcp {host}:{error.port}: connect: {_CONNECT_ERRORS[error.errno]}"
    if isinstance(error, aiohttp.NonHttpUrlClientError):
        return f'unsupported protocol scheme "{URL(str(error)).scheme}"'
    return str(error) or type(error).__name__


_CONNECT_ERRORS = {
    errno.ECONNREFUSED: "connection refused",
    errno.EHOSTUNREACH: "no route to host",
    errno.ENETUNREACH: "network is unreachable",
    errno.ETIMEDOUT: "connection timed out",
}


def _certificate(error: Exception) -> str:
    if isinstance(error, ssl.SSLCertVerificationError) and error.verify_code in _UNKNOWN_AUTHORITY:
        return "x509: certificate signed by unknown authority"
    return f"x509: {error}"
