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
        ("apps.kruise.io/v1beta1", "StatefulSet", PODS, ("NotSimulated", "the pods of this")),
        ("example.com/v1", "Database", {}, ("NotSimulated", "example.com controller")),
        ("autoscaling/v2", "HorizontalPodAutoscaler", {}, ("NotSimulated", "--scale")),
    ],
)
def test_relevant_kinds_are_reported_once(version: str, kind: str, spec: Any, expected: tuple[str, str]) -> None:
    values = [{"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec} for name in "abcde"]
    (finding,) = unknown_kind_findings(values)
    assert (finding.kind, finding.subject) == (expected[0], f"{kind} a, b, c and 2 more")
    assert expected[1] in finding.message


def test_irrelevant_kinds_are_not_reported() -> None:
    kinds = ("ConfigMap", "Secret", "ServiceAccount", "Endpoints", "Event")
    assert unknown_kind_findings({"apiVersion": "v1", "kind": kind} for kind in kinds) == []
