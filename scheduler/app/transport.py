"""Opens the scheduler's API server sessions and records their request metrics."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from scheduler.assembly.errors import SettingsError
from scheduler.client.auth import AuthError, Connection, connect
from scheduler.client.transport.session import Session

if TYPE_CHECKING:
    from contextlib import AsyncExitStack

    from scheduler.assembly.settings import Settings
    from scheduler.client.fencing import WriteFence
    from scheduler.metrics.component import ComponentMetrics
    from scheduler.metrics.instruments import CounterSeries, HistogramSeries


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
    observer = RequestMetrics(metrics)

    async def session(fence: WriteFence | None) -> Session:
        opened = Session(connection, qps=client.qps, burst=client.burst, observer=observer, fence=fence)
        return await stack.enter_async_context(opened)

    return Transport(connection, await session(fence), await session(fence), await session(None))
