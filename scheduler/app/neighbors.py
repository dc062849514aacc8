"""Sets up what a scheduler needs to share nodes with other schedulers in a real cluster."""

from __future__ import annotations

from typing import TYPE_CHECKING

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
