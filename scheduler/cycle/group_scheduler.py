"""How a scheduler of groups shares the scheduling loop."""

from __future__ import annotations

from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence

    from scheduler.api.objects import Pod
    from scheduler.cache.pods import PodInfo
    from scheduler.queue.entry import QueuedPod


class GroupScheduler(Protocol):
    """Decides about whole groups, on the same cluster state as the ordinary profiles."""

    name: str
    """The scheduler name of its pods."""

    def set_pod(self, pod: Pod, info: PodInfo) -> None:
        """Add or update any pod, even a finished one. The cluster state is already up to date."""

    def remove_pod(self, uid: str) -> None:
        """Remove a pod, if it is known."""

    async def take_turn(self) -> None:
        """Do the work that is due, unless the scheduler is paused.

        The loop calls this before each time slice and after `SchedulingQueue.wake`, and runs no attempt meanwhile.
        """


class PodGroupScheduler(Protocol):
    """Schedules kube-scheduler's own pod groups, which share the queue and the profiles with other pods."""

    on_preemption: Callable[[Sequence[QueuedPod], Mapping[str, str], Sequence[PodInfo]], None] | None
    """Called with a preempting group's members, their nominated nodes by UID, and its victims."""

    def set_member(self, pod: PodInfo) -> None:
        """Count a pod that names a group, even a finished one."""

    def schedule(self, queued: QueuedPod) -> None:
        """Run the attempt of a popped group."""

    def describe(self, pod: PodInfo) -> str:
        """Return the state of a member's group, for explanations."""
