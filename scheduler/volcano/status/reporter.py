"""The session listener that writes all statuses and events."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.volcano.reasons import pods_to_ungate
from scheduler.volcano.status.events import Events
from scheduler.volcano.status.gates import QueueGates
from scheduler.volcano.status.groups import GroupStatuses
from scheduler.volcano.status.pods import PodStatuses
from scheduler.volcano.status.queues import QueueStatuses
from scheduler.volcano.status.vendors import VendorNotices

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.config.volcano.types import VolcanoConf
    from scheduler.framework.handle import Handle
    from scheduler.volcano.model.result import SessionResult


class StatusReporter:
    """Reports sessions under the scheduler name `name`. Each kind has its own workers, so pods never delay a phase.

    `conf` returns the current conf, for the events about its vendor plugins. With `upstream_reasons`, pods get the
    reasons that Volcano gives them.
    """

    def __init__(
        self,
        handle: Handle,
        name: str,
        conf: Callable[[], VolcanoConf] | None = None,
        *,
        upstream_reasons: bool = False,
    ) -> None:
        events = Events(handle, name)
        pods = PodStatuses(handle, events, upstream=upstream_reasons)
        self._parts = GroupStatuses(handle, events, name), QueueStatuses(handle, events), pods
        self._gates = QueueGates(handle, events)
        self._vendors = None if conf is None else VendorNotices(events, conf)

    def publish(self, result: SessionResult) -> None:
        """Start the writes for a session's result, without waiting."""
        for part in self._parts:
            part.publish(result)
        self._gates.remove(pods_to_ungate(result))
        if self._vendors is not None:
            self._vendors.publish(result)
