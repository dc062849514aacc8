"""PrioritySort: order pods by descending priority, then by time of entry into the queue."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from scheduler.framework import names
from scheduler.framework.interface import QueueSortPlugin

if TYPE_CHECKING:
    from scheduler.cache.pods import PodInfo
    from scheduler.framework.handle import Handle


class PrioritySort(QueueSortPlugin):
    """Source: pkg/scheduler/framework/plugins/queuesort/priority_sort.go."""

    name = names.PRIORITY_SORT

    def sort_key(self, pod: PodInfo, enqueued: float) -> tuple[int, float]:
        """Return (negated priority, enqueue time)."""
        return -pod.priority, enqueued


def make(args: Any, handle: Handle) -> PrioritySort:
    """Create the plugin. It takes no arguments."""
    del args, handle
    return PrioritySort()
