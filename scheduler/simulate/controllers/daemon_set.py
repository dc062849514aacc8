"""The DaemonSet controller (pkg/controller/daemon), up to the start of a rollout."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.daemon_sets import daemon_tolerations
from scheduler.api.nodeaffinity import required_node_affinity
from scheduler.api.objects import (
    Node,
    Pod,
)
from scheduler.api.pinning import pin_of, pinned_to
from scheduler.api.tolerations import FILTERED_EFFECTS, NO_EXECUTE, find_untolerated
from scheduler.simulate.controllers.base import Controller, Slot
from scheduler.simulate.controllers.templates import with_labels
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.revision import (
    REVISION_HASH,
    TEMPLATE_GENERATION,
)

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.simulate.workloads import (
        Workload,
    )
    from scheduler.simulate.world import World


class DaemonSetController(Controller):
    """Keeps one pod on each eligible node."""

    revision_label = REVISION_HASH

    def __init__(self, world: World, workload: Workload) -> None:
        super().__init__(world, workload)
        spec = workload.template.spec
        self._affinity = required_node_affinity(spec.node_selector, spec.affinity)
        self._tolerations = daemon_tolerations(workload.template)

    def sync(self) -> None:
        """Create and delete pods, and note a manifest that selects no node."""
        super().sync()
        if not (self.workload.stored or self.pods() or self.slots()):
            message = "no node is eligible; check its node selector, affinity and tolerations"
            self.findings.append(Finding(FindingKind.NOTE, self.workload.title, message))

    def is_eligible(self, node: Node, *, running: bool = False) -> bool:
        """Return whether the node should get a pod, or may keep a `running` one."""
        name, effects = node.metadata.name, (NO_EXECUTE,) if running else FILTERED_EFFECTS
        return (
            self.workload.template.spec.node_name in ("", name)
            and self._affinity.matches(node.metadata.labels, name)
            and find_untolerated(node.spec.taints, self._tolerations, effects) is None
        )

    def slots(self) -> list[str]:
        """Return the names of the eligible nodes."""
        return [node.metadata.name for node in self.world.nodes.values() if self.is_eligible(node)]

    def slot_of(self, pod: Pod) -> str:
        """Return the node that the pod runs on or waits for."""
        return target_node(pod)

    def missing(self) -> Sequence[Slot]:
        """Return the eligible nodes without a pod."""
        return self._vacant_slots()

    def surplus(self) -> list[Pod]:
        """Return the pods of missing or ineligible nodes, and all but the oldest of a revision on each node."""
        surplus, seen = [], set()
        for pod in sorted(self.pods(), key=lambda pod: (not pod.spec.node_name, pod.metadata.creation_timestamp or "")):
            name = target_node(pod)
            node, identity = self.world.nodes.get(("", name)), (name, pod.metadata.labels.get(REVISION_HASH))
            stays = bool(pod.spec.node_name) if node is None else self.is_eligible(node, running=True)
            if name and (not stays or identity in seen):
                surplus.append(pod)
            seen.add(identity)
        return surplus

    def _from_template(self) -> Pod:
        pod = with_labels(super()._from_template(), {TEMPLATE_GENERATION: "1"} | self.workload.revision_labels)
        return replace(pod, spec=replace(pod.spec, tolerations=self._tolerations))

    def _for_slot(self, pod: Pod, slot: Slot) -> Pod:
        namespace, name = self.workload.namespace, f"{self.workload.name}-{slot}"
        if (namespace, name) in self.world.pods:
            name = self.world.free_name(Pod, namespace, name)
        affinity = pod.spec.affinity
        if affinity is not None and affinity.node_affinity is not None:
            # The node's name replaces all required terms.
            preferred = replace(affinity.node_affinity, required_during_scheduling_ignored_during_execution=None)
            pod = replace(pod, spec=replace(pod.spec, affinity=replace(affinity, node_affinity=preferred)))
        return pinned_to(self._named(pod, name), str(slot))


def target_node(pod: Pod) -> str:
    """Return the node that a DaemonSet's pod is bound or pinned to, or ""."""
    return pod.spec.node_name or pin_of(pod.spec.affinity)
