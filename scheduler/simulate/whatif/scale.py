"""Scales workloads, and prepares a world for what-if changes."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.simulate.admission.create import admit_input
from scheduler.simulate.controllers.ownership import Ownership
from scheduler.simulate.controllers.reconcile import check_limits, controller_for, reconcile
from scheduler.simulate.controllers.templates import newest
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.workloads import DEPLOYMENT, STATEFUL_SET, Workload
from scheduler.simulate.world import ChangeError, near

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.simulate.world import World

KINDS: Final = {
    "deployment": DEPLOYMENT,
    "deployments": DEPLOYMENT,
    "deploy": DEPLOYMENT,
    "statefulset": STATEFUL_SET,
    "statefulsets": STATEFUL_SET,
    "sts": STATEFUL_SET,
    "replicaset": "ReplicaSet",
    "replicasets": "ReplicaSet",
    "rs": "ReplicaSet",
    "replicationcontroller": "ReplicationController",
    "replicationcontrollers": "ReplicationController",
    "rc": "ReplicationController",
    "job": "Job",
    "jobs": "Job",
}
"""What workloads that can be scaled are called on the command line."""


class Scale(msgspec.Struct, frozen=True):
    """A workload with so many pods. Without a namespace it is the one in "default", or the only one of its name.

    More pods are like the newest one there is, or else as the template says. Fewer: those go that the workload's
    controller would delete.
    """

    kind: str
    namespace: str
    name: str
    replicas: int

    def apply(self, world: World) -> str:
        """Add or remove pods."""
        if self.replicas < 0:
            raise ChangeError(f"{self.kind} {self.name} can't have {self.replicas} pods")
        ownership = world.index(Ownership)
        key = (self.kind, *self._key(ownership.names(self.kind)))
        workload = known = ownership.workload(key)
        if workload is None:
            like = newest(ownership.pods(key))
            assert like is not None  # a workload is known by its pods or by its template
            workload = Workload(*key, "/".join(key), 0, "", like)
        controller = controller_for(world, workload.scaled(self.replicas))
        check_limits(world, [controller])
        before = len(controller.pods())
        if known is not None:
            ownership.put(controller.workload)
        if workload.owner == DEPLOYMENT and ownership.workload((DEPLOYMENT, key[1], workload.owner_name)):
            message = f"its Deployment would undo the scaling; scale deployment/{workload.owner_name} instead"
            world.findings.append(Finding(FindingKind.NOT_SIMULATED, workload.title, message))
        elif known is None or workload.owner == DEPLOYMENT:
            controller.sync()
            world.findings += controller.findings
        elif controller.workload.replicas < self.replicas and not workload.paused:
            message = f"its remaining completions limit its pods to {controller.workload.replicas}"
            world.findings.append(Finding(FindingKind.NOTE, workload.title, message))
        reconcile(world)
        return f"scaled {workload.title} from {before} to {self.replicas}"

    def _key(self, known: Sequence[tuple[str, str]]) -> tuple[str, str]:
        names = sorted(set(known))
        if self.namespace:
            if (self.namespace, self.name) in names:
                return self.namespace, self.name
            wanted = f"{self.namespace}/{self.name}"
        else:
            having = [key for key in names if key[1] == self.name]
            if ("default", self.name) in having:
                return "default", self.name
            if len(having) == 1:
                return having[0]
            if having:
                listed = ", ".join(f"{namespace}/{name}" for namespace, name in having)
                raise ChangeError(f"there are several of {self.kind} {self.name}: {listed}; say which")
            hint = near(self.name, [name for _, name in names])
            raise ChangeError(f"there is no {self.kind} {self.name} with pods or a template{hint}")
        listed = near(wanted, [f"{namespace}/{name}" for namespace, name in names])
        raise ChangeError(f"there is no {self.kind} {wanted} with pods or a template{listed}")


def make_missing_pods(world: World) -> list[str]:
    """Admit a new world's objects and run the controllers. Return a sentence for each workload that changed.

    Raises AdmissionError and ChangeError.
    """
    admit_input(world)
    return reconcile(world)
