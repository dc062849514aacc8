"""The scheduler services that a plugin factory receives."""

from __future__ import annotations

import random
import time
import weakref
from collections.abc import Awaitable, Callable, Coroutine, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Protocol, TypeVar

import msgspec

from scheduler.client.objectwriter import ObjectWriter
from scheduler.client.polling import Polls
from scheduler.framework.pod_index import PodIndex
from scheduler.framework.waiting import WaitingPods
from scheduler.framework.watched import Declarations, Watched
from scheduler.metrics.scheduler_metrics import SchedulerMetrics

if TYPE_CHECKING:
    from scheduler.api.kinds import Kind
    from scheduler.api.objects import ObjectReference, PersistentVolume, PersistentVolumeClaim, PodCondition
    from scheduler.cache.pods import PodInfo
    from scheduler.cache.state import ClusterState
    from scheduler.framework.interface import Plugin
    from scheduler.version import Release

T = TypeVar("T")


class Binder(Protocol):
    """The write that DefaultBinder needs; the API writer and the in-process cluster both have it."""

    async def bind(self, namespace: str, name: str, uid: str, node: str) -> None:
        """Bind a pod through the Binding subresource. Raises an exception whose text goes into the pod's condition."""


class Evictor(Protocol):
    """The writes that preemption needs. They raise an exception if the API server rejects them."""

    async def set_pod_condition(
        self, namespace: str, name: str, uid: str, condition: PodCondition, *, present: Sequence[str] = ()
    ) -> bool:
        """Set a condition of a pod, bound or not; False if there is no such pod.

        `present` are the types of its conditions, in the order that they are to keep.
        """

    async def delete_pod(self, namespace: str, name: str, uid: str) -> bool:
        """Delete a pod; False if there is no such pod."""

    def patch_pod_status(
        self,
        namespace: str,
        name: str,
        uid: str,
        *,
        conditions: Sequence[PodCondition] = (),
        nominated_node_name: str | None = None,
    ) -> None:
        """Set conditions and, unless None, the nominated node of a pod that is not bound, without waiting."""

    async def status_written(self, uid: str) -> None:
        """Wait until no status patch of the pod is queued or in flight, whatever the result."""


class VolumeWriter(Protocol):
    """The writes that volume binding needs.

    Both return the stored object, and raise an exception if the API server rejects the write, as on a conflict.
    """

    async def update_volume(self, volume: PersistentVolume) -> PersistentVolume:
        """Write a volume's reference to its claim, and its annotations."""

    async def update_claim(self, claim: PersistentVolumeClaim) -> PersistentVolumeClaim:
        """Write a claim's annotations."""


class Recorder(Protocol):
    """Records events in the name of a profile."""

    def record(
        self,
        regarding: ObjectReference,
        *,
        type: str,  # noqa: A002 (the field's name in Kubernetes)
        reason: str,
        action: str,
        note: str,
        related: ObjectReference | None = None,
    ) -> None:
        """Record that something happened to `regarding`; `type` is Normal or Warning."""


def _drop(work: Coroutine[Any, Any, None]) -> None:
    work.close()


async def _reserve_nothing(_preemptor: PodInfo, _victims: Sequence[PodInfo]) -> str:
    return ""


class Handle(msgspec.Struct, frozen=True):
    """A plugin's access to the cluster state, API writers and feature gates.

    The defaults do nothing, which suits single decisions without side effects.
    """

    state: ClusterState
    binder: Binder
    feature_enabled: Callable[[str], bool]
    activate: Callable[[list[str]], None] = lambda _keys: None
    """Moves waiting pods ("namespace/name") to the active queue."""
    evictor: Evictor | None = None
    volume_writer: VolumeWriter | None = None
    turn_down: Callable[[str, str], bool] = lambda _uid, _plugin: False
    """(uid, plugin) -> whether a pod in Permit or PreBind was rejected on the plugin's behalf."""
    spawn: Callable[[Coroutine[Any, Any, None]], None] = _drop
    """Starts a background task."""
    recorders: Mapping[str, Recorder] = {}
    """Event recorders by profile name."""
    metrics: SchedulerMetrics = msgspec.field(default_factory=SchedulerMetrics)
    waiting: WaitingPods = msgspec.field(default_factory=WaitingPods)
    """The pods waiting at Permit. Use `waiting.get(uid).allow(name)` or `.reject(name, message)`."""
    random: random.Random = msgspec.field(default_factory=random.Random)
    writer: ObjectWriter = msgspec.field(default_factory=ObjectWriter)
    """Reads and writes single objects of any kind."""
    declarations: Declarations = msgspec.field(default_factory=Declarations)
    """Lets components that are not plugins watch kinds."""
    pod_index: PodIndex = msgspec.field(default_factory=PodIndex)
    """Follows the pods that have a label, including pending ones."""
    reorder: Callable[[list[str]], None] = lambda _keys: None
    """Recomputes the QueueSort keys of queued pods ("namespace/name")."""
    clock: Callable[[], float] = time.time
    """The queue's clock, in seconds since the epoch. It is virtual in a simulation."""
    shared: weakref.WeakValueDictionary[str, Any] = msgspec.field(default_factory=weakref.WeakValueDictionary)
    """By plugin name, state that all instances of the plugin share. An entry lasts while one of them holds it."""
    polls: Polls = msgspec.field(default_factory=Polls)
    """Fetches data in the background. Put `polls.of(feed)` in the plugin's `polls`."""
    keep_alive: Callable[[], None] = lambda: None
    """Tells `--stall-timeout` that a long search, which is certain to end, has advanced."""
    before_evicting: Callable[[PodInfo, Sequence[PodInfo]], Awaitable[str]] = _reserve_nothing
    """(preemptor, victims) -> "" once the preemptor's nodes are reserved against other schedulers, or why not."""

    @property
    def release(self) -> Release:
        """The emulated Kubernetes release, such as (1, 37). It selects the behavior that no feature gate controls."""
        return self.state.release

    def watched(self, kind: Kind[T]) -> Watched[T]:
        """Return the cached objects of a kind in the plugin's `watches`."""
        return Watched(self.state.objects, kind)

    def record_event(self, regarding: ObjectReference, reason: str, note: str, *, warning: bool = False) -> None:
        """Record an event on any object, in the name of the first profile, without waiting."""
        if (recorder := next(iter(self.recorders.values()), None)) is not None:
            type_ = "Warning" if warning else "Normal"
            recorder.record(regarding, type=type_, reason=reason, action="Scheduling", note=note)


Factory = Callable[[Any, Handle], "Plugin"]
"""(arguments or None, handle) -> plugin. Raises ValueError for invalid arguments."""
