"""Creates and starts the controllers that run beside the scheduler: file reloads and the operators."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.type_names import KUBERNETES_GANGS
from scheduler.app.plugin_status import PluginStatus
from scheduler.cycle.reasons import PodReasons
from scheduler.framework.backlog import Backlog
from scheduler.operator.active_config import ActiveConfiguration
from scheduler.operator.config_reload import follow

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.app.transport import Transport
    from scheduler.app.volcano import VolcanoService
    from scheduler.assembly.settings import Settings
    from scheduler.client.informers import Informers
    from scheduler.client.supervise import Supervisor
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.operator.controller import ProfileOperator


class Operators:
    """The controllers that the settings enable; the others are not imported. Create it before the informers start.

    For `leads` and `on_signals_taken`, see `ProfileOperator`.
    """

    def __init__(
        self,
        settings: Settings,
        scheduler: Scheduler,
        informers: Informers,
        transport: Transport,
        *,
        leads: Callable[[], bool],
        on_signals_taken: Callable[[], None],
    ) -> None:
        assert scheduler.handle is not None
        self._handle = scheduler.handle
        self._settings = settings
        self._scheduler = scheduler
        self.configuration = ActiveConfiguration(scheduler, settings)
        self.backlog = Backlog(self._handle)
        self._profiles: ProfileOperator | None = None
        self._volcano: VolcanoService | None = None
        if settings.scheduler_profiles:
            from scheduler.operator import controller

            self._profiles = controller.ProfileOperator(
                scheduler,
                self.configuration,
                transport.objects,
                transport.connection,
                leads=leads,
                on_signals_taken=on_signals_taken,
            )
        if settings.volcano is not None:
            from scheduler.app import volcano

            self._volcano = volcano.VolcanoService(
                settings.volcano, scheduler, informers, transport, upstream_reasons=settings.upstream_pod_reasons
            )
        self._plugin_status = PluginStatus(scheduler, informers, transport)
        self._reasons = PodReasons(scheduler, upstream=settings.upstream_pod_reasons)
        scheduler.failures.wait_of = self._reasons.wait_of

    @property
    def active_settings(self) -> Settings:
        """The settings, with the last valid content of the files that are reloaded."""
        volcano = None if self._volcano is None else self._volcano.settings
        return replace(self._settings, document=self.configuration.document, volcano=volcano)

    def follow_files(self, supervisor: Supervisor) -> None:
        """Reload the configuration files whenever they change. A standby does so too."""
        if self._volcano is not None:
            self._volcano.follow_conf(supervisor, self.configuration)
        if source := self._settings.source:
            changed = self._profiles.resources.reconcile if self._profiles is not None else None
            work = follow(source, self.configuration, self._settings.document, changed=changed)
            supervisor.start(work, "configuration file")

    async def lead(self, supervisor: Supervisor) -> None:
        """Load the SchedulerProfiles if they can be read in time, and start the work that only the leader does."""
        if self._profiles is not None:
            await self._profiles.load()
            supervisor.start(self._profiles.run(), "SchedulerProfiles")
            supervisor.start(self._profiles.write_statuses(), "statuses of SchedulerProfiles")
        if self._volcano is not None:
            self._volcano.lead(supervisor)
        supervisor.start(self._plugin_status.run(supervisor), "status of the plugins' objects")
        supervisor.start(self._reasons.run(), "reasons of pods")
        if KUBERNETES_GANGS in self._scheduler.group_schedulers:
            from scheduler.gangs.status import restore_conditions

            restore_conditions(self._handle, self._scheduler.profiles)
