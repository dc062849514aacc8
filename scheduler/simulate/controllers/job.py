"""The Job controller (pkg/controller/job): the pods that a Job runs at once."""

from __future__ import annotations

from itertools import islice
from typing import TYPE_CHECKING, Final
from uuid import NAMESPACE_URL, uuid5

from msgspec.structs import replace

from scheduler.simulate.controllers.base import Controller, Slot
from scheduler.simulate.controllers.ranking import job_order
from scheduler.simulate.controllers.templates import with_labels
from scheduler.simulate.findings import Finding, FindingKind
from scheduler.simulate.revision import (
    JOB_NAME_LABELS,
    JOB_UID_LABELS,
)

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from scheduler.api.objects import (
        Pod,
    )

COMPLETION_INDEX: Final = "batch.kubernetes.io/job-completion-index"


class JobController(Controller):
    """Runs up to `parallelism` pods for the remaining completions."""

    @property
    def replaces_pods(self) -> bool:
        """Whether the Job still starts pods."""
        return super().replaces_pods and not (self.workload.progress.finished or self._is_winding_down)

    def sync(self) -> None:
        """Scale the Job, unless it has finished or has another controller."""
        if self.workload.progress.finished:
            return
        if self.workload.external:
            missing = max(self.workload.replicas - len(self.pods()), 0)
            message = "spec.managedBy leaves its pods to another controller"
            self.findings.append(
                Finding(FindingKind.NOT_SIMULATED, self.workload.title, message, missing, hides_pods=missing > 0)
            )
            return
        if self.workload.paused:
            self.report(FindingKind.NOTE, "it is suspended, so it has no pods")
        super().sync()

    def slot_of(self, pod: Pod) -> int | None:
        """Return the pod's completion index, or None."""
        text = pod.metadata.annotations.get(COMPLETION_INDEX) or pod.metadata.labels.get(COMPLETION_INDEX, "")
        return int(text[:18]) if text.isdecimal() else None

    def missing(self) -> Sequence[Slot]:
        """Return a slot for each pod to start; for an Indexed Job, the lowest open indexes."""
        if self._is_winding_down:
            return []
        slots = super().missing()
        if not self.workload.indexed:
            return slots
        active = {self.slot_of(pod) for pod in self.pods()}
        return list(islice((index for index in self._open_indexes() if index not in active), len(slots)))

    def surplus(self) -> list[Pod]:
        """Return the pods beyond `parallelism` or the last index."""
        if self._is_winding_down:
            return []
        return super().surplus() or [pod for pod in self.pods() if not self._in_range(pod)]

    def deletion_order(self, pods: Sequence[Pod]) -> list[Pod]:
        """Return the pods in deletion order, starting with those whose index is out of range."""
        return sorted(job_order(pods), key=self._in_range)

    def _in_range(self, pod: Pod) -> bool:
        return not self.workload.indexed or (self.slot_of(pod) or 0) < (self.workload.completions or 0)

    @property
    def _is_winding_down(self) -> bool:
        """Whether a Job without `completions` has had a success, after which it only lets its pods finish."""
        return self.workload.completions is None and self.workload.progress.succeeded > 0 and not self.workload.paused

    def _open_indexes(self) -> Iterator[int]:
        parts = [part.split("-") for part in self.workload.progress.ended_indexes.split(",") if part]
        start, end = 0, self.workload.completions or 0
        for first, last in sorted((int(part[0]), int(part[-1])) for part in parts):
            yield from range(start, min(first, end))
            start = max(start, last + 1)
        yield from range(start, end)

    def _from_template(self) -> Pod:
        pod, job = super()._from_template(), self.workload
        # The UID of a manifest is Kind/namespace/name, which is not a valid label value.
        uid = str(uuid5(NAMESPACE_URL, job.uid)) if "/" in job.uid else job.uid
        generated = dict.fromkeys(JOB_NAME_LABELS, job.name) | dict.fromkeys(JOB_UID_LABELS, uid)
        return pod if job.manual_selector else with_labels(pod, generated | pod.metadata.labels)

    def _for_slot(self, pod: Pod, slot: Slot) -> Pod:
        pod = super()._for_slot(pod, slot)
        if not self.workload.indexed or slot is None:
            return pod
        index, meta = {COMPLETION_INDEX: str(slot)}, pod.metadata
        return replace(pod, metadata=replace(meta, labels=meta.labels | index, annotations=meta.annotations | index))
