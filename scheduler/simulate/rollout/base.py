"""The state and operations that the rollouts of all kinds share."""

from __future__ import annotations

from abc import ABC, abstractmethod
from typing import TYPE_CHECKING, Any

from scheduler.api.conditions import is_terminating
from scheduler.api.objects import Pod
from scheduler.simulate.admission.errors import Rejection
from scheduler.simulate.controllers.ownership import Ownership
from scheduler.simulate.controllers.reconcile import controller_for
from scheduler.simulate.rollout.availability import PodSet, scaled
from scheduler.simulate.storage.ephemeral import delete_pod
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.simulate.workloads import Workload
    from scheduler.simulate.world import Key, World


class _Members:
    """A world index that passes each change of a pod to its rollout."""

    def __init__(self, _world: World) -> None:
        self.by_key: dict[Key, tuple[Rollout, PodSet]] = {}

    def changed(self, old: Any, new: Any) -> None:
        if not isinstance(old, Pod) or (member := self.by_key.get(key_of(old))) is None:
            return
        rollout, pods = member
        if new is None:
            del self.by_key[key_of(old)]
            pods.discard(old.metadata.name)
            rollout.pod_removed(old)
        else:
            pods.put(new)


class Rollout(ABC):
    """Replaces a workload's `old` pods with `new` ones. `new` also has the pods that a partition exempts.

    `rejection` is admission's message if it rejected the latest pod. `deleted` lists the pods that the rollout deleted.
    """

    def __init__(self, world: World, workload: Workload) -> None:
        self.workload = workload
        self.wanted = workload.replicas
        self.old, self.new = PodSet(), PodSet()
        self.rejection = ""
        self.deleted: list[Key] = []
        self._world = world
        self._controller = controller_for(world, workload)
        self._delete(filter(is_terminating, world.index(Ownership).pods(workload.key)))
        for pod in self._controller.pods():
            self._track(pod, self.old if self._is_outdated(pod) else self.new)

    @property
    def is_complete(self) -> bool:
        """Whether no old pod is left and all wanted pods are available."""
        return not self.old and not self.new.unavailable and len(self.new) >= self.wanted

    @property
    @abstractmethod
    def limits(self) -> str:
        """The strategy's resolved parameters, for messages."""

    @abstractmethod
    def step(self) -> bool:
        """Create or delete the pods that the strategy allows now. Return whether there were any."""

    @abstractmethod
    def pod_removed(self, pod: Pod) -> None:
        """Account for a pod that the rollout deleted or the scheduler preempted."""

    def replace(self, pod: Pod) -> None:  # noqa: B027
        """Recreate an evicted pod. By default, `pod_removed` has queued its slot for the next step."""

    def _is_outdated(self, pod: Pod) -> bool:
        return not self._controller.is_current(pod)

    def _resolve(self, surge: int | str, unavailable: int | str, *, round_up: bool) -> tuple[int, int]:
        """Return maxSurge and maxUnavailable as counts.

        The arguments are defaults; `round_up` is for maxUnavailable.
        """
        given = self.workload.strategy.rolling_update
        surge = scaled(surge if given.max_surge is None else given.max_surge, self.wanted)
        unavailable = unavailable if given.max_unavailable is None else given.max_unavailable
        return surge, max(scaled(unavailable, self.wanted, round_up=round_up), 0 if surge else 1)

    def _track(self, created: Pod | Rejection, pods: PodSet) -> bool:
        """Add the result of a create request to a set. Return False if it is a rejection."""
        if isinstance(created, Rejection):
            self.rejection = created.message
            return False
        self.rejection = ""
        pods.put(created)
        self._world.index(_Members).by_key[key_of(created)] = self, pods
        return True

    def _delete(self, pods: Iterable[Pod]) -> bool:
        """Delete pods and return whether there were any."""
        pods = list(pods)
        for pod in pods:
            delete_pod(self._world, pod)
        self.deleted += map(key_of, pods)
        return bool(pods)

    def _take(self, order: list[Pod], count: int) -> list[Pod]:
        """Pop up to `count` pods from the end of `order`, skipping those that no longer exist."""
        taken: list[Pod] = []
        while order and len(taken) < count:
            if (pod := self.old.pods.get(order.pop().metadata.name)) is not None:
                taken.append(pod)
        return taken
