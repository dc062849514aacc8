"""Opens the scheduler's API server sessions and records their request metrics."""

from __future__ import annotations

import asyncio
import logging
from http import HTTPStatus
from typing import TYPE_CHECKING, Any, Final

import msgspec

from scheduler.assembly.errors import SettingsError
from scheduler.client.auth import AuthError, Connection, connect
from scheduler.client.errors import ApiError
from scheduler.client.transport.session import Session

if TYPE_CHECKING:
    from collections.abc import Sequence
    from contextlib import AsyncExitStack
    from types import TracebackType

    from scheduler.assembly.settings import Settings
    from scheduler.client.fencing import WriteFence
    from scheduler.metrics.component import ComponentMetrics
    from scheduler.metrics.instruments import CounterSeries, HistogramSeries

log = logging.getLogger(__name__)

_FIRST_CANCEL: Final = 0.3
_NEXT_CANCEL: Final = 0.15
"""The delays of `LeaseSession`, as fractions of the renew deadline: by default 3 s, then every 1.5 s."""


class RequestMetrics:
    """Counts requests in the metrics that client-go has for them."""

    def __init__(self, metrics: ComponentMetrics) -> None:
        self._metrics = metrics
        self._known: dict[tuple[str, str, str], tuple[CounterSeries, HistogramSeries]] = {}

    def request_done(self, *, method: str, host: str, code: str, seconds: float) -> None:
        """Record a completed or failed request."""
        series = self._known.get((code, method, host))
        if series is None:
            series = self._known[code, method, host] = self._metrics.request_series(code, method, host)
        results, durations = series
        results.inc()
        durations.observe(seconds)

    def request_throttled(self, *, method: str, host: str, seconds: float) -> None:
        """Do nothing: client-side throttling has no metric here."""

    def request_retried(self, *, method: str, host: str, code: str) -> None:
        """Count a retry."""
        self._metrics.request_retry(code, method, host)


class LeaseSession(Session):
    """The session for the lease. While its requests are not served, it cancels the stalled writes of `others`.

    Without a FlowSchema, renewals share the API server's seats with this process's writes. Writes that hang in an
    admission webhook can take them all until the lease is lost. A cancelled write is treated like a lost response.

    Any other write could take a freed seat before the renewal does, and hang too. So the younger writes are cancelled
    with the stalled ones, and new ones wait until the renewal is served.
    """

    def __init__(
        self, connection: Connection, *, others: Sequence[Session], renew_deadline: float, **options: Any
    ) -> None:
        super().__init__(connection, **options)
        self._others = others
        self._renew_deadline = renew_deadline
        self._timer: asyncio.TimerHandle | None = None

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        """Close all connections."""
        self._stop_timer()
        await super().__aexit__(kind, error, trace)

    async def request(self, method: str, path: str, **options: Any) -> bytes:
        """Send a request; see `Session.request`. The wait counts from the first of those that were not served."""
        if self._timer is None:
            self._start_timer(_FIRST_CANCEL)
        try:
            body = await super().request(method, path, **options)
        except ApiError as exc:
            if exc.status != HTTPStatus.TOO_MANY_REQUESTS:
                self._stop_timer()
            raise
        self._stop_timer()
        return body

    def _start_timer(self, fraction: float) -> None:
        self._timer = asyncio.get_running_loop().call_later(fraction * self._renew_deadline, self._cancel_writes)

    def _stop_timer(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        for other in self._others:
            other.resume_writes()

    def _cancel_writes(self) -> None:
        self._start_timer(_NEXT_CANCEL)
        if count := sum(other.cancel_writes(_NEXT_CANCEL * self._renew_deadline) for other in self._others):
            for other in self._others:
                other.pause_writes()
                other.cancel_writes(0.0)
            log.warning(
                "Cancelled %d stalled writes, because the renewal of the lease may be waiting behind them. "
                "Check admission webhooks, and that the chart's FlowSchemas are installed.",
                count,
            )


class Transport(msgspec.Struct, frozen=True):
    """Separately rate-limited sessions for objects and binds, for events, and for the lease.

    kube-scheduler splits its clients in the same way. Lease renewals must never wait behind other requests.
    """

    connection: Connection
    objects: Session
    events: Session
    lease: Session


async def find_cluster(
    kubeconfig: str, *, master: str = "", context: str = "", prefer_in_cluster: bool = True
) -> Connection:
    """Return the API server's address and credentials. Raises SettingsError."""
    try:
        return await connect(
            kubeconfig or None, master=master, context=context or None, prefer_in_cluster=prefer_in_cluster
        )
    except AuthError as exc:
        raise SettingsError(str(exc)) from exc


async def open_transport(
    settings: Settings, metrics: ComponentMetrics, stack: AsyncExitStack, *, fence: WriteFence | None = None
) -> Transport:
    """Open the sessions, which close with `stack`. Raises SettingsError for unusable credentials.

    All writes except those of the lease have to pass `fence`.
    """
    client = settings.config.client_connection
    connection = await find_cluster(client.kubeconfig, master=settings.options.master, context=settings.context)
    options: dict[str, Any] = {"qps": client.qps, "burst": client.burst, "observer": RequestMetrics(metrics)}
    objects = await stack.enter_async_context(Session(connection, fence=fence, **options))
    events = await stack.enter_async_context(Session(connection, fence=fence, **options))
    deadline = settings.config.leader_election.renew_deadline.seconds
    lease = LeaseSession(connection, others=(objects, events), renew_deadline=deadline, **options)
    return Transport(connection, objects, events, await stack.enter_async_context(lease))
