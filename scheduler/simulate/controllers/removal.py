"""Decides what takes the place of a pod that is evicted or loses its node."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.conditions import is_terminating
from scheduler.api.owners import controller_of
from scheduler.api.pinning import pin_of, pinned_to
from scheduler.simulate.controllers.daemon_set import DaemonSetController
from scheduler.simulate.controllers.ownership import Ownership
from scheduler.simulate.controllers.reconcile import controller_for
from scheduler.simulate.controllers.templates import renamed
from scheduler.simulate.finding_log import not_simulated
from scheduler.simulate.workloads import API_VERSIONS, DAEMON_SET, JOB
from scheduler.simulate.world import Removal, key_of

if TYPE_CHECKING:
    from scheduler.api.objects import Pod
    from scheduler.simulate.controllers.base import Controller
    from scheduler.simulate.workloads import Workload, WorkloadKey
    from scheduler.simulate.world import World

MIRROR: Final = "kubernetes.io/config.mirror"
"""The annotation of a mirror pod, which represents a kubelet's static pod."""


def drained_from(pod: Pod) -> str:
    """Return the cause of a removal by a drain."""
    force = "" if controller_of(pod.metadata) else ", which kubectl refuses without --force"
    return f"evicted by the drain of {pod.spec.node_name}{force}"


def restarted_by(pod: Pod) -> str:
    """Return the cause of a removal by an operator that restarts a group of pods."""
    return f"deleted by its operator after the loss of {pod.metadata.name}"


class Owners:
    """Finds the controllers of a world's pods. Use one instance for one batch of removals."""

    def __init__(self, world: World) -> None:
        self._world = world
        self._controllers: dict[WorkloadKey, Controller] = {}

    def workload_of(self, pod: Pod) -> Workload | None:
        """Return the workload that would replace the pod, or None if the input lacks it."""
        return self._world.index(Ownership).workload_of(pod)

    def controller_of(self, pod: Pod) -> Controller | None:
        """Return the controller of the pod's workload, or None."""
        if (workload := self.workload_of(pod)) is None:
            return None
        if workload.key not in self._controllers:
            self._controllers[workload.key] = controller_for(self._world, workload)
        return self._controllers[workload.key]

    def restarted_with(self, pod: Pod) -> list[Pod]:
        """Return the other bound pods that an operator deletes and recreates when this one is removed."""
        return self._world.index(Ownership).restarted_with(pod)

    def title_of(self, pod: Pod) -> str:
        """Return the display name of the pod's workload or owner, or else its own."""
        if (workload := self.workload_of(pod)) is not None:
            return workload.title
        owner, (namespace, name) = controller_of(pod.metadata), key_of(pod)
        return f"Pod {namespace}/{name}" if owner is None else f"{owner.kind} {namespace}/{owner.name}"

    def successor(self, pod: Pod, cause: str = "") -> Pod | None:
        """Return the pod that the owner of a deleted pod submits, under the same name, or None.

        With a `cause`, the removal is recorded in `world.removed`, and a pod without an owner is lost. Without one it
        is hypothetical, and such a pod is copied too.
        """
        if is_terminating(pod):
            return None
        controller = self.controller_of(pod)
        if cause:
            obstacle = self._why_lost(pod, controller)
            self._world.removed[key_of(pod)] = Removal(cause, self.title_of(pod), obstacle, lost=bool(obstacle))
            if obstacle:
                return None
            if controller is not None and controller.workload.kind == JOB and controller.replaces_pods:
                self._world.job_disruptions[controller.workload.key] += 1
        if controller is None:
            return self._on_its_node(pod, renamed(pod, pod.metadata.name, self._world.uid()))
        if not ((controller.replaces_pods or controller.loses_pods) and self._is_eligible(pod, controller)):
            return None
        replacement = controller.replacement(pod)
        if cause and controller.workload.template.spec.scheduling_gates and not replacement.spec.scheduling_gates:
            message = "the scheduling gates of its replacements are assumed to be removed, as those of its pods were"
            not_simulated(self._world, controller.workload.title, message)
        return self._on_its_node(pod, replacement)

    def _why_lost(self, pod: Pod, controller: Controller | None) -> str:
        """Return why nothing takes the pod's place although it is needed, or ""."""
        owner = controller_of(pod.metadata)
        if owner is None and MIRROR not in pod.metadata.annotations:
            return "it has no controller, so nothing recreates it"
        if controller is not None and controller.loses_pods:
            return "its operator does not recreate it"
        if controller is None and owner is not None and owner.kind not in (*API_VERSIONS, "Node"):
            message = "its controller is not simulated; an identical pod is assumed to replace each evicted one"
            not_simulated(self._world, self.title_of(pod), message)
        return ""

    def _is_eligible(self, pod: Pod, controller: Controller) -> bool:
        if not isinstance(controller, DaemonSetController):
            return True
        node = self._world.nodes.get(("", pod.spec.node_name))
        return node is not None and controller.is_eligible(node)

    def _on_its_node(self, old: Pod, new: Pod) -> Pod:
        """Return the replacement with the node that its template or its kind fixes, if any."""
        ownership, owner = self._world.index(Ownership), controller_of(old.metadata)
        workloads = filter(None, map(ownership.workload, ownership.owners(new)))
        node = next((each.template.spec.node_name for each in workloads if each.revision), "")
        if MIRROR in old.metadata.annotations or (owner is not None and owner.kind == "Node"):
            node = old.spec.node_name
        if node:
            return replace(new, spec=replace(new.spec, node_name=node))
        is_daemon = owner is not None and owner.kind == DAEMON_SET
        return pinned_to(new, old.spec.node_name) if is_daemon and not pin_of(new.spec.affinity) else new
