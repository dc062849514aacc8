"""Applies a RuntimeClass to a pod. Source: plugin/pkg/admission/runtimeclass."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec.structs import replace

from scheduler.simulate.admission.errors import ForbiddenError
from scheduler.simulate.admission.pod_resources import parsed
from scheduler.simulate.admission.tolerations import merge_tolerations

if TYPE_CHECKING:
    from scheduler.api.admission import RuntimeClass
    from scheduler.api.pod import PodSpec

_STEP: Final = "RuntimeClass"


def apply_runtime_class(spec: PodSpec, found: RuntimeClass | None) -> PodSpec:
    """Add the overhead, node selector and tolerations of the class that the pod names. Raises ForbiddenError."""
    if found is None:
        raise ForbiddenError(_STEP, f'pod rejected: RuntimeClass "{spec.runtime_class_name}" not found')
    if found.overhead is not None:
        if spec.overhead and parsed(spec.overhead) != parsed(found.overhead.pod_fixed):
            raise ForbiddenError(_STEP, "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead")
        spec = replace(spec, overhead=found.overhead.pod_fixed)
    elif spec.overhead:
        raise ForbiddenError(
            _STEP, "pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead"
        )
    if found.scheduling is None:
        return spec
    for key, value in found.scheduling.node_selector.items():
        if (own := spec.node_selector.get(key, value)) != value:
            field = f"nodeSelector[{key}]"
            raise ForbiddenError(
                _STEP, f"conflict: runtimeClass.scheduling.{field} = {value}; pod.spec.{field} = {own}"
            )
    tolerations = merge_tolerations(spec.tolerations + found.scheduling.tolerations)
    return replace(spec, node_selector=spec.node_selector | found.scheduling.node_selector, tolerations=tolerations)
