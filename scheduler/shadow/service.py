"""Observes a live cluster, read-only, until a decision or time limit is reached."""

from __future__ import annotations

import asyncio
import logging
import time
from contextlib import AsyncExitStack
from typing import TYPE_CHECKING, Final

import msgspec
from msgspec.structs import replace

from scheduler.app.periodic import collect_and_freeze_heap
from scheduler.app.serving import start_server
from scheduler.app.transport import find_cluster
from scheduler.assembly.build import assemble, connect, start_polls
from scheduler.assembly.errors import SettingsError, StartError
from scheduler.assembly.extenders import without_binding
from scheduler.assembly.settings import Settings  # noqa: TC001 - msgspec resolves annotations at run time
from scheduler.assembly.skew import ClusterVersion, read_version
from scheduler.client.informers import Informers, SyncTimeoutError
from scheduler.client.memory import MemoryCluster, MemoryWriter
from scheduler.client.supervise import Supervisor
from scheduler.client.transport.session import Session
from scheduler.config.features import FeatureGateError
from scheduler.metrics.component import ComponentMetrics
from scheduler.metrics.observing import ObservingMetrics
from scheduler.metrics.scheduler_metrics import SchedulerMetrics
from scheduler.server.health import Check
from scheduler.shadow.observer import Observer
from scheduler.shadow.report import Outcome, Tally
from scheduler.version import SCHEDULER_VERSIONS, __version__, emulated_for

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from scheduler.config.types import KubeSchedulerConfiguration, Profile
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.shadow.report import Observation, Report

log = logging.getLogger(__name__)

_POLL_INTERVAL: Final = 0.1
"""The seconds between checks of the decision and time limits."""
_SYNC_TIMEOUT: Final = 30.0
_STOP_TIMEOUT: Final = 2.0


class Extent(msgspec.Struct, frozen=True):
    """Limits on the number of decisions and seconds. If both are None, the run continues until stopped."""

    decisions: int | None = None
    seconds: float | None = None


def observed_config(config: KubeSchedulerConfiguration, names: Sequence[str]) -> KubeSchedulerConfiguration:
    """Return the configuration with only the named profiles, or with all of them if `names` is empty.

    Raises SettingsError if a name has no profile.
    """
    known = {profile.scheduler_name: profile for profile in config.profiles}
    if missing := [name for name in names if name not in known]:
        listed = ", ".join(known)
        raise SettingsError(f"--scheduler-name {missing[0]}: the configuration has no such profile; it has {listed}")
    return replace(config, profiles=tuple(known[name] for name in names) or config.profiles)


def default_profiles(config: KubeSchedulerConfiguration, names: Sequence[str]) -> KubeSchedulerConfiguration:
    """Return the configuration with a copy of its first profile for each name."""
    first: Profile = config.profiles[0]
    return replace(config, profiles=tuple(replace(first, scheduler_name=name) for name in names))


class ShadowService:
    """Recomputes the decisions of a cluster's scheduler on the same state, without binding. Call `run` only once.

    `on_observation` is called for each compared decision, and `on_progress` periodically with the numbers of decisions
    and pending pods.
    """

    def __init__(
        self,
        settings: Settings,
        *,
        context: str = "",
        extent: Extent = Extent(),  # noqa: B008 - it is immutable
        on_observation: Callable[[Observation], None] = lambda _: None,
        on_progress: Callable[[Tally, int], None] = lambda _tally, _waiting: None,
    ) -> None:
        self._settings = settings
        self._context = context
        self._extent = extent
        self._on_progress = on_progress
        self._metrics = SchedulerMetrics(gates=settings.options.feature_gates.enabled)
        self._component = ComponentMetrics(self._metrics.registry)
        self._observing = ObservingMetrics(self._metrics.registry)
        for profile in settings.config.profiles:
            self._observing.start_at_zero(profile.scheduler_name, map(str, Outcome))
        self._on_observation = on_observation
        self._tally = Tally(
            (profile.scheduler_name for profile in settings.config.profiles), on_add=self._record_observation
        )
        self._stop_requested = asyncio.Event()
        self._synced = False

    def stop(self) -> None:
        """Ask `run` to stop and return its report."""
        self._stop_requested.set()

    async def run(self) -> Report:
        """Observe the cluster and return the report.

        Raises StartError if observation cannot start, and TaskDiedError if a background task fails.
        """
        supervisor = Supervisor()
        async with AsyncExitStack() as stack:
            session = await self._session(stack)
            version = await self._follow_version(session)
            scheduler = self._assemble()
            observer = Observer(scheduler, self._tally)
            informers = Informers(session)
            start_polls(scheduler, session, supervisor)
            connect(scheduler, informers, observer)
            server = await start_server(
                self._settings,
                stack,
                registry=self._metrics.registry,
                resource_metrics=tuple,
                leads=lambda: True,
                health=[],
                readiness=[Check("sched-handler-sync", self._not_synced)],
            )
            try:
                await self._watch(informers, supervisor, observer, scheduler)
            finally:
                await supervisor.stop(_STOP_TIMEOUT)
                if server is not None:
                    await server.stop()
        observer.settle(all_open=True)
        return replace(self._tally.report(), cluster_version=version.version, version_warning=version.warning)

    async def _follow_version(self, session: Session) -> ClusterVersion:
        """Read the cluster's version, and take the gates of its release unless another one is pinned."""
        pinned = self._settings.options.emulated_version
        version = await read_version(session, pinned)
        if version.warning:
            log.warning("%s", version.warning)
        release = emulated_for(version.release, pinned)
        try:
            self._settings = self._settings.with_gates_of(release)
        except FeatureGateError as exc:
            raise SettingsError(str(exc)) from exc
        self._component.build(__version__, SCHEDULER_VERSIONS[release])
        self._component.version_support(lambda: version.is_unsupported)
        return version

    def _assemble(self) -> Scheduler:
        settings = self._settings
        return assemble(
            without_binding(settings.config),
            registry=settings.registry,
            gates=settings.options.feature_gates,
            writer=MemoryWriter(MemoryCluster()),
            source=settings.source,
            metrics=self._metrics,
        )

    async def _session(self, stack: AsyncExitStack) -> Session:
        kubeconfig = self._settings.config.client_connection.kubeconfig
        connection = await find_cluster(kubeconfig, context=self._context, prefer_in_cluster=False)
        return await stack.enter_async_context(Session(connection, qps=0))

    async def _watch(
        self, informers: Informers, supervisor: Supervisor, observer: Observer, scheduler: Scheduler
    ) -> None:
        informers.start(supervisor)
        ended = asyncio.create_task(supervisor.wait())
        try:
            await self._sync(informers)
            if scheduler.blocked:
                raise StartError(f"cannot read the cluster: {'; '.join(scheduler.blocked.values())}")
            observer.begun = self._synced = True
            collect_and_freeze_heap()
            log.info("Observing %s", ", ".join(profile.scheduler_name for profile in self._settings.config.profiles))
            end = None if self._extent.seconds is None else time.monotonic() + self._extent.seconds
            while not (self._stop_requested.is_set() or ended.done() or self._limit_reached(observer, end)):
                observer.settle()
                self._on_progress(self._tally, observer.waiting)
                await self._pause()
            if ended.done():
                ended.result()
        finally:
            ended.cancel()

    async def _sync(self, informers: Informers) -> None:
        """Wait for the informers' initial sync. Raises StartError on timeout."""
        try:
            await informers.wait_for_sync(_SYNC_TIMEOUT)
        except SyncTimeoutError as exc:
            raise StartError(f"cannot read the cluster: {exc}") from exc

    async def _pause(self) -> None:
        try:
            await asyncio.wait_for(self._stop_requested.wait(), _POLL_INTERVAL)
        except TimeoutError:
            return

    def _limit_reached(self, observer: Observer, end: float | None) -> bool:
        wanted = self._extent.decisions
        if wanted is not None and self._tally.observed + observer.open >= wanted:
            return True
        return end is not None and time.monotonic() >= end

    def _not_synced(self) -> str | None:
        return None if self._synced else "handlers are not fully synchronized"

    def _record_observation(self, observation: Observation) -> None:
        different = observation.outcome is Outcome.DIFFERENT
        self._observing.observed(
            observation.scheduler,
            str(observation.outcome),
            seconds=observation.decision_seconds,
            waited=observation.observed_seconds if observation.node else None,
            behind=observation.agreement.behind if different else (),
        )
        self._on_observation(observation)
