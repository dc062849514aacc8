"""Sets up what a scheduler needs in a real cluster, which it shares with other schedulers and between tenants."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.concurrency.allowance import share_time
from scheduler.cycle.overcommit import OvercommitReporter
from scheduler.cycle.reservations.keeper import Reservations
from scheduler.cycle.rivals import daemons
from scheduler.cycle.rivals.yielding import Yielding

if TYPE_CHECKING:
    from scheduler.api.objects import Node, Pod
    from scheduler.client.informer import Informer
    from scheduler.cycle.handlers import EventHandlers
    from scheduler.cycle.scheduler import Scheduler


def share_nodes(scheduler: Scheduler, handlers: EventHandlers, pods: Informer[Pod], yield_timeout: float) -> Yielding:
    """Report overcommits, and let binds yield to other schedulers' pods for up to `yield_timeout` seconds."""
    handlers.on_bound = OvercommitReporter(scheduler, lambda: pods.is_listing).bound
    own = scheduler.recorders.keys()  # Each profile has one, and so has Volcano's.
    yielding = Yielding(scheduler.state, own, yield_timeout, listed=lambda: pods.has_synced)
    scheduler.binding_cycle.check.yielding = yielding
    if scheduler.handle is not None:
        scheduler.handle.declarations.watch(yielding, daemons.WATCHES)
    return yielding


def reserve_nodes(
    scheduler: Scheduler, yielding: Yielding, nodes: Informer[Node], *, percent: int, timeout: float
) -> Reservations:
    """Give a scheduler reservations, which a leader has to `run`. With a `percent` of 0, they only lift old taints."""
    assert scheduler.handle is not None
    reservations = Reservations(scheduler, yielding, scheduler.handle.writer, percent=percent, timeout=timeout)
    scheduler.reservations = yielding.reservations = reservations
    nodes.add_handler(reservations.taints.node_event)
    metrics = scheduler.metrics
    metrics.reserved_nodes.read(lambda: {(): len(reservations.taints.seen)})
    metrics.reservations_waiting.read(lambda: {(): reservations.waiting})
    metrics.reservations_denied.read(lambda: {(): int(reservations.taints.refused)})
    return reservations


def isolate_tenants(scheduler: Scheduler) -> None:
    """Enable the throttle and time slices. Simulations and shadows do not: wall-clock times would change results."""
    metrics, queue = scheduler.metrics, scheduler.queue
    share_time()
    scheduler.lock.slices_changes = True
    queue.throttle.enabled = True
    queue.throttle.on_charge = metrics.expensive_seconds.labels().inc
    metrics.throttled_pods.read(lambda: {(): len(queue.throttled())})
