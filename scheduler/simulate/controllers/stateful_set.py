"""The StatefulSet controller (pkg/controller/statefulset), up to the start of a rollout."""

from __future__ import annotations

import itertools
import re
from functools import cached_property
from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.conditions import find_condition
from scheduler.api.objects import (
    LabelSelector,
    ObjectMeta,
    PersistentVolumeClaim,
    PersistentVolumeClaimStatus,
    PersistentVolumeClaimVolumeSource,
    Pod,
    Volume,
)
from scheduler.simulate.admission.errors import Rejection
from scheduler.simulate.controllers.base import Controller, Slot
from scheduler.simulate.controllers.templates import newest, renamed, with_labels
from scheduler.simulate.findings import FindingKind
from scheduler.simulate.revision import (
    REVISION_HASH,
)
from scheduler.simulate.workloads import (
    STATEFUL_SET,
)
from scheduler.simulate.world import key_of

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping, Sequence

_ORDINAL: Final = re.compile(r"(.*)-([0-9]{1,10})")
_POD_NAME: Final = "statefulset.kubernetes.io/pod-name"
_POD_INDEX: Final = "apps.kubernetes.io/pod-index"


class StatefulSetController(Controller):
    """Keeps one pod, with its own claims, for each ordinal."""

    revision_label = REVISION_HASH

    def slots(self) -> range:
        """Return the ordinals."""
        return range(self.workload.first_ordinal, self.workload.first_ordinal + self.workload.replicas)

    def slot_of(self, pod: Pod) -> int:
        """Return the pod's ordinal, or -1."""
        match = _ORDINAL.fullmatch(pod.metadata.name)
        return int(match[2]) if match is not None else -1

    def missing(self) -> Sequence[Slot]:
        """Return the ordinals without a pod. Without a template, return only enough to reach the replica count."""
        vacant = self._vacant_slots()
        return vacant if self.workload.revision else vacant[: len(super().missing())]

    def surplus(self) -> list[Pod]:
        """Return the pods outside the range of ordinals."""
        if not self.workload.revision:
            return super().surplus()
        if self._first_unready is not None:
            return []
        return [pod for pod in self.pods() if self.slot_of(pod) not in self.slots()]

    def deletion_order(self, pods: Sequence[Pod]) -> list[Pod]:
        """Sort pods by descending ordinal."""
        return sorted(pods, key=self.slot_of, reverse=True)

    def new_pod(self, slot: Slot = None) -> Pod:
        """Return the pod of an ordinal. Below the partition it has the old revision."""
        if int(slot or 0) < self._partition and (old := self._outdated) is not None:
            return self._for_slot(renamed(old, old.metadata.name, ""), slot)
        return super().new_pod(slot)

    def claims(self, pod: Pod) -> list[PersistentVolumeClaim]:
        """Return the pod's claims that do not exist yet."""
        return [claim for claim in self._claims_of(pod) if key_of(claim) not in self.world.of(PersistentVolumeClaim)]

    def sync(self) -> None:
        """Scale the StatefulSet, and record which new pods wait for their predecessors."""
        super().sync()
        pods = self.pods()
        if (unready := self._first_unready) is not None and any(self.slot_of(pod) not in self.slots() for pod in pods):
            self.report(FindingKind.NOTE, f"it does not scale down until {unready.metadata.name} is ready")
        if self.workload.ordered:
            pending = sorted((pod for pod in pods if not pod.spec.node_name or pod is unready), key=self.slot_of)
            for before, pod in itertools.pairwise(pending):
                if not (pod.metadata.creation_timestamp or pod.spec.node_name):
                    self.world.waits_for[key_of(pod)] = key_of(before)

    @property
    def _partition(self) -> int:
        return self.workload.first_ordinal + self.workload.strategy.rolling_update.partition

    @cached_property
    def _outdated(self) -> Pod | None:
        return newest(pod for pod in self.pods() if not self.is_current(pod))

    @cached_property
    def _first_unready(self) -> Pod | None:
        """The first replica that reports not being ready, if that blocks the controller."""
        pods = [pod for pod in self.pods() if self.workload.ordered and self.slot_of(pod) in self.slots()]
        unready = (pod for pod in pods if (ready := find_condition(pod, "Ready")) and ready.status != "True")
        return min(unready, key=self.slot_of, default=None)

    @cached_property
    def _claim_templates(self) -> dict[str, PersistentVolumeClaim]:
        """The claim templates by volume name, inferred from a pod's claims if only pods are known."""
        if self.workload.revision:
            return {claim.metadata.name: claim for claim in self.workload.claims}
        sample, templates = self.workload.template, {}
        for volume in sample.spec.volumes:
            name = volume.persistent_volume_claim.claim_name if volume.persistent_volume_claim else ""
            claim = self.world.of(PersistentVolumeClaim).get((self.workload.namespace, name))
            if claim is not None and name.endswith(suffix := f"-{sample.metadata.name}"):
                metadata = ObjectMeta(
                    name=name.removesuffix(suffix), namespace=self.workload.namespace, labels=claim.metadata.labels
                )
                templates[volume.name] = replace(claim, metadata=metadata, spec=replace(claim.spec, volume_name=""))
        return templates

    def _claims_of(self, pod: Pod) -> Iterator[PersistentVolumeClaim]:
        selected = (self.workload.selector or LabelSelector()).match_labels
        return claims_for(pod, self._claim_templates.values(), selected)

    def _for_slot(self, pod: Pod, slot: Slot) -> Pod:
        name = f"{self.workload.name}-{slot}"
        pod = with_labels(self._named(pod, name), {_POD_NAME: name, _POD_INDEX: str(slot)})
        return with_claim_volumes(pod, self._claim_templates)

    def _submit(self, pod: Pod) -> Pod | Rejection:
        if (unready := self._first_unready) is not None and self.slot_of(unready) < self.slot_of(pod):
            return Rejection(f"OrderedReady waits for {unready.metadata.name}, which is not ready", STATEFUL_SET)
        return self._release_name(pod) or super()._submit(pod)

    def _delete(self, pod: Pod) -> None:
        super()._delete(pod)
        for wanted in self._claims_of(pod) if self.workload.deletes_claims else ():
            if (claim := self.world.of(PersistentVolumeClaim).get(key_of(wanted))) is not None:
                self.world.drop(claim)

    def _can_adopt(self, pod: Pod) -> bool:
        return pod.metadata.name == f"{self.workload.name}-{self.slot_of(pod)}"

    def _keeps_revision(self, pod: Pod) -> bool:
        return self.slot_of(pod) < self._partition or self.is_current(pod)


def claims_for(
    pod: Pod, templates: Iterable[PersistentVolumeClaim], labels: dict[str, str]
) -> Iterator[PersistentVolumeClaim]:
    """Yield a pod's own claim for each template, with these labels added."""
    for claim in templates:
        meta = claim.metadata
        meta = replace(meta, name=f"{meta.name}-{pod.metadata.name}", uid="", labels=meta.labels | labels)
        yield replace(claim, metadata=meta, status=PersistentVolumeClaimStatus(phase="Pending"))


def with_claim_volumes(pod: Pod, templates: Mapping[str, PersistentVolumeClaim]) -> Pod:
    """Return the pod with a volume for each of its own claims. `templates` are keyed by volume name."""
    names = {volume: f"{claim.metadata.name}-{pod.metadata.name}" for volume, claim in templates.items()}
    volumes = [
        Volume(name=volume, persistent_volume_claim=PersistentVolumeClaimVolumeSource(claim_name=name))
        for volume, name in names.items()
    ]
    volumes += [volume for volume in pod.spec.volumes if volume.name not in templates]
    return replace(pod, spec=replace(pod.spec, volumes=tuple(volumes)))
