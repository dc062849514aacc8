"""The session listener that writes all statuses and events."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.volcano.status.events import Events
from scheduler.volcano.status.groups import GroupStatuses
from scheduler.volcano.status.pods import PodStatuses
from scheduler.volcano.status.queues import QueueStatuses

if TYPE_CHECKING:
    from scheduler.framework.handle import Handle
    from scheduler.volcano.model.result import SessionResult


class StatusReporter:
    """Reports sessions under the scheduler name `name`. Each kind has its own workers, so pods never delay a phase."""

    def __init__(self, handle: Handle, name: str) -> None:
        events = Events(handle, name)
        self._parts = GroupStatuses(handle, events), QueueStatuses(handle, events), PodStatuses(handle, events)

    def publish(self, result: SessionResult) -> None:
        """Start the writes for a session's result, without waiting."""
        for part in self._parts:
            part.publish(result)
