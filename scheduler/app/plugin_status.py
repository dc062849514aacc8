"""Starts and stops the operator of Coscheduling and CapacityScheduling as profiles enable them."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING, Final

from scheduler.client.kinds import PODS
from scheduler.client.supervise import stop_task

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.api.objects import Pod
    from scheduler.app.transport import Transport
    from scheduler.client.interface import Source
    from scheduler.client.supervise import Supervisor
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.operator.plugin_status.controller import StatusOperator

POLL: Final = 1.0
"""Seconds between checks for a changed profile."""
_GROUPS: Final = "Coscheduling"
_QUOTAS: Final = "CapacityScheduling"


class PluginStatus:
    """Create it before the informers start. It imports the operator only once a profile needs it.

    `on_signals_taken` is accepted for compatibility, and ignored.
    """

    def __init__(
        self,
        scheduler: Scheduler,
        source: Source,
        transport: Transport,
        on_signals_taken: Callable[[], None] | None = None,  # noqa: ARG002
    ) -> None:
        self._scheduler = scheduler
        self._transport = transport
        self._operator: StatusOperator | None = None
        source.informer(PODS).add_handler(scheduler.lock.deferring(self._on_pod))

    async def run(self, supervisor: Supervisor) -> None:
        """Follow the profiles until cancelled. Only the leader calls this."""
        tasks: dict[str, asyncio.Task[None]] = {}
        while True:
            enabled = self._enabled()
            for name in tasks.keys() - enabled:
                await stop_task(tasks.pop(name))
            for name in enabled - tasks.keys():
                operator = self._operator or self._load()
                work = operator.keep_groups() if name == _GROUPS else operator.keep_quotas()
                tasks[name] = supervisor.start(work, f"operator of {name}", may_end=True)
            await asyncio.sleep(POLL)

    def _enabled(self) -> set[str]:
        profiles = self._scheduler.profiles.values()
        return {name for name in (_GROUPS, _QUOTAS) if any(name in profile.plugins for profile in profiles)}

    def _load(self) -> StatusOperator:
        from scheduler.operator.plugin_status.controller import StatusOperator

        assert self._scheduler.handle is not None
        self._operator = StatusOperator(
            self._scheduler.handle, self._transport.objects, between_attempts=self._scheduler.lock.deferring
        )
        return self._operator

    def _on_pod(self, old: Pod | None, new: Pod | None) -> None:
        if self._operator is not None:
            self._operator.on_pod(old, new)
