"""Tests for findings on unread kinds."""

from __future__ import annotations

from typing import Any

import pytest
import yaml

from scheduler.simulate.inputs.unknown_kinds import unknown_kind_findings
from tests.cli.runs import DEPLOYMENT

PODS = yaml.safe_load(DEPLOYMENT)["spec"]


@pytest.mark.parametrize(
    ("version", "kind", "spec", "expected"),
    [
        ("extensions/v1beta1", "Deployment", PODS, ("NotCreated", "use apps/v1")),
        ("apps/v1", "Deploymnet", PODS, ("NotCreated", 'did you mean "Deployment"')),
        ("policy/v1beta1", "PodDisruptionBudget", {}, ("NotSimulated", "use policy/v1")),
        ("example.k8s.io/v1", "Widget", {}, ("NotSimulated", "example.k8s.io controller")),
        ("topology.volcano.sh/v1alpha1", "HyperNode", {}, ("NotSimulated", "lists network-topology-aware")),
        ("example.com/v1", "Certificate", {}, ("NotSimulated", "example.com controller")),
        ("v1", "Binding", {}, ("NotSimulated", "its v1 controller")),
        ("kyverno.io/v1", "ClusterPolicy", PODS, ("NotSimulated", "change or reject")),
        ("example.com/v1", "Database", {}, ("NotSimulated", "example.com controller")),
        ("autoscaling/v2", "HorizontalPodAutoscaler", {}, ("NotSimulated", "--scale")),
    ],
)
def test_relevant_kinds_are_reported_once(version: str, kind: str, spec: Any, expected: tuple[str, str]) -> None:
    values = [{"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec} for name in "abcde"]
    (finding,) = unknown_kind_findings(values)
    assert (finding.kind, finding.subject) == (expected[0], f"{kind} a, b, c and 2 more")
    assert expected[1] in finding.message
    assert not finding.hides_pods


@pytest.mark.parametrize("spec", [PODS, {"instances": 3}, {"image": "db"}, {"steps": [{"container": {"name": "c"}}]}])
@pytest.mark.parametrize("version", ["apps.kruise.io/v1beta1", "operator.k8s.io/v1", "flow.volcano.sh/v1alpha1"])
def test_each_new_workload_is_a_failure(version: str, spec: Any) -> None:
    values = [{"apiVersion": version, "kind": "StatefulSet", "metadata": {"name": name}, "spec": spec} for name in "ab"]
    findings = unknown_kind_findings(values)
    assert [(each.subject, each.hides_pods) for each in findings] == [(f"StatefulSet default/{n}", True) for n in "ab"]


@pytest.mark.parametrize("version", ["apps.kruise.io/v1beta1", "apps/v1beta2"])
def test_stored_workloads_share_a_finding_that_is_no_failure(version: str) -> None:
    stored = [{"name": name, "creationTimestamp": "2020-01-01T00:00:00Z"} for name in "ab"]
    values = [{"apiVersion": version, "kind": "StatefulSet", "metadata": each, "spec": PODS} for each in stored]
    (finding,) = unknown_kind_findings(values)
    assert (finding.subject, finding.is_failure) == ("StatefulSet a, b", False)


def test_irrelevant_kinds_are_not_reported() -> None:
    kinds = ("ConfigMap", "Secret", "ServiceAccount", "Endpoints", "Event")
    assert unknown_kind_findings({"apiVersion": "v1", "kind": kind} for kind in kinds) == []
