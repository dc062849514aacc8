"""Reports the documents that nothing reads, unless their kinds are known to be harmless."""

from __future__ import annotations

from functools import cache
from typing import TYPE_CHECKING, Any, Final

from scheduler.api.resources import RESOURCES
from scheduler.config.errors import closest
from scheduler.simulate.findings import Finding, FindingKind, abbreviated
from scheduler.simulate.inputs.device_versions import why_not_convertible
from scheduler.simulate.inputs.directories import KUSTOMIZATION
from scheduler.simulate.inputs.harmless_kinds import is_harmless
from scheduler.simulate.inputs.history import History, content_of, identity_of, mapping_at
from scheduler.simulate.inputs.kueue import KUEUE_GROUP
from scheduler.simulate.workloads import API_VERSIONS

if TYPE_CHECKING:
    from collections.abc import Iterable

_VERSIONS: Final = {resource.kind: resource.api_version for resource in RESOURCES} | API_VERSIONS
_BUILT_IN_GROUPS: Final = frozenset(version.rpartition("/")[0] for version in _VERSIONS.values())
_AUTOSCALING: Final = "autoscaling is not simulated; try its replica counts with --scale"
_NEEDS_CONF: Final = "not read without --volcano-conf"
_KUEUE: Final = "Kueue's quotas, flavors and admission of workloads are not simulated"
_POLICY: Final = "it may change or reject new pods, which is not simulated"
_NODES: Final = "the nodes that it adds or removes are not simulated; try them with --add-nodes"
_EFFECTS: Final = {
    ("autoscaling", "HorizontalPodAutoscaler"): _AUTOSCALING,
    ("autoscaling.k8s.io", "VerticalPodAutoscaler"): "changes to the pods' requests are not simulated",
    **{("cluster.x-k8s.io", kind): _NODES for kind in ("MachineDeployment", "MachinePool", "MachineSet")},
    ("karpenter.sh", "NodeClaim"): _NODES,
    ("karpenter.sh", "NodePool"): _NODES,
    ("keda.sh", "ScaledObject"): _AUTOSCALING,
    ("kustomize.config.k8s.io", "Component"): KUSTOMIZATION,
    ("kustomize.config.k8s.io", "Kustomization"): KUSTOMIZATION,
    ("kyverno.io", "ClusterPolicy"): _POLICY,
    ("kyverno.io", "Policy"): _POLICY,
    ("machine.openshift.io", "MachineSet"): _NODES,
    ("scheduling.k8s.io", "PodGroup"): "gang scheduling of its pods is not simulated",
    ("scheduling.k8s.io", "Workload"): "gang scheduling of its pods is not simulated",
    ("scheduling.volcano.sh", "PodGroup"): _NEEDS_CONF,
    ("scheduling.volcano.sh", "Queue"): _NEEDS_CONF,
    ("scheduling.x-k8s.io", "PodGroup"): "gang scheduling of its pods is not simulated",
    ("topology.volcano.sh", "HyperNode"): "not read without a --volcano-conf that lists network-topology-aware",
    **{(KUEUE_GROUP, kind): _KUEUE for kind in ("ClusterQueue", "LocalQueue", "ResourceFlavor", "Workload")},
}
"""Kinds that make no pods but affect scheduling, by group and kind."""
_NEEDS_GATE: Final = "its pods are treated as plain pods; to schedule gangs, add --feature-gates GenericWorkload=true"
_POD_FIELDS: Final = frozenset(
    ("containers", "container", "podTemplate", "podSpec", "image", "imageName", "replicas", "instances")
)
"""Fields by which a custom resource describes pods. Many operators take only an image or a count."""


def unknown_kind_findings(values: Iterable[dict[str, Any]], history: History | None = None) -> list[Finding]:
    """Return the findings on documents that nothing reads. `history` has all of them, and is built if omitted.

    Each new or changed workload has its own finding, which is a failure. Others share one per kind and consequence.
    """
    values = list(values)
    if history is None:
        history = History()
        for value in values:
            history.add("", value)
    findings: list[Finding] = []
    names: dict[tuple[str, FindingKind, str], list[str]] = {}
    for key, value in {identity_of(value): value for value in values}.items():
        if (effect := effect_of(value)) is None:
            continue
        finding_kind, message = effect
        if not history.is_changed(key):  # it comes from a cluster, which accepted it and has its pods
            finding_kind = FindingKind.NOT_SIMULATED
        elif finding_kind is FindingKind.NOT_SIMULATED and describes_pods(value):
            findings.append(history.not_simulated(key, message))
            continue
        names.setdefault((key.kind, finding_kind, message), []).append(key.name)
    return findings + [
        Finding(finding_kind, f"{kind} {abbreviated(group)}".strip(), message)
        for (kind, finding_kind, message), group in names.items()
    ]


def effect_of(value: dict[str, Any]) -> tuple[FindingKind, str] | None:
    """Return the finding's kind and message for an unread document, or None if it cannot affect scheduling."""
    api_version, kind = value["apiVersion"], value["kind"]
    if _VERSIONS.get(kind) == api_version or is_harmless(api_version, kind):
        return None
    if api_version == "scheduling.k8s.io/v1beta1" and kind in ("PodGroup", "Workload"):
        return (FindingKind.NOT_SIMULATED, _NEEDS_GATE) if kind == "PodGroup" else None  # Workloads are templates.
    if reason := why_not_convertible(value):
        return FindingKind.NOT_SIMULATED, f"not read, because {reason}"
    group = api_version.rpartition("/")[0]
    has_pods = describes_pods(value)
    if ("." not in group or group in _BUILT_IN_GROUPS) and (reason := _not_served(api_version, kind)):
        return (FindingKind.NOT_CREATED if has_pods else FindingKind.NOT_SIMULATED), reason
    if has_pods:
        advice = " without --volcano-conf" if (api_version, kind) == ("batch.volcano.sh/v1alpha1", "Job") else ""
        return FindingKind.NOT_SIMULATED, f"the pods of this {api_version} workload are not simulated{advice}"
    unknown = f"any pods or nodes that its {group or api_version} controller adds or changes are not simulated"
    return FindingKind.NOT_SIMULATED, _effect(group, value) or unknown


def _effect(group: str, value: dict[str, Any]) -> str:
    if (group, value["kind"], mapping_at(value, "metadata").get("name")) == (KUEUE_GROUP, "LocalQueue", "default"):
        return "Kueue holds all new pods and workloads of its namespace until they are admitted, which is not simulated"
    return _EFFECTS.get((group, value["kind"]), "")


@cache
def _not_served(api_version: str, kind: str) -> str:
    if kind in _VERSIONS:
        return f"not read, because apiVersion {api_version} is removed or wrong; use {_VERSIONS[kind]}"
    hint = closest(kind, [known for known, version in _VERSIONS.items() if version == api_version])
    return f"not read, because {api_version} has no such kind; {hint}" if hint else ""


def describes_pods(value: dict[str, Any]) -> bool:
    """Return whether a document has a pod template, or a field that stands for one."""
    if identity_of(value)[:2] in _EFFECTS:
        return False
    stack: list[Any] = [content_of(value)]
    while stack:
        item = stack.pop()
        if isinstance(item, dict):
            if any(item[field] for field in _POD_FIELDS.intersection(item)):
                return True
            stack += item.values()
        elif isinstance(item, list):
            stack += item
    return False
