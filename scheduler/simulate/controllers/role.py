"""The controller of a role of a described kind, such as a PyTorchJob's workers."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scheduler.api.objects import Pod
from scheduler.simulate.controllers.base import Controller, Slot
from scheduler.simulate.controllers.stateful_set import claims_for, with_claim_volumes
from scheduler.simulate.controllers.templates import with_labels
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.api.objects import PersistentVolumeClaim
    from scheduler.simulate.admission.errors import Rejection
    from scheduler.simulate.workloads import Workload
    from scheduler.simulate.world import World


class RoleController(Controller):
    """Keeps a role's number of interchangeable pods. It never replaces outdated ones."""

    def __init__(self, world: World, workload: Workload) -> None:
        super().__init__(world, workload)
        assert workload.role is not None
        self._role = workload.role

    @property
    def replaces_pods(self) -> bool:
        """Whether an evicted pod gets a replacement."""
        wants_pods = self.workload.replicas > 0 or self.workload.stored
        return super().replaces_pods and self._role.recreates and wants_pods

    @property
    def loses_pods(self) -> bool:
        """Whether the workload needs an evicted pod, but does not replace it."""
        return not (self._role.recreates or self.workload.deleting)

    def missing(self) -> Sequence[Slot]:
        """Return the slots that need a pod. A role that does not recreate pods gets them only once."""
        is_spent = not self._role.recreates and self._ownership.has_had_pods(self.workload.key)
        return [] if is_spent else self._vacancies()

    def surplus(self) -> list[Pod]:
        """Return the pods to delete. An unchanged role keeps extra pods, which a canary or an autoscaler may own."""
        return [] if self.workload.stored else self._extra_pods()

    def adopt(self) -> None:
        """Do nothing: operators do not adopt pods."""

    def _vacancies(self) -> Sequence[Slot]:
        return super().missing()

    def _extra_pods(self) -> list[Pod]:
        return super().surplus()

    def _recorded_as_current(self, pod: Pod) -> bool:
        return not (self.workload.changed and pod.metadata.creation_timestamp)

    def _for_slot(self, pod: Pod, slot: Slot) -> Pod:
        del slot
        namespace, name = self.workload.namespace, self._role.pod_name
        if self.workload.replicas > 1 or (namespace, name) in self.world.pods:
            name = self.world.free_name(Pod, namespace, f"{name}-new")
        return self._named(pod, name)


class NumberedRoleController(RoleController):
    """Keeps one pod, with its own claims, for each index."""

    def slots(self) -> list[int]:
        """Return the indexes whose pod has not succeeded."""
        first, namespace = self.workload.first_ordinal, self.workload.namespace
        indexes = range(first, first + self.workload.replicas)
        pods = (self.world.pods.get((namespace, f"{self._role.pod_name}-{index}")) for index in indexes)
        return [index for index, pod in zip(indexes, pods, strict=True) if not pod or pod.status.phase != "Succeeded"]

    def slot_of(self, pod: Pod) -> int:
        """Return the index at the end of the pod's name, or -1."""
        suffix = pod.metadata.name.rpartition("-")[2]
        return int(suffix[:18]) if suffix.isdecimal() else -1

    def claims(self, pod: Pod) -> list[PersistentVolumeClaim]:
        """Return the pod's claims that do not exist yet."""
        claims = claims_for(pod, self.workload.claims, {})
        return [claim for claim in claims if key_of(claim) not in self.world.of(type(claim))]

    def _vacancies(self) -> Sequence[Slot]:
        return self._vacant_slots()

    def _extra_pods(self) -> list[Pod]:
        slots = set(self.slots())
        return [pod for pod in self.pods() if self.slot_of(pod) not in slots]

    def _for_slot(self, pod: Pod, slot: Slot) -> Pod:
        pod = self._named(pod, f"{self._role.pod_name}-{slot}")
        pod = with_labels(pod, dict.fromkeys(self._role.index_labels, str(slot)))
        return with_claim_volumes(pod, {claim.metadata.name: claim for claim in self.workload.claims})

    def _submit(self, pod: Pod) -> Pod | Rejection:
        return self._release_name(pod) or super()._submit(pod)
