"""Reports documents of unread kinds that could affect a simulation."""

from __future__ import annotations

from functools import cache
from typing import TYPE_CHECKING, Any, Final

from scheduler.api.resources import RESOURCES
from scheduler.config.errors import closest
from scheduler.simulate.findings import Finding, FindingKind, abbreviated
from scheduler.simulate.inputs.directories import KUSTOMIZATION
from scheduler.simulate.workloads import API_VERSIONS

if TYPE_CHECKING:
    from collections.abc import Iterable

_VERSIONS: Final = {resource.kind: resource.api_version for resource in RESOURCES} | API_VERSIONS
_EFFECTS: Final = {
    "HorizontalPodAutoscaler": "autoscaling is not simulated; try its replica counts with --scale",
    "VerticalPodAutoscaler": "changes to the pods' requests are not simulated",
    "PodGroup": "gang scheduling of its pods is not simulated",
    "Workload": "gang scheduling and queueing of its pods are not simulated",
}
_NEEDS_GATE: Final = "its pods are treated as plain pods; to schedule gangs, add --feature-gates GenericWorkload=true"
_HARMLESS_KINDS: Final = frozenset(
    (
        *("PodTemplate", "ControllerRevision", "ServiceAccount", "ServiceCIDR"),
        *("ValidatingAdmissionPolicyBinding", "MutatingAdmissionPolicyBinding", "CustomResourceDefinition"),
        *("ServiceMonitor", "PodMonitor", "PrometheusRule", "Certificate", "Issuer", "ClusterIssuer"),
        *("ExternalSecret", "SealedSecret", "VirtualService", "DestinationRule", "SchedulerProfile"),
    )
)


def unknown_kind_findings(values: Iterable[dict[str, Any]]) -> list[Finding]:
    """Return one finding for each kind and consequence among documents that nothing reads."""
    names: dict[tuple[str, FindingKind, str], list[str]] = {}
    for value in values:
        if (effect := effect_of(value)) is not None:
            metadata = value.get("metadata")
            name = metadata.get("name", "") if isinstance(metadata, dict) else ""
            names.setdefault((value["kind"], *effect), []).append(str(name))
    return [
        Finding(finding_kind, f"{kind} {abbreviated(group)}".strip(), message)
        for (kind, finding_kind, message), group in names.items()
    ]


def effect_of(value: dict[str, Any]) -> tuple[FindingKind, str] | None:
    """Return the finding's kind and message for an unread document, or None if it cannot affect scheduling."""
    api_version, kind = value["apiVersion"], value["kind"]
    group = api_version.rpartition("/")[0]
    if _VERSIONS.get(kind) == api_version:
        return None
    if kind in _HARMLESS_KINDS or group.endswith(".volcano.sh"):  # see ignored_groups
        return None
    if api_version == "scheduling.k8s.io/v1beta1" and kind in ("PodGroup", "Workload"):
        return (FindingKind.NOT_SIMULATED, _NEEDS_GATE) if kind == "PodGroup" else None  # Workloads are templates.
    if group == "kustomize.config.k8s.io":
        return FindingKind.NOT_SIMULATED, KUSTOMIZATION
    has_pods = _has_containers(value.get("spec"))
    is_built_in = "." not in group or group.endswith(".k8s.io")
    if is_built_in and (reason := _not_served(api_version, kind)):
        return (FindingKind.NOT_CREATED if has_pods else FindingKind.NOT_SIMULATED), reason
    if has_pods:
        return FindingKind.NOT_SIMULATED, f"the pods of this {api_version} workload are not simulated"
    custom = "" if is_built_in else f"any pods or nodes that its {group} controller adds or changes are not simulated"
    message = _EFFECTS.get(kind, custom)
    return (FindingKind.NOT_SIMULATED, message) if message else None


@cache
def _not_served(api_version: str, kind: str) -> str:
    if kind in _VERSIONS:
        return f"not read, because apiVersion {api_version} is removed or wrong; use {_VERSIONS[kind]}"
    hint = closest(kind, [known for known, version in _VERSIONS.items() if version == api_version])
    return f"not read, because {api_version} has no such kind; {hint}" if hint else ""


def _has_containers(spec: Any) -> bool:
    stack = [spec]
    while stack:
        value = stack.pop()
        if isinstance(value, dict):
            if isinstance(value.get("containers"), list):
                return True
            stack += value.values()
        elif isinstance(value, list):
            stack += value
    return False
