"""Feeds the status keepers of PodGroups and ElasticQuotas with those objects and their pods."""

from __future__ import annotations

import asyncio
import logging
from typing import TYPE_CHECKING, Any, Final, NoReturn

from scheduler.client.informer import Informer, KeepPolicy
from scheduler.client.kinds import PODS, Selection
from scheduler.client.reflector import Reflector
from scheduler.operator.cached import following
from scheduler.operator.plugin_status.groups import LABEL, GroupStatus
from scheduler.operator.plugin_status.quotas import QuotaStatus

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
"""Unused; kept for compatibility."""


class StatusOperator:
    """Each `keep_` method runs until it is cancelled. `between_attempts` wraps a handler that may move queued pods.

    `connection` and `on_signals_taken` are accepted for compatibility, and ignored.
    """

    def __init__(
        self,
        handle: Handle,
        session: Session,
        connection: Connection | None = None,  # noqa: ARG002
        *,
        between_attempts: Callable[[Callable[..., None]], Callable[..., None]],
        on_signals_taken: Callable[[], None] | None = None,  # noqa: ARG002
    ) -> None:
        self._handle = handle
        self._session = session
        self._between_attempts = between_attempts
        self._quotas: QuotaStatus | None = None

    def on_pod(self, old: Pod | None, new: Pod | None) -> None:
        """Handle an event of the scheduler's pod informer."""
        if self._quotas is not None:
            self._quotas.on_pod(old, new)

    async def keep_quotas(self) -> None:
        """Keep the status of ElasticQuotas."""
        self._quotas = QuotaStatus(self._handle, count_later=True)
        try:
            await self._quotas.count_cached()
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
        """Feed a keeper while its kind is synced. The scheduler reports a missing CRD or permission."""
        while True:
            await self._wait_until(keeper, synced=True)
            log.info("Keeping the status of %s", keeper.kind)
            try:
                with following(self._handle.state.objects, keeper.kind, keeper.on_object):
                    await self._wait_until(keeper, synced=False)
            finally:
                keeper.reset()

    async def _wait_until(self, keeper: StatusKeeper[Any], *, synced: bool) -> None:
        while self._handle.watched(keeper.kind).synced != synced:  # noqa: ASYNC110 (there is no event for it)
            await asyncio.sleep(POLL)
