"""Builds a scheduler from a configuration: its state, profiles, queue and informer handlers."""

from __future__ import annotations

import random
import socket
import time
from functools import partial
from typing import TYPE_CHECKING, cast

from scheduler.api.reservation import without_reservation
from scheduler.assembly.declarations import STANDARD, active_profiles, polls_of
from scheduler.assembly.profiles import build_profiles
from scheduler.assembly.watches import Watches
from scheduler.cache.state import ClusterState
from scheduler.client import kinds
from scheduler.client.events import EventRecorder
from scheduler.client.informer import KeepPolicy
from scheduler.client.objectwriter import ObjectWriter
from scheduler.config.errors import ConfigError, invalid
from scheduler.cycle.handlers import EventHandlers
from scheduler.cycle.scheduler import Scheduler
from scheduler.framework.handle import Handle
from scheduler.framework.pod_index import PodIndex
from scheduler.framework.waiting import WaitingPods
from scheduler.metrics.scheduler_metrics import SchedulerMetrics
from scheduler.queue.queue import SchedulingQueue

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence

    from scheduler.cache.pods import PodInfo
    from scheduler.client.interface import Source, Writer
    from scheduler.client.polling import Polls
    from scheduler.client.supervise import Supervisor
    from scheduler.client.transport.session import Session
    from scheduler.config.features import FeatureGates
    from scheduler.config.types import KubeSchedulerConfiguration
    from scheduler.config.volcano.types import VolcanoConf
    from scheduler.cycle.journal import Journal
    from scheduler.cycle.scheduler import DecisionHook
    from scheduler.framework.handle import Factory
    from scheduler.queue.groups import GroupQueue

#: The standard kinds as client resources, and those among them that an API server need not serve.
LOOKED_UP = tuple(map(kinds.resource_for_kind, STANDARD))
OPTIONAL = frozenset(kind.key for kind in STANDARD if kind.optional)


def assemble(
    config: KubeSchedulerConfiguration,
    *,
    registry: Mapping[str, Factory],
    gates: FeatureGates,
    writer: Writer,
    source: str = "",
    metrics: SchedulerMetrics | None = None,
    random_source: random.Random | None = None,
    longest_unschedulable: float = 300.0,
    details: bool = False,
    decided: DecisionHook | None = None,
    checked: Callable[..., None] | None = None,
    journal: Journal | None = None,
    histories: bool = True,
    clock: Callable[[], float] = time.time,
    hostname: str | None = None,
    volcano: VolcanoConf | None = None,
    volcano_name: str = "volcano",
    volcano_clock: Callable[[], float] = time.monotonic,
) -> Scheduler:
    """Build a scheduler that writes to `writer` and has no informers yet. Raises ConfigError naming `source`.

    `journal` records its attempts. With `histories`, the queue records each pod's transitions. `volcano` adds a
    Volcano profile for the pods whose scheduler name is `volcano_name`; `volcano_clock` times its retries.
    """
    state = ClusterState(gates.release)

    def activate(keys: list[str]) -> None:
        names = (key.partition("/") for key in keys)
        queue.activate((namespace, name) for namespace, _, name in names)

    def reorder(keys: list[str]) -> None:
        for key in keys:
            namespace, _, name = key.partition("/")
            if (entry := queue.get(namespace, name)) is not None:
                nominated = state.nominations.node_of(entry.pod.uid)  # may be newer than the pod's status
                queue.update(entry.pod, entry.pod, ())
                state.nominations.add(entry.pod, nominated)

    async def before_evicting(preemptor: PodInfo, victims: Sequence[PodInfo]) -> str:
        reservations = scheduler.reservations
        return "" if reservations is None else await reservations.before_evicting(preemptor, victims)

    pod_index = PodIndex()
    host = hostname or socket.gethostname()
    names = [profile.scheduler_name for profile in config.profiles]
    if volcano is not None:
        if volcano_name in names:
            field = f"profiles[{names.index(volcano_name)}].schedulerName"
            raise ConfigError(source, [invalid(field, volcano_name, "must differ from the Volcano scheduler name")])
        names.append(volcano_name)
    recorders = {name: EventRecorder(writer, name, hostname=host) for name in names}
    metrics = metrics or SchedulerMetrics(gates=gates.enabled)
    waiting = WaitingPods()
    random_source = random_source or random.Random()
    handle = Handle(
        state,
        writer,
        gates.enabled,
        activate,
        evictor=writer,
        volume_writer=writer,
        turn_down=lambda uid, plugin: scheduler.preempt_in_memory(uid, plugin),
        spawn=lambda work: scheduler.spawn(work),
        recorders=recorders,
        metrics=metrics,
        waiting=waiting,
        random=random_source,
        writer=ObjectWriter(lambda request: writer.send(request)),
        pod_index=pod_index,
        reorder=reorder,
        keep_alive=lambda: scheduler.lock.renew(),
        before_evicting=before_evicting,
        clock=clock,
    )
    profiles = build_profiles(config, registry, handle, source=source)
    queue = _queue_type(state, gates)(
        profiles,
        state.nominations,
        metrics,
        initial_backoff=config.pod_initial_backoff_seconds,
        maximum_backoff=config.pod_max_backoff_seconds,
        longest_unschedulable=longest_unschedulable,
        pop_early=gates.enabled("SchedulerPopFromBackoffQ"),
        clock=clock,
        histories=histories,
    )
    scheduler = Scheduler(
        state,
        profiles,
        queue,
        writer,
        recorders,
        metrics,
        percentage_of_nodes_to_score=config.percentage_of_nodes_to_score or 0,
        waiting=waiting,
        random_source=random_source,
        details=details,
        decided=decided,
        checked=checked,
        journal=journal,
        batching=gates.enabled("OpportunisticBatching"),
        nominating=gates.enabled("NominatedNodeNameForExpectation"),
    )
    scheduler.handle = handle
    pod_index.known = lambda: [*state.pods, *scheduler.unscheduled]  # An assumed pod's later record has no node.
    if gates.enabled("GenericWorkload"):
        from scheduler.gangs.cycle import PodGroupCycle  # imported only when enabled

        scheduler.group_schedulers[PodGroupCycle.api_group] = PodGroupCycle(
            scheduler, cast("GroupQueue", queue), handle
        )
    if volcano is not None:
        from scheduler.volcano.runner import VolcanoRunner  # imported only when enabled

        scheduler.group_schedulers[VolcanoRunner.api_group] = VolcanoRunner(
            scheduler, volcano, volcano_name, volcano_clock
        )
    return scheduler


def start_polls(scheduler: Scheduler, session: Session, supervisor: Supervisor) -> Polls:
    """Start fetching the plugins' feeds. Call it before `connect`, which otherwise watches their stand-ins."""
    assert scheduler.handle is not None
    polls = scheduler.handle.polls
    polls.start(
        session,
        supervisor,
        scheduler.metrics,
        active=lambda: polls_of(active_profiles(scheduler)),
        between_attempts=scheduler.lock.call,
    )
    return polls


def _queue_type(state: ClusterState, gates: FeatureGates) -> Callable[..., SchedulingQueue]:
    if not gates.enabled("GenericWorkload"):
        return SchedulingQueue
    from scheduler.framework.pod_groups import PodGroups  # imported only when enabled
    from scheduler.queue import groups

    return partial(groups.GroupQueue, pod_groups=PodGroups(state))


def connect(scheduler: Scheduler, source: Source, handlers: EventHandlers | None = None) -> EventHandlers:
    """Connect a scheduler to informers, creating event handlers unless `handlers` is given.

    No event is delivered until the source is started.
    """
    handlers = handlers or EventHandlers(scheduler, scheduler.profiles)
    deferring = scheduler.lock.deferring
    check = scheduler.binding_cycle.check  # Its handlers come first, and are never deferred.
    nodes = source.informer(kinds.NODES, keep=KeepPolicy.INDEX)
    nodes.add_handler(lambda old, new: check.node_event(old, new and without_reservation(new, scheduler.recorders)))
    nodes.add_handler(deferring(handlers.node))
    source.informer(kinds.NAMESPACES, keep=KeepPolicy.INDEX).add_handler(deferring(handlers.namespace))
    Watches(scheduler, source, handlers).start()
    # Pods come last, so that a source that delivers lists in order delivers the nodes before the first pod.
    needs_finished = any(groups.needs_finished_pods for groups in scheduler.group_schedulers.values())
    selection = None if needs_finished else kinds.UNFINISHED_PODS
    pods = source.informer(kinds.PODS, selection=selection, keep=KeepPolicy.INDEX)
    pods.add_handler(check.pod_event)
    if scheduler.handle is not None:  # next, so that a new pod is queued as a member of its group
        pods.add_handler(deferring(scheduler.handle.pod_index.on_pod))
    pods.add_handler(deferring(handlers.pod))
    for extender in scheduler.extenders:
        extender.read_from(source)
    return handlers
