"""Scales workloads, and prepares a world for what-if changes."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import msgspec

from scheduler.api.unsupported import refusal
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
"""The scalable workload kinds, by their names on the command line."""


class Scale(msgspec.Struct, frozen=True):
    """Scales a workload. Without a namespace, it selects the one in "default", or else the only one with the name.

    New pods copy the newest existing pod, or else the template. Scaling down deletes the pods that the workload's
    controller would delete.
    """

    kind: str
    namespace: str
    name: str
    replicas: int

    def apply(self, world: World) -> str:
        """Scale the workload, creating or deleting pods."""
        if self.replicas < 0:
            raise ChangeError(
                f"cannot scale {self.kind} {self.name} to {self.replicas} pods; the number must not be negative"
            )
        ownership = world.index(Ownership)
        key = (self.kind, *self.find(ownership.names(self.kind)))
        workload = known = ownership.workload(key)
        if workload is None:
            latest = newest(ownership.pods(key))
            assert latest is not None  # a workload is known by its pods or by its template
            workload = Workload(*key, "/".join(key), 0, "", latest)
        if workload.unsupported:
            raise ChangeError(f"cannot scale {workload.title}: {refusal('it', workload.unsupported)}")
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

    def find(self, known: Sequence[tuple[str, str]]) -> tuple[str, str]:
        """Return the selected one of the `known` namespaces and names. Raises ChangeError."""
        names = sorted(set(known))
        if self.namespace:
            if (self.namespace, self.name) in names:
                return self.namespace, self.name
            wanted = f"{self.namespace}/{self.name}"
        else:
            same_name = [key for key in names if key[1] == self.name]
            if ("default", self.name) in same_name:
                return "default", self.name
            if len(same_name) == 1:
                return same_name[0]
            if same_name:
                listed = ", ".join(f"{namespace}/{name}" for namespace, name in same_name)
                raise ChangeError(
                    f"{self.kind} {self.name} exists in several namespaces: {listed}; specify the namespace"
                )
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
