"""Runs the admission steps that do not depend on other pods or claims, in the API server's order."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.api.admission import LimitRange, RuntimeClass
from scheduler.api.claims import BETA_CLASS
from scheduler.api.objects import PersistentVolumeClaim, Pod, PriorityClass, StorageClass
from scheduler.api.validation import aggregate
from scheduler.simulate.admission.errors import AdmissionError, ForbiddenError
from scheduler.simulate.admission.label_keys import merge_label_keys
from scheduler.simulate.admission.limit_range import apply_limit_defaults, check_claim_limits, check_pod_limits
from scheduler.simulate.admission.pod_resources import default_pod_resources
from scheduler.simulate.admission.priority import Priorities
from scheduler.simulate.admission.runtime_class import apply_runtime_class
from scheduler.simulate.admission.steps import is_enabled
from scheduler.simulate.admission.tolerations import add_default_tolerations
from scheduler.simulate.admission.validation import claim_problems, label_problems, spec_problems

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence

    from scheduler.api.meta import Model
    from scheduler.api.pod import PodSpec
    from scheduler.simulate.world import World

_DEFAULT_CLASS: Final = (
    "storageclass.kubernetes.io/is-default-class",
    "storageclass.beta.kubernetes.io/is-default-class",
)


class AdmissionPlugins:
    """A World index of the objects that configure admission."""

    def __init__(self, world: World) -> None:
        self._world = world
        self._last: tuple[tuple[str, PodSpec], PodSpec] | None = None
        self._load()

    def changed(self, old: Model | None, new: Model | None) -> None:
        """Reload after a change to the configuration."""
        if isinstance(new or old, LimitRange | PriorityClass | RuntimeClass | StorageClass):
            self._load()

    def admit_pod(self, pod: Pod) -> Pod:
        """Return the pod as it would be stored. Raises AdmissionError and ForbiddenError."""
        key = pod.metadata.namespace, pod.spec
        if self._last is None or self._last[0] != key:  # replicas share one result
            self._last = key, self._admit_spec(pod)
        _forbid(label_problems("metadata.labels", pod.metadata.labels))
        pod = replace(pod, spec=self._last[1])
        return merge_label_keys(pod) if is_enabled("MatchLabelKeys") else pod

    def with_current_priority(self, pod: Pod) -> Pod:
        """Resolve the class of a pod that copies an admitted one again. Raises ForbiddenError."""
        return self._priorities.for_copy(pod) if is_enabled("Priority") else pod

    def admit_claim(self, claim: PersistentVolumeClaim) -> PersistentVolumeClaim:
        """Return the claim as it would be stored. Raises AdmissionError and ForbiddenError."""
        _require_valid(claim, claim_problems(claim))
        for limit_range in self._limit_ranges(claim.metadata.namespace):
            check_claim_limits(claim, limit_range)
        return self.with_default_class(claim)

    def with_default_class(self, claim: PersistentVolumeClaim) -> PersistentVolumeClaim:
        """Give the default StorageClass to a claim without a class. An empty name is an explicit choice."""
        has_class = claim.spec.storage_class_name is not None or BETA_CLASS in claim.metadata.annotations
        if has_class or not is_enabled("DefaultStorageClass"):
            return claim
        return replace(claim, spec=replace(claim.spec, storage_class_name=self._default_class))

    def _load(self) -> None:
        self._last = None
        self._priorities = Priorities(self._world.of(PriorityClass).values())
        self._default_class = _default_class(self._world.of(StorageClass).values())
        self._ranges: dict[str, list[LimitRange]] = {}
        for (namespace, _), limit_range in sorted(self._world.of(LimitRange).items()):
            self._ranges.setdefault(namespace, []).append(limit_range)

    def _limit_ranges(self, namespace: str) -> Sequence[LimitRange]:
        return self._ranges.get(namespace, ()) if is_enabled("LimitRanger") else ()

    def _admit_spec(self, pod: Pod) -> PodSpec:
        _require_valid(pod, spec_problems(pod.spec))
        spec, ranges = self._apply_classes(pod), self._limit_ranges(pod.metadata.namespace)
        for limit_range in ranges:
            spec = apply_limit_defaults(spec, limit_range)
        if is_enabled("PodLevelResources"):
            spec = default_pod_resources(spec)
        if ranges or spec.resources is not None:  # defaults can make a valid template an invalid pod
            _forbid(spec_problems(spec))
        for limit_range in ranges:
            check_pod_limits(spec, limit_range)
        return spec

    def _apply_classes(self, pod: Pod) -> PodSpec:
        """Apply the priority class, default tolerations and runtime class.

        A pod with a priority is treated as a copy of an admitted one, whose classes need not be in the input.
        An input without any RuntimeClass may just omit the kind, which `report_assumptions` reports.
        """
        spec, is_copy = pod.spec, pod.spec.priority is not None
        if not is_copy and is_enabled("Priority"):
            spec = self._priorities.resolved(pod).spec
            spec = replace(
                spec, priority=spec.priority or 0, preemption_policy=spec.preemption_policy or "PreemptLowerPriority"
            )
        if is_enabled("DefaultTolerationSeconds"):
            spec = add_default_tolerations(spec)
        if spec.runtime_class_name and self._world.of(RuntimeClass) and is_enabled("RuntimeClass"):
            found = self._world.of(RuntimeClass).get(("", spec.runtime_class_name))
            if found is not None or not is_copy:
                spec = apply_runtime_class(replace(spec, overhead={}) if is_copy else spec, found)
        return spec


def _default_class(classes: Iterable[StorageClass]) -> str | None:
    """Return the name of the newest default class, the first by name among equals. Unstored classes are newest."""
    defaults = [each.metadata for each in classes if "true" in map(each.metadata.annotations.get, _DEFAULT_CLASS)]
    defaults.sort(key=lambda meta: meta.name)
    newest = max(defaults, key=lambda meta: (not meta.creation_timestamp, meta.creation_timestamp or ""), default=None)
    return newest.name if newest else None


def _require_valid(item: Pod | PersistentVolumeClaim, problems: Iterator[str]) -> None:
    if is_enabled("Validation") and (problem := next(problems, "")):
        raise AdmissionError(item, *problem.split(": ", 1))


def _forbid(problems: Iterator[str]) -> None:
    if is_enabled("Validation") and (found := list(problems)):
        raise ForbiddenError("Validation", aggregate(found))
