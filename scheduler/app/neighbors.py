"""Sets up what a scheduler needs in a real cluster, which it shares with other schedulers and between tenants."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.concurrency.allowance import share_time
from scheduler.cycle.overcommit import OvercommitReporter
from scheduler.cycle.rivals.yielding import Yielding

if TYPE_CHECKING:
    from scheduler.api.objects import Pod
    from scheduler.client.informer import Informer
    from scheduler.cycle.handlers import EventHandlers
    from scheduler.cycle.scheduler import Scheduler


def share_nodes(scheduler: Scheduler, handlers: EventHandlers, pods: Informer[Pod], yield_timeout: float) -> None:
    """Report overcommits, and let binds yield to other schedulers unless `yield_timeout` is 0."""
    handlers.on_bound = OvercommitReporter(scheduler, lambda: pods.is_listing).bound
    if yield_timeout:
        own = scheduler.recorders.keys()  # Each profile has one, and so has Volcano's.
        yielding = Yielding(scheduler.state, own, yield_timeout, listed=lambda: pods.has_synced)
        scheduler.binding_cycle.check.yielding = yielding


def isolate_tenants(scheduler: Scheduler) -> None:
    """Enable the throttle and time slices. Simulations and shadows do not: wall-clock times would change results."""
    metrics, queue = scheduler.metrics, scheduler.queue
    share_time()
    scheduler.lock.slices_changes = True
    queue.throttle.enabled = True
    queue.throttle.on_charge = metrics.expensive_seconds.labels().inc
    metrics.throttled_pods.read(lambda: {(): len(queue.throttled())})
