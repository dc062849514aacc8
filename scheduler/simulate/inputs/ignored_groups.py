"""Detects Volcano input that a simulation would treat as plain pods, without importing the Volcano profile."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final

from scheduler.api.conditions import is_terminal
from scheduler.api.objects import Pod

if TYPE_CHECKING:
    from collections.abc import Iterable

    from scheduler.simulate.inputs.manifests import Manifests

GROUP_ANNOTATION: Final = "scheduling.k8s.io/group-name"


def ignored_groups(manifests: Manifests, objects: Iterable[Any], volcano_name: str | None) -> str:
    """Return a warning if gangs or queues are ignored, or "". `volcano_name` is None without a Volcano profile."""
    names = [
        pod.spec.scheduler_name
        for pod in objects
        if isinstance(pod, Pod) and _is_pending_member(pod) and pod.spec.scheduler_name != volcano_name
    ]
    if volcano_name is None:
        if names or any(version.partition("/")[0].endswith(".volcano.sh") for version in manifests.other_versions):
            return (
                "the input has Volcano objects or pods, but there is no --volcano-conf: "
                "PodGroups, Queues and Volcano Jobs are ignored, and pods are treated as plain pods"
            )
    elif names:
        return (
            f"gangs and queues are ignored for pods with schedulerName {', '.join(sorted(set(names)))}, "
            f"because the Volcano profile is named {volcano_name} (see --volcano-scheduler-name)"
        )
    return ""


def _is_pending_member(pod: Pod) -> bool:
    is_member = GROUP_ANNOTATION in pod.metadata.annotations or pod.spec.scheduler_name == "volcano"
    return is_member and not pod.spec.node_name and not is_terminal(pod)
