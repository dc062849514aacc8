"""The interface between the scheduling loop and the algorithms that schedule gangs."""

from __future__ import annotations

import abc
from typing import TYPE_CHECKING, Any, ClassVar, NamedTuple, Protocol

from scheduler.api.type_names import KUBERNETES_GANGS

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Iterable, Mapping, Sequence

    from scheduler.api.kinds import Kind
    from scheduler.api.objects import Pod
    from scheduler.cache.pods import PodInfo
    from scheduler.framework.runtime.profile import Profile
    from scheduler.queue.entry import QueuedPod


class GroupScheduler(Protocol):
    """Schedules one kind of PodGroup on the shared cluster state. Every method does nothing by default.

    Kubernetes' gangs take their turn in the queue (`schedule`), Volcano runs sessions beside it (`take_turn`), and
    Coscheduling needs neither (`PermitGangs`).
    """

    api_group: ClassVar[str] = ""
    """The API group of its PodGroups, which is its key in `Scheduler.group_schedulers`."""
    group_kind: ClassVar[Kind[Any]]
    """Its kind of PodGroup."""
    group_explainer_path: ClassVar[str] = ""
    """Its `explain.groups.GangExplainer` as "module:Class", which is imported on first use."""
    needs_finished_pods: ClassVar[bool] = True
    """Whether the pod informer must deliver finished pods, because they count in a gang."""
    on_preemption: Callable[[Sequence[QueuedPod], Mapping[str, str], Sequence[PodInfo]], None] | None = None
    """Called by `schedule` with a preempting group's members, their nominated nodes by UID, and its victims."""

    def set_member(self, pod: PodInfo) -> None:
        """Add or update any pod, before the cluster state and the queue see it."""
        del pod

    def set_pod(self, pod: Pod, info: PodInfo) -> None:
        """Add or update any pod, after the cluster state and the queue have seen it."""
        del pod, info

    def remove_pod(self, uid: str) -> None:
        """Remove a pod, if it is known."""
        del uid

    def queues(self, pod: PodInfo) -> bool:
        """Return whether the pod waits in the queue as part of a group, which is passed to `schedule`."""
        del pod
        return False

    def group_name(self, pod: PodInfo) -> str:
        """Return the name of the pod's PodGroup of this kind, or ""."""
        del pod
        return ""

    def missing_members(self, pod: PodInfo) -> int:
        """Return how many members of a pending pod's group need room at once, or 0 if it waits for something else."""
        del pod
        return 0

    def is_incomplete(self, pod: PodInfo) -> bool:
        """Return whether a pending member of the ordinary profiles waits for its PodGroup or for more members."""
        return not self.missing_members(pod)

    def own_profile(self) -> Profile | None:
        """Return the profile that places its pods, or None if those are the scheduler's ordinary profiles."""
        return None

    def schedule(self, queued: QueuedPod) -> None:
        """Run the attempt of a popped group."""
        del queued

    def describe(self, pod: PodInfo) -> str:
        """Return the state of a queued member's group in one line."""
        del pod
        return ""

    async def take_turn(self) -> None:
        """Do the work that is due, unless the scheduler is paused.

        The loop calls this before each time slice and after `SchedulingQueue.wake`, and runs no attempt meanwhile.
        """
        return

    @property
    def takes_turns(self) -> bool:
        """Whether it overrides `take_turn`."""
        return type(self).take_turn is not GroupScheduler.take_turn


class Quorum(NamedTuple):
    """The state of a gang that waits at Permit.

    `members` are the UIDs of its unfinished pods, and `placed` of those that have passed Permit. `needed` of the
    members must have a node at once. `lacks` has the missing quantity of each resource of its minResources.
    """

    members: Collection[str]
    placed: Collection[str]
    needed: int
    lacks: Mapping[str, str]


class PermitGangs(GroupScheduler, abc.ABC):
    """A plugin whose gangs are scheduled pod by pod, and wait at Permit until enough members have a node.

    Its PodGroups have `spec.min_member` and `spec.min_resources`. Explanations place the
    members without calling the plugin's extension points, and ask these methods instead, which must not write.
    """

    group_explainer_path = "scheduler.gangs.explain.permit:PermitExplainer"
    needs_finished_pods = False
    name: ClassVar[str]

    @abc.abstractmethod
    def group_name(self, pod: PodInfo) -> str:
        """Return the name of the pod's PodGroup, or ""."""

    @abc.abstractmethod
    def quorum(self, key: tuple[str, str], group: Any | None) -> Quorum:
        """Return the state of a gang, by namespace and name, if its PodGroup were `group`."""

    @abc.abstractmethod
    def gives_up(self, group: Any, missing: int) -> bool:
        """Return whether the waiting members are released if one finds no node while `missing` are still needed."""


def follow_profiles(schedulers: dict[str, GroupScheduler], profiles: Iterable[Profile]) -> None:
    """Replace the plugins among the group schedulers with those of these profiles."""
    for api_group in [key for key, one in schedulers.items() if isinstance(one, PermitGangs)]:
        del schedulers[api_group]
    for profile in profiles:
        schedulers.update({one.api_group: one for one in profile.plugins.values() if isinstance(one, PermitGangs)})


class _Adapter(GroupScheduler):
    """Completes an object that implements only one of the two released protocols, for sessions or for queued groups."""

    group_kind: ClassVar[Any] = None

    def __init__(self, target: Any, *, queued: bool) -> None:
        self.target = target
        self._queued = queued
        for name in ("schedule", "describe") if queued else ("set_pod", "remove_pod", "take_turn"):
            setattr(self, name, getattr(target, name))

    def set_member(self, pod: PodInfo) -> None:
        if self.queues(pod):
            self.target.set_member(pod)

    def queues(self, pod: PodInfo) -> bool:
        return self._queued and bool(pod.group)

    @property
    def takes_turns(self) -> bool:
        return not self._queued


class _Owner(Protocol):
    group_schedulers: dict[str, GroupScheduler]


class GroupSlot:
    """A property for one entry of `Scheduler.group_schedulers`. It is None if there is no such entry."""

    def __init__(self, api_group: str) -> None:
        self._api_group = api_group

    def __get__(self, owner: _Owner | None, _type: object = None) -> GroupScheduler | None:
        found = None if owner is None else owner.group_schedulers.get(self._api_group)
        return found.target if isinstance(found, _Adapter) else found

    def __set__(self, owner: _Owner, value: GroupScheduler | None) -> None:
        if value is None:
            owner.group_schedulers.pop(self._api_group, None)
        elif getattr(value, "api_group", ""):
            owner.group_schedulers[self._api_group] = value
        else:
            owner.group_schedulers[self._api_group] = _Adapter(value, queued=self._api_group == KUBERNETES_GANGS)
