"""Runs the watches that feed the status of PodGroups and ElasticQuotas."""

from __future__ import annotations

import asyncio
import logging
from typing import TYPE_CHECKING, Any, Final, NoReturn

from scheduler.client.backoff import Backoff
from scheduler.client.informer import Informer, KeepPolicy
from scheduler.client.kinds import PODS, Selection
from scheduler.client.reflector import Reflector
from scheduler.operator.plugin_status.groups import LABEL, GroupStatus
from scheduler.operator.plugin_status.quotas import QuotaStatus
from scheduler.operator.watch import watch_resource

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.api.objects import Pod
    from scheduler.client.auth import Connection
    from scheduler.client.transport.session import Session
    from scheduler.framework.handle import Handle
    from scheduler.operator.plugin_status.keeper import StatusKeeper

log = logging.getLogger(__name__)

POLL: Final = 1.0
"""Seconds between checks whether the kind is available."""
FIRST_EVENT: Final = 30
"""Checks after which kopf is restarted if objects exist and it has delivered none."""


class StatusOperator:
    """Each `keep_` method runs until it is cancelled. `between_attempts` wraps a handler that may move queued pods."""

    def __init__(
        self,
        handle: Handle,
        session: Session,
        connection: Connection,
        *,
        between_attempts: Callable[[Callable[..., None]], Callable[..., None]],
        on_signals_taken: Callable[[], None],
    ) -> None:
        self._handle = handle
        self._session = session
        self._connection = connection
        self._between_attempts = between_attempts
        self._on_signals_taken = on_signals_taken
        self._quotas: QuotaStatus | None = None

    def on_pod(self, old: Pod | None, new: Pod | None) -> None:
        """Handle an event of the scheduler's pod informer."""
        if self._quotas is not None:
            self._quotas.on_pod(old, new)

    async def keep_quotas(self) -> None:
        """Keep the status of ElasticQuotas."""
        self._quotas = QuotaStatus(self._handle)
        try:
            await self._keep(self._quotas)
        finally:
            self._quotas = None

    async def keep_groups(self) -> None:
        """Keep the status of PodGroups. Members have their own watch, since the scheduler's omits finished pods."""
        groups, listed = GroupStatus(self._handle), asyncio.Event()
        pods = Informer(PODS, KeepPolicy.INDEX)
        pods.on_status = lambda _error: listed.set()
        pods.add_handler(groups.on_pod)
        pods.add_handler(self._between_attempts(self._handle.pod_index.on_finished))
        try:
            async with asyncio.TaskGroup() as tasks:
                tasks.create_task(Reflector(self._session, PODS, pods, selection=Selection(label=LABEL)).run())
                await listed.wait()
                await self._keep(groups)
        finally:
            for key in list(pods.keys()):
                pods.remove(key)

    async def _keep(self, keeper: StatusKeeper[Any]) -> NoReturn:
        """Run kopf while the scheduler can watch the kind. The scheduler reports a missing CRD or permission."""
        backoff = Backoff(POLL)
        while True:
            while not self._handle.watched(keeper.kind).synced:  # noqa: ASYNC110 (there is no event for it)
                await asyncio.sleep(POLL)
            log.info("Keeping the status of %s", keeper.kind)
            try:
                await self._watch(keeper)
            except Exception as exc:
                log.warning("the watch of %s ended (%s: %s)", keeper.kind, type(exc).__name__, exc)
            finally:
                keeper.reset()
            await asyncio.sleep(backoff.next())

    async def _watch(self, keeper: StatusKeeper[Any]) -> None:
        kind, on_event, silent = keeper.kind, keeper.on_object, 0
        names = kind.resource.group, kind.resource.version, kind.resource.plural
        watch = asyncio.create_task(
            watch_resource(self._connection, names, on_event, on_signals_taken=self._on_signals_taken), name=str(kind)
        )
        try:
            while not watch.done() and self._handle.watched(kind).synced:
                await asyncio.wait({watch}, timeout=POLL)
                exist = next(iter(self._handle.state.objects.all(kind.key)), None) is not None
                silent = silent + 1 if exist and not keeper.objects else 0
                if silent > FIRST_EVENT:  # kopf's single API discovery can miss a new CRD
                    raise TimeoutError("no object was delivered")
        finally:
            watch.cancel()
            await asyncio.wait({watch})
        if not watch.cancelled():
            watch.result()
