"""What Kubernetes 1.38 changed for pods without devices: groups, declared features, and fixes of the plugins."""

from __future__ import annotations

from typing import TYPE_CHECKING

from e2e.gangs.manifests import GROUPS
from e2e.next.case import ERROR, GONE, MODEST, PATIENT, PENDING, URGENT, Case, container

if TYPE_CHECKING:
    from collections.abc import Iterator

    from e2e.next.case import Object

_HOST = "kubernetes.io/hostname"
_PROFILE = {"type": "OCI", "oci": {"ref": f"registry.example.com/profile@sha256:{'0' * 64}"}}
_CGROUPS = {"cgroupOptions": {"mountMode": "ReadOnly"}}
_CERTIFICATE = {"signerName": "example.com/signer", "keyType": "MLDSA65", "credentialBundlePath": "bundle.pem"}
_NEEDS: dict[str, tuple[str, Object]] = {
    "isolated-network": ("NetworkIsolatedPods", {"podNetwork": "Isolated"}),
    "cgroup-options": ("CgroupOptions", {"containers": [container(securityContext=_CGROUPS)]}),
    "cgroup-options-at-init": ("CgroupOptions", {"initContainers": [container("init", securityContext=_CGROUPS)]}),
    "cgroup-namespace": ("CgroupNamespacesSupport", {"containers": [container(hostCgroupNamespace=False)]}),
    "seccomp-of-the-pod": ("SecurityProfileOCI", {"securityContext": {"seccompProfile": _PROFILE}}),
    "seccomp": ("SecurityProfileOCI", {"containers": [container(securityContext={"seccompProfile": _PROFILE})]}),
    "pids": ("PerPodPIDLimit", {"resources": {"limits": {"pids": "2048"}}}),
    "certificate": (
        "PodCertificateMLDSA",
        {"volumes": [{"name": "identity", "projected": {"sources": [{"podCertificate": _CERTIFICATE}]}}]},
    ),
}
"""A declared feature, and the fields of a pod spec that need it."""


def cases() -> list[Case]:
    """Return all of them."""
    return [*_groups(), *_declared_features(), *_budgets(), *_spreading(), *_scores(), *_hints()]


def _groups() -> Iterator[Case]:
    def group(name: str, of_group: str, of_member: str, right: str, *, held: int = 4, changed: bool = True) -> Case:
        case = Case(name, changed)
        case.node("a")
        evicts = right == "a"
        case.running("low", "a", GONE if evicts else "a", size=held)
        spec = {"schedulingPolicy": {"gang": {"minCount": 1}}, "priorityClassName": of_group}
        metadata = {"name": "group", "namespace": name}
        case.objects.append({"apiVersion": GROUPS, "kind": "PodGroup", "metadata": metadata, "spec": spec})
        member = {"priorityClassName": of_member, "schedulingGroup": {"podGroupName": "group"}}
        case.pod("member", right, size=2, wakes=evicts, **member)
        return case

    yield group("group-never-with-a-member-that-preempts", PATIENT, URGENT, ERROR)
    yield group("group-preempts-with-a-member-that-never", URGENT, PATIENT, ERROR)
    yield group("group-mismatch-with-room", PATIENT, URGENT, ERROR, held=1)
    yield group("group-never", PATIENT, PATIENT, PENDING, changed=False)
    yield group("group-preempts", URGENT, URGENT, "a", changed=False)


def _declared_features() -> Iterator[Case]:
    features = {feature for feature, _ in _NEEDS.values()}
    for name, (feature, spec) in _NEEDS.items():
        case = Case(f"feature-{name}")
        case.node("a", *features - {feature})
        case.node("b", feature)
        case.pod("anywhere", "b", **spec)
        case.pod("without", PENDING, only="a", **spec)
        yield case


def _budgets() -> Iterator[Case]:
    """Without the budget, the pod of the lower priority would go."""
    for name, labels in (("budget-selects-all", {"app": "guarded"}), ("budget-selects-a-pod-without-labels", {})):
        case = Case(name)
        case.node("a")
        case.node("b")
        case.running("guarded", "a", size=4, namespace=case.elsewhere)["metadata"]["labels"] = labels
        case.running("other", "b", GONE, size=4, priorityClassName=MODEST)
        kind = {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget"}
        metadata = {"name": "all", "namespace": case.elsewhere}
        case.objects.append({**kind, "metadata": metadata, "spec": {"maxUnavailable": 0, "selector": {}}})
        case.pod("urgent", "b", size=4, wakes=True, priorityClassName=URGENT)
        yield case


def _spreading() -> Iterator[Case]:
    """The resource scores prefer the large node, which has two pods already."""
    for name, otherwise in (("spread-filters-all", "DoNotSchedule"), ("spread-scores-all", "ScheduleAnyway")):
        case = Case(name)
        case.node("a", size=256)
        case.node("b")
        case.running("one", "a", size=1)
        case.running("two", "a", size=1)
        spread = {"maxSkew": 1, "topologyKey": _HOST, "whenUnsatisfiable": otherwise, "labelSelector": {}}
        case.pod("third", "b", size=1, topologySpreadConstraints=[spread])
        yield case


def _scores() -> Iterator[Case]:
    """The small node is the emptier one only as long as the pod's requests are not counted."""
    case = Case("score-counts-pod-level-requests")
    case.node("a")
    case.node("b", size=64)
    case.running("quarter", "b", size=16)
    case.pod("large", "b", resources={"requests": {"cpu": "3", "memory": "3Gi"}})
    yield case


def _hints() -> Iterator[Case]:
    def affinity(case: Case, kind: str, app: str) -> Object:
        selectors = {"labelSelector": {"matchLabels": {"app": app}}}
        term = {"topologyKey": _HOST, "namespaceSelector": {"matchLabels": {"case": case.name}}, **selectors}
        return {kind: {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}

    def with_node(name: str) -> tuple[Case, str]:
        case = Case(name)
        case.node("a")
        return case, f"/api/v1/namespaces/{case.elsewhere}/pods"

    case, pods = with_node("hint-when-a-partner-comes")
    case.pod("waiting", "a", affinity=affinity(case, "podAffinity", "partner"))
    partner = case.manifest("partner", "a", namespace=case.elsewhere, nodeName=case.node_name("a"))
    case.then("POST", pods, partner, wakes="waiting")
    yield case

    case, pods = with_node("hint-when-a-partner-is-labeled")
    case.running("stranger", "a", namespace=case.elsewhere)
    case.pod("waiting", "a", affinity=affinity(case, "podAffinity", "partner"))
    case.then("PATCH", f"{pods}/stranger", {"metadata": {"labels": {"app": "partner"}}}, wakes="waiting")
    yield case

    case, pods = with_node("hint-when-a-rival-goes")
    case.running("rival", "a", GONE, namespace=case.elsewhere)
    case.pod("waiting", "a", affinity=affinity(case, "podAntiAffinity", "rival"))
    case.then("DELETE", f"{pods}/rival", wakes="waiting")
    yield case

    case, pods = with_node("hint-when-a-hostile-pod-goes")
    case.running("hostile", "a", GONE, namespace=case.elsewhere, affinity=affinity(case, "podAntiAffinity", "waiting"))
    case.pod("waiting", "a")
    case.then("DELETE", f"{pods}/hostile", wakes="waiting")
    yield case
