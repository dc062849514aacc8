"""Rolls out a Deployment (pkg/controller/deployment/rolling.go and recreate.go)."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from scheduler.api.owners import controller_of
from scheduler.simulate.admission.create import try_create
from scheduler.simulate.controllers.removal import Owners
from scheduler.simulate.rollout.base import Rollout

if TYPE_CHECKING:
    from scheduler.api.objects import Pod
    from scheduler.simulate.workloads import Workload
    from scheduler.simulate.world import World

_RANKINGS: Final = 16
"""Old pods are ranked again once 1/_RANKINGS of the pods are deleted. Ranking at every step would be quadratic."""


class DeploymentRollout(Rollout):
    """Scales the new ReplicaSet up within maxSurge, and the old ones down within maxUnavailable."""

    def __init__(self, world: World, workload: Workload) -> None:
        super().__init__(world, workload)
        self._recreates = workload.strategy.type == "Recreate"
        self._surge, self._unavailable = self._resolve("25%", "25%", round_up=False)
        self._scaled = False
        self._order: list[Pod] = []
        self._removed_since_ranking = 0

    @property
    def limits(self) -> str:
        """The strategy's resolved parameters, for messages."""
        return "Recreate" if self._recreates else f"maxSurge {self._surge}, maxUnavailable {self._unavailable}"

    def step(self) -> bool:
        """Create pods, or else delete some: surge pods are scheduled while the old ones still terminate."""
        if self._recreates and self._delete(self.old.pods.values()):
            return True
        return self._apply_replicas() or self._scale_up() or self._scale_down()

    def pod_removed(self, pod: Pod) -> None:  # noqa: ARG002
        """Count the removal, since it changes the rank of other pods."""
        self._removed_since_ranking += 1

    def replace(self, pod: Pod) -> None:
        """Recreate an evicted pod in its own ReplicaSet."""
        if (successor := Owners(self._world).successor(pod)) is not None:
            pods = self.old if self._is_outdated(pod) else self.new
            self._track(try_create(self._world, successor, strict=False), pods)
            self._order = []

    def _apply_replicas(self) -> bool:
        """Apply a changed replica count once. A sole old ReplicaSet is scaled before the new one gets pods."""
        if self._scaled:
            return False
        self._scaled = True
        owners = {controller_of(pod.metadata) for pod in self.old.pods.values()}
        pods = self.old if len(owners) == 1 and not self.new else self.new
        before = len(pods)
        ranked = self._controller.deletion_order(list(pods.pods.values()))
        self._delete(ranked[: max(before - self.wanted, 0)])
        while pods is self.old and len(pods) < self.wanted:
            if not self._track(self._controller.create_like(ranked[0]), pods):
                break
        return len(pods) != before

    def _scale_up(self) -> bool:
        before = len(self.new)
        for _ in range(before, min(self.wanted, self.wanted + self._surge - len(self.old))):
            if not self._track(self._controller.create(), self.new):
                break
        return len(self.new) > before

    def _scale_down(self) -> bool:
        spare = min(len(self.old), len(self.old) + self.new.available - (self.wanted - self._unavailable))
        if spare <= 0:
            return False
        if self._removed_since_ranking * _RANKINGS >= len(self.old) + len(self.new) or not self._order:
            # New pods are included because they count towards the pods that share a node.
            self._order = self._controller.deletion_order([*self.old.pods.values(), *self.new.pods.values()])[::-1]
            self._removed_since_ranking = 0
        return self._delete(self._take(self._order, spare))
