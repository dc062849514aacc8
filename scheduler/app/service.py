"""Wires up the scheduler for a real cluster, and runs it from startup to shutdown."""

from __future__ import annotations

import asyncio
import logging
import math
import random
from contextlib import AsyncExitStack
from typing import TYPE_CHECKING, Any, Final

from scheduler.app.debugger import debugger_of
from scheduler.app.explain_backend import LiveDecisions
from scheduler.app.fence import FencedDispatcher
from scheduler.app.leadership import Leadership
from scheduler.app.neighbors import isolate_tenants, reserve_nodes, share_nodes
from scheduler.app.operators import Operators
from scheduler.app.pacing import Pacer
from scheduler.app.periodic import freeze_heap, start_periodic_tasks
from scheduler.app.pod_resources import PodResources
from scheduler.app.recording import Recording
from scheduler.app.serving import start_server
from scheduler.app.shutdown import ExitReason, shut_down
from scheduler.app.transport import Transport, open_transport
from scheduler.app.watchdog import Watchdog
from scheduler.assembly.build import assemble, connect, start_polls
from scheduler.assembly.extenders import warn_of_slow_extenders
from scheduler.assembly.skew import VersionMonitor
from scheduler.client import kinds
from scheduler.client.dispatcher import WriteSettings
from scheduler.client.eventwriter import EventSettings
from scheduler.client.fencing import WriteFence
from scheduler.client.informers import Informers, SyncTimeoutError
from scheduler.client.reflector import WatchSettings
from scheduler.client.supervise import Supervisor, TaskDiedError
from scheduler.client.transport.tunnel import fingerprint
from scheduler.config.features import known_gates
from scheduler.cycle.gauges import wire
from scheduler.metrics.component import ComponentMetrics
from scheduler.metrics.scheduler_metrics import SchedulerMetrics
from scheduler.remote.leader import SERVING_CERTIFICATE
from scheduler.server.health import Check
from scheduler.version import SCHEDULER_VERSIONS, __version__, release_text

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.app.debugger import CacheDebugger
    from scheduler.assembly.settings import Settings
    from scheduler.cache.pods import PodInfo
    from scheduler.client.dispatcher import Dispatcher
    from scheduler.cycle.handlers import EventHandlers
    from scheduler.cycle.scheduler import Scheduler
    from scheduler.operator.active_config import ActiveConfiguration
    from scheduler.server.secure import SecureServer

log = logging.getLogger(__name__)

_SYNC_PATIENCE: Final = 30.0
_VERSION_PATIENCE: Final = 2.0
"""Seconds that the start waits for the cluster's version. It is read again before the first pod is scheduled."""
_QUIET_WATCH: Final = 0.5
"""Seconds without data after which pausing a watch between burst rounds costs more than it saves."""


class SchedulerService:
    """Runs a scheduler until it is told to stop, a part of it fails, or the lease is lost. For one `run`.

    `on_signals_taken` is called where a library has taken the process's signals for itself. If `version` selects
    another release than that of `settings`, the service stops, and `successor` has the settings for the next one.
    """

    def __init__(
        self,
        settings: Settings,
        *,
        on_signals_taken: Callable[[], None] = lambda: None,
        version: VersionMonitor | None = None,
    ) -> None:
        self._settings = settings
        self._on_signals_taken = on_signals_taken
        self._supervisor = Supervisor()
        gates = settings.options.feature_gates
        disabled = settings.options.disabled_metrics
        self._metrics = SchedulerMetrics(gates=gates.enabled, disabled=disabled)
        self._component = ComponentMetrics(self._metrics.registry)
        self._component.build(__version__, SCHEDULER_VERSIONS[gates.release])
        self._component.feature_gates(
            (gate.name, "" if gate.stage == "GA" else gate.stage, gates.enabled(gate.name))
            for gate in known_gates(gates.release).values()
        )
        self._ending: asyncio.Future[ExitReason] | None = None
        self._asked_to_stop = False
        self._synced = False
        self._handlers: EventHandlers | None = None
        self.successor: Settings | None = None
        self._active_settings: Callable[[], Settings] = lambda: settings
        self._version = version or VersionMonitor(gates.release)
        self._version.on_change = self._follow_release
        self._component.version_support(lambda: self._version.current.is_unsupported)
        self._debugger: Callable[[], CacheDebugger] | None = None
        self._server: SecureServer | None = None

    def stop(self) -> None:
        """Request a graceful shutdown."""
        self._asked_to_stop, self.successor = True, None
        self._end(ExitReason.STOPPED)

    def debug(self) -> None:
        """Compare the caches and dump them to the log."""
        if self._debugger is not None:
            self._debugger().run()

    async def run(self) -> int:
        """Schedule until shutdown and return the exit code. Raises StartError if startup fails."""
        self._ending = asyncio.get_running_loop().create_future()
        if self._asked_to_stop:
            self._end(ExitReason.STOPPED)
        async with AsyncExitStack() as stack:
            leadership: Leadership | None = None
            fence = WriteFence(
                lambda: math.inf if leadership is None else leadership.write_window,
                on_rejected=self._metrics.writes_fenced.labels().inc,
            )
            transport = await open_transport(self._settings, self._component, stack, fence=fence)
            self._session = transport.objects
            await self._version.ensure_known(self._session, _VERSION_PATIENCE)
            if self.successor is not None:
                return ExitReason.NEW_RELEASE.code
            leadership = self._leadership(transport)
            writer, pacer = self._writer(transport, fence, lambda uid: scheduler.unscheduled.get(uid))
            recording = Recording(self._settings, writer, self._metrics)
            scheduler = self._assemble(writer, recording, pacer, fence)
            stack.push_async_callback(scheduler.close)  # before the sessions close, or their binds would reconnect
            informers = self._informers(transport)
            scheduler.paused = lambda: informers.stale_reason() is not None
            self._polls = start_polls(scheduler, transport.objects, self._supervisor)
            self._handlers = connect(scheduler, informers)
            writer.bind_obstacle = scheduler.binding_cycle.check.before_request
            self._share_cluster(scheduler, self._handlers, informers)
            resources = PodResources(scheduler)
            informers.informer(kinds.PODS).add_handler(scheduler.lock.deferring(resources.pod))
            self._debugger = lambda: debugger_of(scheduler, informers, resources)
            self._operators = Operators(
                self._settings,
                scheduler,
                informers,
                transport,
                leads=lambda: leadership is None or leadership.leads,
                on_signals_taken=self._on_signals_taken,
            )
            self._active_settings = lambda: self._operators.active_settings
            watchdog = Watchdog(scheduler.lock, self._settings.stall_timeout, lambda: self._end(ExitReason.FAILED))
            server = self._server = await self._serve(
                stack,
                leadership,
                self._operators.configuration,
                resources,
                scheduler,
                recording,
                live=watchdog.check,
                fresh=Check("cache-fresh", informers.stale_reason),
            )
            if self._settings.stall_timeout:
                self._supervisor.start(watchdog.run(), "watchdog")
            watch = asyncio.create_task(self._watch(), name="watch over background tasks")
            self._supervisor.start(
                self._work(scheduler, informers, leadership, recording), "start and leader election", may_end=True
            )
            self._operators.follow_files(self._supervisor)
            self._supervisor.start(self._version.run(transport.objects), "cluster version")
            try:
                ending = await self._ending
            finally:
                await shut_down(
                    scheduler,
                    writer,
                    self._supervisor,
                    leadership=leadership,
                    server=server,
                    grace=self._settings.grace,
                    fence=fence,
                    backlog=self._operators.backlog,
                )
                await watch
        log.info("Berth has stopped")
        return ending.code

    # parts

    def _writer(
        self, transport: Transport, fence: WriteFence, unbound: Callable[[str], PodInfo | None]
    ) -> tuple[Dispatcher, Pacer]:
        """Return the dispatcher and the pacer that batches its work. `unbound` looks up a pending pod by UID."""
        pacer = Pacer(
            self._settings.burst_interval,
            began=lambda: writer.hold_events(),
            ended=lambda: writer.release_events(),
            transports=lambda: [*transport.objects.transports(_QUIET_WATCH), *transport.events.transports()],
        )
        writer = FencedDispatcher(
            transport.objects,
            leads=lambda: fence.is_open,
            event_session=transport.events,
            settings=WriteSettings(events=EventSettings(patience=self._settings.burst_event_delay)),
            on_event_dropped=self._metrics.events_dropped.labels().inc,
            on_event_sent=pacer.sent,
            unbound_version=lambda uid: pod.resource_version if (pod := unbound(uid)) else "",
        )
        return writer, pacer

    def _assemble(self, writer: Dispatcher, recording: Recording, pacer: Pacer, fence: WriteFence) -> Scheduler:
        settings = self._settings
        checked = None
        if settings.self_check:
            from scheduler.cycle import self_check

            checked = self_check.check
        warn_of_slow_extenders(settings.config, settings.stall_timeout)
        volcano: dict[str, Any] = (
            {"volcano": settings.volcano.conf, "volcano_name": settings.volcano.name} if settings.volcano else {}
        )
        scheduler = assemble(
            settings.config,
            registry=settings.registry,
            gates=settings.options.feature_gates,
            writer=writer,
            source=settings.source,
            metrics=self._metrics,
            random_source=random.Random(settings.random_seed),
            longest_unschedulable=settings.options.pod_max_in_unschedulable_pods_duration,
            checked=checked,
            journal=recording.journal,
            histories=recording.records is not None,
            **volcano,
        )
        wire(scheduler)
        isolate_tenants(scheduler)
        scheduler.on_tried = pacer.tried
        scheduler.bind_clears_nomination = lambda: self._version.current.clears_nomination_on_bind
        for extender in scheduler.extenders:
            extender.fence(lambda: fence.is_open)
        recording.watch(scheduler)
        return scheduler

    def _share_cluster(self, scheduler: Scheduler, handlers: EventHandlers, informers: Informers) -> None:
        settings, nodes = self._settings, informers.informer(kinds.NODES)
        yielding = share_nodes(scheduler, handlers, informers.informer(kinds.PODS), settings.yield_timeout)
        self._reservations = reserve_nodes(
            scheduler, yielding, nodes, percent=settings.max_reserved_nodes, timeout=settings.reservation_timeout
        )

    def _informers(self, transport: Transport) -> Informers:
        repairs = self._metrics.cache_repairs
        informers = Informers(
            transport.objects,
            settings=WatchSettings(reconcile_period=self._settings.reconcile_period),
            on_repair=lambda resource, difference, count: repairs.labels(resource, difference).inc(count),
        )
        self._metrics.cache_staleness.read(lambda: {(name,): age for name, age in informers.staleness().items()})
        return informers

    def _leadership(self, transport: Transport) -> Leadership | None:
        election = self._settings.config.leader_election
        if not election.leader_elect:
            return None
        return Leadership(election, transport.lease, self._component, self._serving_certificate)

    def _serving_certificate(self) -> dict[str, str]:
        """Return the Lease annotation with which clients verify the leader's certificate."""
        certificate = b"" if self._server is None else self._server.certificate
        return {SERVING_CERTIFICATE: fingerprint(certificate)} if certificate else {}

    async def _serve(
        self,
        stack: AsyncExitStack,
        leadership: Leadership | None,
        running: ActiveConfiguration,
        resources: PodResources,
        scheduler: Scheduler,
        recording: Recording,
        *,
        live: Check,
        fresh: Check,
    ) -> SecureServer | None:
        def leads() -> bool:
            return leadership is None or leadership.leads

        health = [] if leadership is None else [leadership.check]
        readiness = [*health, Check("shutdown", self._shutting_down), Check("sched-handler-sync", self._not_synced)]
        return await start_server(
            self._settings,
            stack,
            registry=self._metrics.registry,
            configuration=lambda: running.config,
            resource_metrics=resources.text,
            leads=leads,
            health=health,
            readiness=[*readiness, fresh],
            liveness=[live],
            lock=scheduler.lock,
            decisions=LiveDecisions(
                scheduler,
                recording.records,
                leads=leads,
                synced=lambda: self._synced,
                version=lambda: self._version.current,
            ),
        )

    def _shutting_down(self) -> str | None:
        return "process is shutting down" if self._ending is not None and self._ending.done() else None

    def _not_synced(self) -> str | None:
        return None if self._synced else "handlers are not fully synchronized"

    # life

    async def _work(
        self, scheduler: Scheduler, informers: Informers, leadership: Leadership | None, recording: Recording
    ) -> None:
        """Sync the caches, acquire the lease, and start scheduling."""
        start_periodic_tasks(scheduler, self._supervisor)
        if leadership is None:
            await self._sync(informers)
            await self._schedule(scheduler, recording)
            return
        late = self._settings.config.delay_cache_until_active
        if not late:
            await self._sync(informers)

        async def take_over() -> None:
            # A standby's cache can lack the last binds of the previous leader.
            await (self._sync(informers) if late else informers.wait_until_current())
            await self._schedule(scheduler, recording)

        async def lead() -> None:
            self._supervisor.start(take_over(), "start of scheduling", may_end=True)

        def lost() -> None:
            scheduler.stop()
            log.error("leaderelection lost")
            self._end(ExitReason.LEASE_LOST)

        await leadership.run(lead, lost)

    async def _sync(self, informers: Informers) -> None:
        informers.start(self._supervisor)
        while True:
            try:
                await informers.wait_for_sync(_SYNC_PATIENCE)
                break
            except SyncTimeoutError as exc:
                log.warning("still waiting for the caches: %s", exc)
        freeze_heap()
        self._synced = True
        log.info("Caches are synchronized: %d nodes, %d pods", *_sizes(informers))

    async def _schedule(self, scheduler: Scheduler, recording: Recording) -> None:
        """Start the leader's controllers, then the scheduling loop."""
        await self._version.ensure_known(self._session)
        if self.successor is not None:
            return
        await self._operators.lead(self._supervisor)
        if self._handlers is not None:
            self._handlers.errors.repeat_events()  # The fence dropped them while this replica was a standby.
        recording.start(self._supervisor)
        await self._polls.ready()
        log.info("Scheduling pods of %s", ", ".join(scheduler.profiles))
        self._supervisor.start(self._reservations.run(), "reservations", may_end=True)
        self._supervisor.start(scheduler.run(), "scheduling", may_end=True)

    def _follow_release(self) -> None:
        if self._shutting_down():
            return
        release = self._version.release
        try:
            self.successor = self._active_settings().emulating(release)
        except ValueError as exc:
            self._version.pinned = self._version.release = self._settings.options.feature_gates.release
            log.error("Cannot follow the cluster to Kubernetes %s until a restart: %s", release_text(release), exc)
            return
        self._end(ExitReason.NEW_RELEASE)

    def _end(self, why: ExitReason) -> None:
        if self._ending is not None and not self._ending.done():
            self._ending.set_result(why)

    async def _watch(self) -> None:
        try:
            await self._supervisor.wait()
        except TaskDiedError as exc:
            log.critical("%s", exc)
            self._end(ExitReason.FAILED)


def _sizes(informers: Informers) -> tuple[int, int]:
    return len(informers.informer(kinds.NODES)), len(informers.informer(kinds.PODS))
