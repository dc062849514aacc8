"""Keeps the World that controllers and admission use in sync with the cluster that the scheduler watches."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from scheduler.api.objects import PersistentVolume, PersistentVolumeClaim, Pod, ResourceClaim
from scheduler.client.kinds import resource as resource_for
from scheduler.client.memory import MemoryCluster
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Callable

    from scheduler.simulate.world import Key, World

_SCHEDULER_WRITES: Final = (Pod, PersistentVolumeClaim, PersistentVolume, ResourceClaim)


class JournaledCluster(MemoryCluster):
    """An in-memory cluster that records which pods, claims and volumes changed, once `journal` is set."""

    journal: dict[tuple[Any, Key], None] | None = None

    def _deliver(self, path: str, old: Any, new: Any) -> None:
        if self.journal is not None and isinstance(new or old, _SCHEDULER_WRITES):
            self.journal[type(new or old), key_of(new or old)] = None
        super()._deliver(path, old, new)


class Mirror:
    """Writes each change of the world to the cluster at once, and the cluster's changes to the world on `pull`."""

    def __init__(self, world: World, cluster: JournaledCluster, adopted: Callable[[Any], Any]) -> None:
        self._world, self._cluster, self._adopted = world, cluster, adopted
        self._pulling = False
        cluster.journal = {}
        world.index(lambda _world: self)

    def changed(self, old: Any, new: Any) -> None:
        """Apply a change of the world to the cluster."""
        if self._pulling:
            return
        if old is not None and (new is None or new.metadata.uid != old.metadata.uid):
            self._cluster.delete(resource_for(type(old)), *key_of(old))
        if new is not None:
            self._cluster.put(self._adopted(new))

    def pull(self) -> None:
        """Apply the binds, preemptions, volume changes and allocations since the last call to the world."""
        journal, self._cluster.journal = self._cluster.journal, {}
        self._pulling = True
        for kind, key in journal or ():
            if (item := self._cluster.get(resource_for(kind), *key)) is not None:
                self._world.put(item)
            elif key in self._world.of(kind):
                self._world.drop(self._world.of(kind)[key])
        self._pulling = False
