"""Tests for the validation of names."""

from __future__ import annotations

import json

import pytest

from scheduler.simulate.inputs.manifests import read_manifests
from scheduler.simulate.inputs.rejections import name_findings


@pytest.mark.parametrize(
    ("kind", "namespace", "name", "expected"),
    [
        ("Deployment", "shop", "web-v0.8", []),
        ("Deployment", "shop", "My_App", ["NotCreated"]),
        ("Deployment", "a.b", "web", ["NotCreated"]),
        ("Deployment", "shop", "a" * 254, ["NotCreated"]),
        ("StatefulSet", "shop", "a.b", ["NotCreated"]),
        ("StatefulSet", "shop", "a" * 52, []),
        ("StatefulSet", "shop", "a" * 53, ["NotCreated"]),
        ("CronJob", "shop", "a" * 52, []),
        ("CronJob", "shop", "a" * 53, ["NotCreated"]),
        ("Pod", "shop", "podA", ["NotSimulated"]),
    ],
)
def test_names(kind: str, namespace: str, name: str, expected: list[str]) -> None:
    assert [finding.kind for finding in name_findings(kind, namespace, name)] == expected


@pytest.mark.parametrize(
    ("version", "kind", "policy", "expected"),
    [
        ("apps/v1", "Deployment", "Always", []),
        ("apps/v1", "Deployment", "Never", ["NotCreated"]),
        ("apps/v1", "DaemonSet", "OnFailure", ["NotCreated"]),
        ("batch/v1", "Job", "Never", []),
    ],
)
def test_restart_policies(tmp_path, version, kind, policy, expected):
    template = {"metadata": {"labels": {"a": "b"}}, "spec": {"restartPolicy": policy, "containers": [{"name": "c"}]}}
    spec = {"selector": {"matchLabels": {"a": "b"}}, "template": template}
    path = tmp_path / "app.json"
    path.write_text(json.dumps({"apiVersion": version, "kind": kind, "metadata": {"name": "app"}, "spec": spec}))
    assert [finding.kind for finding in read_manifests([str(path)]).findings] == expected
