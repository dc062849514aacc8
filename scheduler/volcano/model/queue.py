"""A Queue with its quantities parsed."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.times import parse_time
from scheduler.api.volcano import OPEN
from scheduler.volcano.model.resource import Resource

if TYPE_CHECKING:
    from scheduler.api.volcano import Queue


class QueueInfo:
    """A queue as plugins see it. `capability` is None if the spec has none."""

    def __init__(self, queue: Queue) -> None:
        """Raise ValueError for an invalid weight, quantity or time."""
        spec, created = queue.spec, queue.metadata.creation_timestamp
        self.queue = queue
        self.spec = spec
        self.name = queue.metadata.name
        self.created = parse_time(created) if created else 0.0
        self.is_open = queue.status.state == OPEN
        self.capability = Resource.parse(spec.capability) if spec.capability else None
        self.guarantee = Resource.parse(spec.guarantee.resource)
        self.deserved = Resource.parse(spec.deserved)
        limits = filter(None, (self.capability, self.guarantee, self.deserved))
        if spec.weight < 0 or any(amount < 0 for limit in limits for _, amount in limit.items()):
            raise ValueError("weight, capability, guarantee and deserved must not be negative")
