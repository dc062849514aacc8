"""Keeps the World that controllers and admission use in sync with the cluster that the scheduler watches."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Any, Final

from msgspec.structs import replace

from scheduler.api.objects import PersistentVolume, PersistentVolumeClaim, Pod, ResourceClaim
from scheduler.client.kinds import resource as resource_for
from scheduler.client.memory import MemoryCluster
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from scheduler.client.kinds import T
    from scheduler.simulate.world import Key, World

_SCHEDULER_WRITES: Final = (Pod, PersistentVolumeClaim, PersistentVolume, ResourceClaim)


class JournaledCluster(MemoryCluster):
    """An in-memory cluster that records which pods, claims and volumes changed, once `journal` is set.

    - `changes` counts the pods that were created, bound or deleted, and `deletions` only the last.
    - `preassigned` has the UIDs of the pods that were created with a node.
    - `removed` has the pods that schedulers have deleted, by UID, until someone takes them.
    """

    journal: dict[tuple[Any, Key], None] | None = None

    def __init__(self, objects: Iterable[Any] = (), *, now: Callable[[], float] = time.time) -> None:
        self.changes = self.deletions = 0
        self.preassigned: set[str] = set()
        self.removed: dict[str, Pod] = {}
        self._starts_pods = False
        super().__init__(objects, now=now)

    def follow(self, now: Callable[[], float]) -> None:
        """Take timestamps from a simulated clock, and give pods a start time with their node. Preemption reads it."""
        self._now, self._starts_pods = now, True

    def put(self, obj: T) -> T:
        """Create or replace an object; see `MemoryCluster`."""
        item: Any = obj
        if self._starts_pods and type(item) is Pod and item.spec.node_name and not item.status.start_time:
            phase = "Running" if item.status.phase in ("", "Pending") else item.status.phase
            obj = replace(item, status=replace(item.status, phase=phase, start_time=self._timestamp()))  # type: ignore[assignment]  # T is Pod
        return super().put(obj)

    def _deliver(self, path: str, old: Any, new: Any) -> None:
        item = new or old
        if self.journal is not None and isinstance(item, _SCHEDULER_WRITES):
            self.journal[type(item), (item.metadata.namespace, item.metadata.name)] = None
            if isinstance(item, Pod):
                self.changes += old is None or new is None or old.spec.node_name != new.spec.node_name
                if old is None and new.spec.node_name:
                    self.preassigned.add(new.metadata.uid)
                elif new is None:
                    self.deletions += 1
                    self.removed[old.metadata.uid] = old
        super()._deliver(path, old, new)


class Mirror:
    """Writes each change of the world to the cluster at once, and the cluster's changes to the world on `pull`."""

    def __init__(self, world: World, cluster: JournaledCluster, adopted: Callable[[Any], Any]) -> None:
        self.world = world
        self._cluster, self._adopted = cluster, adopted
        self._pulling = False
        cluster.journal = cluster.journal or {}
        world.index(lambda _world: self)

    def changed(self, old: Any, new: Any) -> None:
        """Apply a change of the world to the cluster."""
        if self._pulling:
            return
        is_gone = old is not None and (new is None or new.metadata.uid != old.metadata.uid)
        if is_gone and (deleted := self._cluster.delete(resource_for(type(old)), *key_of(old))) is not None:
            self._cluster.removed.pop(deleted.metadata.uid, None)
        if new is not None:
            self._cluster.put(self._adopted(new))

    def pull(self) -> None:
        """Apply the binds, preemptions, volume changes and allocations since the last call to the world."""
        journal, self._cluster.journal = self._cluster.journal, {}
        self._pulling = True
        for kind, key in journal or ():
            if (item := self._cluster.get(resource_for(kind), *key)) is not None:
                self.world.put(item)
            elif key in self.world.of(kind):
                self.world.drop(self.world.of(kind)[key])
        self._pulling = False
