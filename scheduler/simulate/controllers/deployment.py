"""The Deployment controller (pkg/controller/deployment), up to the start of a rollout."""

from __future__ import annotations

from functools import cached_property

from msgspec.structs import replace

from scheduler.api.objects import (
    LabelSelector,
    ObjectMeta,
    Pod,
    ReplicaSet,
    SelectingSpec,
)
from scheduler.api.owners import controller_of
from scheduler.simulate.controllers.base import Controller, Slot
from scheduler.simulate.controllers.templates import newest, renamed, with_labels
from scheduler.simulate.findings import FindingKind
from scheduler.simulate.revision import (
    TEMPLATE_HASH,
)
from scheduler.simulate.workloads import (
    REPLICA_SET,
)


class DeploymentController(Controller):
    """Creates a ReplicaSet for the template and scales it."""

    revision_label = TEMPLATE_HASH

    def sync(self) -> None:
        """Scale the Deployment, unless a rollout has to do that."""
        self._register_rollout()
        had_pods = self._ownership.has_had_pods(self.workload.key)  # Then it has a ReplicaSet, which is not paused.
        if self.workload.key in self.world.rollouts:
            self._ensure_replica_set(self._prototype)
        elif self.workload.paused and self._paused_prototype is None and not had_pods:
            self.report(FindingKind.NOTE, "it is paused, so it creates no pods")
        else:
            self._scale()

    def new_pod(self, slot: Slot = None) -> Pod:
        """Return the next replica, and create its ReplicaSet if needed."""
        pod = (self._paused_prototype if self.workload.paused else None) or self._prototype
        self._ensure_replica_set(pod)
        return self._for_slot(pod, slot)

    def adopt(self) -> None:
        """Do nothing: a Deployment's ReplicaSets select only pods with their hash."""

    def _keeps_revision(self, pod: Pod) -> bool:
        del pod  # Its own ReplicaSet replaces it.
        return True

    def _recorded_as_current(self, pod: Pod) -> bool | None:
        replica_set = self._ownership.workload(self._ownership.owners(pod)[0])
        if replica_set is not None and replica_set.kind == REPLICA_SET and self.workload.revision:
            return replica_set.revision == self.workload.revision
        return super()._recorded_as_current(pod)

    @cached_property
    def _paused_prototype(self) -> Pod | None:
        """A pod of the ReplicaSet that is scaled while the Deployment is paused, or None if there is none."""
        if (latest := newest(self.pods())) is not None:
            return renamed(latest, "", "")
        sets = sorted(
            self._ownership.children(self.workload.key), key=lambda each: each.revision == self.workload.revision
        )
        return sets[-1].pod("", "") if sets else None

    def _from_template(self) -> Pod:
        workload = self.workload
        for replica_set in self._ownership.children(workload.key):
            if replica_set.revision == workload.revision:
                return replica_set.pod("", "")
        digest = workload.revision
        owner = replace(
            workload.reference, kind=REPLICA_SET, name=f"{workload.name}-{digest}", uid=f"{workload.uid}-{digest}"
        )
        if (latest := newest(filter(self.is_current, self.pods()))) is not None:
            digest, owner = latest.metadata.labels.get(TEMPLATE_HASH, ""), controller_of(latest.metadata) or owner
        pod = with_labels(workload.pod("", ""), {TEMPLATE_HASH: digest} if digest else {})
        return replace(pod, metadata=replace(pod.metadata, owner_references=(owner,)))

    def _ensure_replica_set(self, pod: Pod) -> None:
        workload, owner, labels = self.workload, controller_of(pod.metadata), pod.metadata.labels
        if owner is None or owner.kind != REPLICA_SET or (workload.namespace, owner.name) in self.world.of(ReplicaSet):
            return
        selector = workload.selector or LabelSelector(
            match_labels=workload.template.metadata.labels if workload.revision else {}
        )
        if TEMPLATE_HASH in labels:
            selector = replace(selector, match_labels={**selector.match_labels, TEMPLATE_HASH: labels[TEMPLATE_HASH]})
        metadata = ObjectMeta(
            name=owner.name,
            namespace=workload.namespace,
            uid=owner.uid,
            labels=labels,
            annotations=workload.annotations,
            owner_references=(workload.reference,),
        )
        self.world.put(ReplicaSet(metadata=metadata, spec=SelectingSpec(selector=selector)))
