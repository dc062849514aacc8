"""Runs the PodGroup and Queue controllers on the leader, while the CRDs exist and Volcano itself does not."""

from __future__ import annotations

import asyncio
import logging
from typing import TYPE_CHECKING, Final, NoReturn

from scheduler.client.errors import ApiError, TransportError
from scheduler.client.kinds import PODS, resource_for_kind
from scheduler.client.workqueue import WorkQueue
from scheduler.framework.backlog import with_backlog
from scheduler.operator.cached import following
from scheduler.operator.volcano.groups import GroupController
from scheduler.operator.volcano.queues import QueueController
from scheduler.volcano.kinds import JOBS, POD_GROUPS, QUEUES

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable

    from scheduler.client.auth import Connection
    from scheduler.client.interface import Source
    from scheduler.client.transport.session import Session
    from scheduler.framework.handle import Handle

log = logging.getLogger(__name__)

POLL: Final = 1.0
"""Seconds between checks whether the operator should run."""
DETECT_EVERY: Final = 30.0
FIRST_EVENT: Final = 30.0
"""Unused; kept for compatibility."""


class VolcanoOperator:
    """Create it before the informers start. It writes nothing until `run` is called.

    With `detect`, it is idle while the cluster serves Volcano's Job API, which comes with Volcano's controllers.
    `connection` and `on_signals_taken` are accepted for compatibility, and ignored.
    """

    def __init__(
        self,
        handle: Handle,
        name: str,
        source: Source,
        session: Session,
        connection: Connection | None = None,  # noqa: ARG002
        *,
        detect: bool,
        on_signals_taken: Callable[[], None] | None = None,  # noqa: ARG002
    ) -> None:
        self._handle = handle
        self._session = session
        self._volcano_found: bool | None = None if detect else False
        self._detect_at = 0.0 if detect else float("inf")
        self._active = False
        self._work = WorkQueue(with_backlog(handle).spawn)
        self._groups = GroupController(handle, name, self._submit)
        self._queues = QueueController(handle.writer, self._submit)
        source.informer(PODS).add_handler(self._groups.on_pod)
        groups = source.informer(resource_for_kind(POD_GROUPS), isolated=True)
        groups.add_handler(self._groups.on_group)
        groups.add_handler(self._queues.on_group)

    async def run(self) -> NoReturn:
        """Reconcile until cancelled."""
        while True:
            if await self._is_needed():
                await self._operate()
            await asyncio.sleep(POLL)

    async def _operate(self) -> None:
        log.info("Creating PodGroups for pods without one, and keeping the status of Queues")
        self._active = True
        self._groups.resync()
        try:
            with following(self._handle.state.objects, QUEUES, self._queues.on_queue):
                while await self._is_needed():  # noqa: ASYNC110 (there is no event for it)
                    await asyncio.sleep(POLL)
        finally:
            self._active = False
            self._work.clear()
            self._queues.forget_queues()

    async def _is_needed(self) -> bool:
        if not (self._handle.watched(POD_GROUPS).synced and self._handle.watched(QUEUES).synced):
            return False
        now = asyncio.get_running_loop().time()
        if now >= self._detect_at:
            await self._detect()
            self._detect_at = now + (POLL if self._volcano_found is None else DETECT_EVERY)
        return self._volcano_found is False

    async def _detect(self) -> None:
        try:
            await self._session.request("GET", f"/apis/{JOBS.resource.api_version}", within=DETECT_EVERY)
        except (ApiError, TransportError) as exc:
            if isinstance(exc, ApiError) and exc.is_not_found:
                self._volcano_found = False
            else:
                log.warning("cannot tell whether Volcano is installed (see --volcano-operator): %s", exc)
            return
        if not self._volcano_found:
            log.info(
                "Volcano is installed, so its controllers open Queues and create PodGroups; "
                "if they do not run, set --volcano-operator=true"
            )
        self._volcano_found = True

    def _submit(self, key: str, work: Callable[[], Awaitable[object]], *, urgent: bool = True) -> None:
        if self._active:
            self._work.put(key, work, urgent=urgent)
