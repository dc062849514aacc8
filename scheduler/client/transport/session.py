"""The HTTP session for API requests, with authentication, rate limiting, retries and fencing."""

from __future__ import annotations

import asyncio
import math
import random
from contextlib import asynccontextmanager
from functools import partial
from typing import TYPE_CHECKING, Protocol, Self, TypeVar

from yarl import URL

from scheduler.client.auth import known_credentials
from scheduler.client.errors import ConnectError, NotLeadingError, TransportError, error_from_status
from scheduler.client.fencing import PermitExpiredError, WriteFence
from scheduler.client.limiter import RateLimiter
from scheduler.client.transport.dialer import Dialer
from scheduler.client.transport.http1 import HttpResponse
from scheduler.client.transport.lines import LineStream
from scheduler.client.transport.pool import ConnectionPool
from scheduler.client.transport.watch import WatchConnection
from scheduler.version import __version__

if TYPE_CHECKING:
    from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
    from types import TracebackType

    from scheduler.client.auth import Connection
    from scheduler.client.errors import ApiError

__all__ = ["JSON", "MERGE_PATCH", "STRATEGIC_MERGE_PATCH", "Observer", "Session"]

JSON = "application/json"
MERGE_PATCH = "application/merge-patch+json"
STRATEGIC_MERGE_PATCH = "application/strategic-merge-patch+json"

#: The lowest status that counts as a failure. Redirects are not followed.
_MIN_ERROR_STATUS = 300
_UNAUTHORIZED = 401
#: The exceptions of a request that gets no response.
_NETWORK_ERRORS = (TransportError, OSError)
_TOO_MANY_REQUESTS = 429
_SERVER_ERROR = 500
_MAX_RETRIES = 10
_MAX_RETRY_AFTER = 30.0

A = TypeVar("A", HttpResponse, WatchConnection | HttpResponse)


class Observer(Protocol):
    """Receives request metrics. ``code`` is the HTTP status, or "<error>" if there was no response."""

    def request_done(self, *, method: str, host: str, code: str, seconds: float) -> None:
        """Record a completed or failed request."""

    def request_throttled(self, *, method: str, host: str, seconds: float) -> None:
        """Record how long a request waited for the client-side rate limit."""

    def request_retried(self, *, method: str, host: str, code: str) -> None:
        """Record a retry, with the status that caused it."""


class _NullObserver:
    def request_done(self, *, method: str, host: str, code: str, seconds: float) -> None:
        pass

    def request_throttled(self, *, method: str, host: str, seconds: float) -> None:
        pass

    def request_retried(self, *, method: str, host: str, code: str) -> None:
        pass


class Session:
    """Sends requests and watches over one connection pool. Use it as an async context manager.

    Credentials are fetched for each request, and renewed once after a 401. A 429 or 5xx response with Retry-After is
    retried up to ten times, except a 5xx to a POST. ``qps`` and ``burst`` are the rate limit of ``clientConnection``;
    zero or negative qps disables it, and watches are exempt. With a ``fence``, every request other than GET must pass
    it.
    """

    def __init__(
        self,
        connection: Connection,
        *,
        qps: float = 50.0,
        burst: int = 100,
        connections: int = 256,
        observer: Observer | None = None,
        rng: random.Random | None = None,
        fence: WriteFence | None = None,
    ) -> None:
        self._connection = connection
        self._fence = fence
        self._open_fence = WriteFence(lambda: math.inf)
        self._known_credentials = known_credentials(connection.authorize)
        self._limiter = RateLimiter.of(qps, burst)
        self._connections = connections
        self._observer: Observer = observer or _NullObserver()
        self._rng = rng or random.Random()
        self._host = URL(connection.base_url).authority
        self._pool: ConnectionPool | None = None
        self._writable = asyncio.Event()
        self._writable.set()

    async def __aenter__(self) -> Self:
        """Open the pool. No connection is made before the first request."""
        self._pool = ConnectionPool(
            self._connection.base_url,
            self._connection.ssl,
            headers={"Accept": JSON, "User-Agent": f"berth/{__version__}"},
            limit=self._connections,
            multiplexed=self._connection.multiplexed,
            dialer=Dialer(self._connection),
        )
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        """Close all connections."""
        if self._pool is not None:
            await self._pool.close()

    def transports(self, quiet: float = math.inf) -> list[asyncio.Transport]:
        """Return the open transports, except those of watches that have received nothing for `quiet` seconds."""
        return [] if self._pool is None else self._pool.transports(quiet)

    def cancel_writes(self, older_than: float) -> int:
        """Cancel the fenced writes that have had no response for `older_than` seconds, and return their number.

        This frees their seats in the API server. They raise TransportError, because their outcome is unknown.
        """
        return self._open_pool().cancel_writes(asyncio.get_running_loop().time() - older_than)

    def pause_writes(self) -> None:
        """Make fenced writes wait for `resume_writes`. Reads and watches continue."""
        self._writable.clear()

    def resume_writes(self) -> None:
        """Send the writes that have waited since `pause_writes`."""
        self._writable.set()

    async def request(
        self,
        method: str,
        path: str,
        *,
        body: bytes | None = None,
        content_type: str = JSON,
        within: float = 30.0,
        accept: str = JSON,
        obstacle: Callable[[], str] | None = None,
    ) -> bytes:
        """Send a request and return the response body. ``path`` includes the escaped query.

        Each attempt times out after ``within`` seconds. Raises ApiError for an error response, ConnectError if the
        request was not sent, and TransportError if its outcome is unknown. The fence raises NotLeadingError.
        ``obstacle`` is called right before each attempt is written; a non-empty result is raised as BindAbortedError.
        """
        typed = {"Accept": accept} if body is None else {"Accept": accept, "Content-Type": content_type}
        pool = self._open_pool()
        fence = None if method == "GET" else self._fence_for(obstacle)

        def send(credentials: Mapping[str, str]) -> Awaitable[HttpResponse]:
            attempt = partial(pool.send, method, headers={**typed, **credentials}, body=body, within=within)
            return attempt(path) if fence is None else _send_fenced(attempt, path, fence, within, obstacle)

        retries = 0
        while True:
            if fence is not None:
                fence.check()
            await self._throttle(method, path)
            while fence is not None and not self._writable.is_set():
                await self._writable.wait()
            response = await self._authorized(method, path, send)
            if response.status < _MIN_ERROR_STATUS:
                return response.body
            seconds = _seconds(response.retry_after)
            retries += 1
            if seconds is None or not _is_retriable(method, response.status) or retries > _MAX_RETRIES:
                raise _api_error(response, method, path)
            self._observer.request_retried(method=method, host=self._host, code=str(response.status))
            await asyncio.sleep(self._pause(seconds))

    def begin(
        self,
        method: str,
        path: str,
        *,
        body: bytes,
        heard: Callable[[HttpResponse | None], None],
        within: float = 30.0,
        obstacle: Callable[[], str] | None = None,
    ) -> bool:
        """Send a JSON request without a task or retries, at half the cost of ``request``.

        Returns False if the fence is closed, or if the request would have to wait for the rate limit, a connection,
        credentials or `resume_writes`. Otherwise ``heard`` is called later with the response, whatever its status, or
        with None if the outcome is unknown or ``obstacle`` stopped the request. It must not raise.
        """
        pool, credentials, fence = self._pool, self._known_credentials(), self._fence_for(obstacle)
        if pool is None or credentials is None:
            return False
        if fence is not None and not (fence.is_open and self._writable.is_set()):
            return False
        clock = asyncio.get_running_loop().time
        started = clock()
        if self._limiter is not None and not self._limiter.take(started):
            return False
        observer, host = self._observer, self._host
        permit = None
        if fence is not None:
            permit = fence.permit(within, obstacle)
            path = permit.with_timeout(path)

        def on_response(response: HttpResponse | None) -> None:
            if permit is not None:
                permit.finish(None if response is None else response.status)
            code = "<error>" if response is None else str(response.status)
            observer.request_done(method=method, host=host, code=code, seconds=clock() - started)
            heard(response)

        headers = {"Content-Type": JSON, **credentials}
        if pool.begin(method, path, headers=headers, body=body, within=within, heard=on_response, permit=permit):
            observer.request_throttled(method=method, host=host, seconds=0.0)
            return True
        if permit is not None:
            permit.finish(None)
        if self._limiter is not None:
            self._limiter.refund()
        return False

    @asynccontextmanager
    async def stream(self, path: str, *, total: float, idle: float) -> AsyncIterator[LineStream]:
        """Open a watch and yield its line stream.

        Reading raises TransportError after ``total`` seconds, or after ``idle`` seconds without data. Raises ApiError
        if the server rejects the watch.
        """
        pool = self._open_pool()

        def send(credentials: Mapping[str, str]) -> Awaitable[WatchConnection | HttpResponse]:
            return pool.watch(path, headers=credentials, total=total, idle=idle)

        response = await self._authorized("GET", path, send)
        if isinstance(response, HttpResponse):
            raise _api_error(response, "GET", path)
        opened = response

        async def next_chunk() -> bytes:
            try:
                return await opened.read()
            except _NETWORK_ERRORS as exc:
                raise self._translated(exc, "GET", path) from exc

        try:
            yield LineStream(next_chunk)
        finally:
            pool.release(opened)

    def _fence_for(self, obstacle: Callable[[], str] | None) -> WriteFence | None:
        """Return the fence for a write. An obstacle is checked through a permit, so it always needs one."""
        return self._fence or (None if obstacle is None else self._open_fence)

    async def _throttle(self, method: str, path: str) -> None:
        """Wait for the client-side rate limit, which namespaces share equally."""
        if self._limiter is not None:
            clock = asyncio.get_running_loop().time
            started, delay = clock(), 0.0
            if not self._limiter.take(started):
                await self._limiter.wait(path.partition("/namespaces/")[2].partition("/")[0])
                delay = clock() - started
            self._observer.request_throttled(method=method, host=self._host, seconds=delay)

    async def _authorized(self, method: str, path: str, send: Callable[[Mapping[str, str]], Awaitable[A]]) -> A:
        """Call ``send`` with current credentials, once more with renewed ones after a 401, and count the request."""
        clock = asyncio.get_running_loop().time
        started, code = clock(), "<error>"
        try:
            response = await send(await self._connection.authorize(renew=False))
            if response.status == _UNAUTHORIZED:
                response = await send(await self._connection.authorize(renew=True))
            code = str(response.status)
            return response
        except NotLeadingError:
            raise
        except _NETWORK_ERRORS as exc:
            raise self._translated(exc, method, path) from exc
        finally:
            self._observer.request_done(method=method, host=self._host, code=code, seconds=clock() - started)

    def _translated(self, error: Exception, method: str, path: str) -> TransportError:
        if isinstance(error, ConnectError):
            return ConnectError(f"no connection to {self._host}: {error}")
        return TransportError(f"{method} {path.partition('?')[0]}: {_name(error)}")

    def _open_pool(self) -> ConnectionPool:
        if self._pool is None:
            raise RuntimeError("the session is not open: use it as an async context manager")
        return self._pool

    def _pause(self, retry_after: float) -> float:
        """Return the Retry-After delay in seconds, capped, and jittered so that clients do not retry together."""
        return min(retry_after, _MAX_RETRY_AFTER) * (1.0 + 0.25 * self._rng.random())


async def _send_fenced(
    send: Callable[..., Awaitable[HttpResponse]],
    path: str,
    fence: WriteFence,
    within: float,
    obstacle: Callable[[], str] | None,
) -> HttpResponse:
    """Send a write under a permit. If that expires before the write leaves, ask the fence again."""
    while True:
        fence.check()
        permit, status = fence.permit(within, obstacle), None
        try:
            response = await send(permit.with_timeout(path), permit=permit)
            status = response.status
            return response
        except PermitExpiredError:
            continue
        finally:
            permit.finish(status)


def _api_error(response: HttpResponse, method: str, path: str) -> ApiError:
    after = _seconds(response.retry_after)
    return error_from_status(response.body, status=response.status, retry_after=after, method=method, path=path)


def _is_retriable(method: str, status: int) -> bool:
    """Return whether a response with Retry-After may be retried (checkWait in client-go's rest/with_retry.go).

    A POST may have taken effect despite a 5xx, so its caller decides whether to retry.
    """
    return status == _TOO_MANY_REQUESTS or (status >= _SERVER_ERROR and method != "POST")


def _seconds(header: str) -> float | None:
    """Parse a Retry-After header in seconds, or return None. The API server does not use the date form."""
    return float(header) if header.isascii() and header.isdigit() else None


def _name(error: BaseException) -> str:
    return f"{type(error).__name__}: {error}" if str(error) else type(error).__name__
