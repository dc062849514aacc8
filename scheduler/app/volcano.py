"""Connects a Volcano profile to the process: status writes, metrics, the operator and reloading."""

from __future__ import annotations

import logging
from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.config.volcano.flags import AUTO
from scheduler.framework.backlog import with_backlog
from scheduler.operator.config_reload import poll_file
from scheduler.operator.volcano_reload import ConfReload
from scheduler.volcano.metrics import VolcanoMetrics
from scheduler.volcano.runner import runner_of
from scheduler.volcano.status.reporter import StatusReporter

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.app.transport import Transport
    from scheduler.assembly.volcano_settings import VolcanoSettings
    from scheduler.client.informers import Informers
    from scheduler.client.supervise import Supervisor
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.operator.active_config import ActiveConfiguration

log = logging.getLogger(__name__)


class VolcanoService:
    """The parts of a Volcano profile that only `berth run` has. Create it before the informers start.

    `on_signals_taken` is accepted for compatibility, and ignored.
    """

    def __init__(
        self,
        settings: VolcanoSettings,
        scheduler: Scheduler,
        informers: Informers,
        transport: Transport,
        on_signals_taken: Callable[[], None] | None = None,  # noqa: ARG002
        *,
        upstream_reasons: bool = False,
    ) -> None:
        runner, handle = runner_of(scheduler), scheduler.handle
        if runner is None or handle is None:
            raise ValueError("the scheduler was assembled without a Volcano profile")
        self._settings = settings
        self._runner = runner
        reporter = StatusReporter(
            with_backlog(handle), settings.name, lambda: runner.conf, upstream_reasons=upstream_reasons
        )
        runner.listeners += [reporter.publish, VolcanoMetrics(handle).observe]
        self._operator = None
        if settings.has_operator:
            from scheduler.operator.volcano.controller import VolcanoOperator

            detect = settings.operator == AUTO
            self._operator = VolcanoOperator(handle, settings.name, informers, transport.objects, detect=detect)

    @property
    def settings(self) -> VolcanoSettings:
        """The settings, with the conf that is active now."""
        return replace(self._settings, conf=self._runner.conf)

    def follow_conf(self, supervisor: Supervisor, running: ActiveConfiguration) -> None:
        """Reload the conf whenever its file changes. A standby does so too."""
        source = self._settings.source
        reload = ConfReload(source, self._settings.conf, self._runner.set_conf, running)
        supervisor.start(poll_file(source, reload.reload), "Volcano conf file")

    def lead(self, supervisor: Supervisor) -> None:
        """Start the work that only the leader does."""
        log.info("Scheduling pod groups of %s", self._settings.name)
        if self._operator is not None:
            supervisor.start(self._operator.run(), "Volcano operator")
