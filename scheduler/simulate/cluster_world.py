"""Lets a running simulation create objects through the admission model."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from scheduler.api.objects import Pod
from scheduler.api.resources import RESOURCES
from scheduler.client.kinds import resource
from scheduler.simulate.world import World, key_of

if TYPE_CHECKING:
    from scheduler.client.memory import MemoryCluster


class ClusterWorld(World):
    """A copy of an in-memory cluster that writes its changes back, except to pods, which the caller submits.

    `uid_prefix` distinguishes its UIDs from those that other worlds have assigned.
    """

    def __init__(self, cluster: MemoryCluster, uid_prefix: str) -> None:
        kinds: list[Any] = [each.type for each in RESOURCES]
        super().__init__(item for kind in kinds for item in cluster.list(resource(kind)))
        self._cluster, self._uid_prefix = cluster, uid_prefix
        self.index(lambda _: self)

    def uid(self) -> str:
        """Return a UID that is unique in the cluster."""
        return f"{self._uid_prefix}-{super().uid()}"

    def changed(self, old: Any, new: Any) -> None:
        """Write a change to the cluster."""
        if isinstance(new or old, Pod):
            return
        if new is None:
            self._cluster.delete(resource(type(old)), *key_of(old))
        else:
            self._cluster.put(new)
