"""The ReplicaSet and ReplicationController controller, which the other controllers extend."""

from __future__ import annotations

from functools import cached_property
from typing import TYPE_CHECKING

from msgspec.structs import replace

from scheduler.api.conditions import is_terminal, is_terminating
from scheduler.api.objects import (
    PersistentVolumeClaim,
    Pod,
)
from scheduler.api.owners import controller_of
from scheduler.simulate.admission.create import try_create
from scheduler.simulate.admission.errors import Rejection
from scheduler.simulate.controllers.ownership import Ownership
from scheduler.simulate.controllers.ranking import replica_order
from scheduler.simulate.controllers.templates import as_submitted, matches_template, newest, renamed, with_labels
from scheduler.simulate.findings import Finding, FindingKind, counted
from scheduler.simulate.storage.ephemeral import delete_pod
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Sequence

    from scheduler.simulate.workloads import (
        Workload,
    )
    from scheduler.simulate.world import World

Slot = int | str | None
"""A pod's identity: a StatefulSet ordinal, a Job index, a DaemonSet's node, or None for an interchangeable replica."""


class Controller:
    """Keeps the number of a workload's pods at `replicas`.

    A workload without a `revision` is known only by its pods, one of which serves as its template.
    """

    revision_label = ""
    """The label that holds a pod's revision, or "" if the controller never replaces outdated pods."""

    def __init__(self, world: World, workload: Workload) -> None:
        self.world = world
        self.workload = workload
        self.findings: list[Finding] = []
        self._ownership = world.index(Ownership)

    @property
    def replaces_pods(self) -> bool:
        """Whether an evicted pod gets a replacement."""
        return not self.workload.deleting

    @property
    def loses_pods(self) -> bool:
        """Whether the workload needs an evicted pod, but does not replace it."""
        return False

    def pods(self) -> list[Pod]:
        """Return the workload's pods that are neither finished nor terminating."""
        return [pod for pod in self._ownership.pods(self.workload.key) if not is_terminating(pod)]

    def is_current(self, pod: Pod) -> bool:
        """Return whether the pod was created from the workload's present template."""
        recorded = self._recorded_as_current(pod)
        return matches_template(pod, self.workload.template) if recorded is None else recorded

    def slots(self) -> Sequence[Slot]:
        """Return the slots that should have a pod."""
        return [None] * self.workload.replicas

    def slot_of(self, pod: Pod) -> Slot:
        """Return the slot that a pod fills."""
        del pod
        return None

    def missing(self) -> Sequence[Slot]:
        """Return the slots that need a pod."""
        return self.slots()[len(self.pods()) :]

    def surplus(self) -> list[Pod]:
        """Return the pods to delete."""
        pods = self.pods()
        count = len(pods) - self.workload.replicas
        return self.deletion_order(pods)[:count] if count > 0 else []

    def deletion_order(self, pods: Sequence[Pod]) -> list[Pod]:
        """Return the pods in deletion order."""
        return replica_order(pods, self.world.now)

    def new_pod(self, slot: Slot = None) -> Pod:
        """Return the pod that the controller would submit for a slot."""
        return self._for_slot(self._prototype, slot)

    def replacement(self, pod: Pod) -> Pod:
        """Return the pod that replaces an evicted one, under the same name."""
        if self._keeps_revision(pod):
            return renamed(pod, pod.metadata.name, self.world.uid())
        return self._named(self.new_pod(self.slot_of(pod)), pod.metadata.name)

    def claims(self, pod: Pod) -> list[PersistentVolumeClaim]:
        """Return the claims to create before a new pod."""
        del pod
        return []

    def create(self, slot: Slot = None) -> Pod | Rejection:
        """Create a pod with its claims. Raises AdmissionError if a manifest's template is invalid."""
        return self._submit(self.new_pod(slot))

    def create_like(self, pod: Pod) -> Pod | Rejection:
        """Create another replica of a pod's revision."""
        return self._submit(self._for_slot(renamed(pod, "", ""), None))

    def adopt(self) -> None:
        """Become the controller of the pods that match the selector and have none."""
        workload = self.workload
        for pod in self._ownership.orphans(workload.namespace, workload.selector) if workload.selector else ():
            if self._can_adopt(pod):
                owners = (*pod.metadata.owner_references, workload.reference)
                self.world.put(replace(pod, metadata=replace(pod.metadata, owner_references=owners)))

    def sync(self) -> None:
        """Delete surplus pods, create missing ones, and register a rollout if any are outdated."""
        self._scale()
        if self.revision_label:
            self._register_rollout()

    def report(self, kind: FindingKind, message: str, pods: int = 0) -> None:
        """Record a finding about the workload."""
        self.findings.append(Finding(kind, self.workload.title, message, pods))

    def _scale(self) -> None:
        for pod in self.surplus():
            self._delete(pod)
        missing = self.missing()
        for done, slot in enumerate(missing):
            if isinstance(result := self.create(slot), Rejection):
                self._never_created(len(missing) - done, result.message)
                break

    def _never_created(self, count: int, reason: str) -> None:
        self.report(FindingKind.NOT_CREATED, f"{counted(count, 'pod')} would never be created: {reason}", count)

    def _register_rollout(self) -> None:
        workload, pods = self.workload, self.pods()
        outdated = sum(not self.is_current(pod) for pod in pods)
        if not outdated:
            if any(self._recorded_as_current(pod) is None for pod in pods):
                message = (
                    "the input lacks its running template; its pods resemble the manifest, so no rollout is assumed"
                )
                self.report(FindingKind.NOT_SIMULATED, message)
            elif workload.stored and pods and not any(matches_template(pod, workload.template) for pod in pods):
                message = "its pods differ from its stored template, as after a webhook; no rollout is assumed"
                self.report(FindingKind.NOTE, message)
        elif workload.paused or workload.strategy.type == "OnDelete":
            reason = "it is paused" if workload.paused else "its update strategy is OnDelete"
            self.report(FindingKind.NOTE, f"its pods keep their old template, because {reason}", outdated)
        else:
            self.world.rollouts[workload.key] = workload

    def _recorded_as_current(self, pod: Pod) -> bool | None:
        """Return whether the pod is up to date, or None if the input does not record it."""
        workload, labels = self.workload, pod.metadata.labels
        if not workload.revision or labels.get(self.revision_label) == workload.revision:
            return True
        if workload.revision_labels:
            return workload.revision_labels.items() <= labels.items()
        if workload.changed:
            return False
        return True if workload.stored and self.revision_label else None

    def _vacant_slots(self) -> list[Slot]:
        """Return the slots that have no pod, not even a terminating one."""
        taken = {self.slot_of(pod) for pod in self._ownership.pods(self.workload.key)}
        return [slot for slot in self.slots() if slot not in taken]

    @cached_property
    def _prototype(self) -> Pod:
        """The pod that new ones copy. A stored pod is preferred, since it shows what webhooks add to the template."""
        workload = self.workload
        if not workload.revision:
            return renamed(workload.template, workload.template.metadata.name, "")
        stored = newest(pod for pod in self.pods() if pod.metadata.creation_timestamp and self.is_current(pod))
        if stored is None:
            return self._from_template()
        return as_submitted(renamed(stored, stored.metadata.name, ""), workload.template)

    def _from_template(self) -> Pod:
        workload = self.workload
        labels = {self.revision_label: workload.revision} if self.revision_label else {}
        return with_labels(workload.pod("", ""), labels | workload.revision_labels)

    def _for_slot(self, pod: Pod, slot: Slot) -> Pod:
        del slot
        owner = controller_of(pod.metadata) or self.workload.reference
        stem = owner.name.removesuffix(f"-{self.workload.revision}")
        return self._named(pod, self.world.free_name(Pod, self.workload.namespace, f"{stem}-new"))

    def _named(self, pod: Pod, name: str) -> Pod:
        return replace(pod, metadata=replace(pod.metadata, name=name, uid=self.world.uid()))

    def _submit(self, pod: Pod) -> Pod | Rejection:
        strict = bool(self.workload.revision) and not self.workload.stored
        for result in [try_create(self.world, claim, strict=strict) for claim in self.claims(pod)]:
            if isinstance(result, Rejection):
                return result
        created = try_create(self.world, pod, strict=strict)
        self._ownership.created += isinstance(created, Pod)
        return created

    def _release_name(self, pod: Pod) -> Rejection | None:
        """Delete a finished pod that has the new pod's name. Return the rejection if an unfinished one has it."""
        if (existing := self.world.pods.get(key_of(pod))) is None:
            return None
        if not is_terminal(existing):
            return Rejection(f'pods "{pod.metadata.name}" already exists', self.workload.kind)
        delete_pod(self.world, existing)
        return None

    def _delete(self, pod: Pod) -> None:
        delete_pod(self.world, pod)

    def _can_adopt(self, pod: Pod) -> bool:
        del pod
        return True

    def _keeps_revision(self, pod: Pod) -> bool:
        return self.is_current(pod)
