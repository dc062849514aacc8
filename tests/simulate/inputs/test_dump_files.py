"""Tests for reading the directories that tools dump."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING

import pytest
import yaml

from scheduler.sdk import simulate
from scheduler.simulate.inputs.manifests import ManifestError, read_manifests
from tests.cli.runs import DEPLOYMENT
from tests.simulate.inputs import dumps
from tests.simulate.inputs.dumps import NODES, PODS, Files, listed, pod, write_directory

if TYPE_CHECKING:
    from pathlib import Path

PLAIN: Files = {"nodes.json": dumps.CLUSTER_INFO["nodes.json"]}


@pytest.mark.parametrize(
    ("files", "messages"),
    [
        (dumps.CLUSTER_INFO, ["cluster-info dump omits"]),
        (dumps.SUPPORT_BUNDLE, ["skipped 6 files that hold no Kubernetes object: analysis.json, cluster-info/"]),
        (dumps.OLD_SUPPORT_BUNDLE, ["skipped 1 file that holds no Kubernetes object: cluster-info/cluster_version"]),
        (dumps.MUST_GATHER, ["skipped 1 file", "must-gather omits"]),
        (dumps.VELERO, []),
    ],
)
@pytest.mark.parametrize("pack", [None, dumps.as_tar, dumps.as_zip])
def test_every_dump_gives_the_same_placement(tmp_path: Path, files: Files, messages: list[str], pack: object) -> None:
    path = tmp_path / "dump"
    if callable(pack):
        path.write_bytes(pack(files))
    else:
        write_directory(path, files)
    result = simulate(path)
    assert {name: decision.node for name, decision in result.items()} == {"default/waiting": "n2"}
    assert len(result.findings) == len(messages), result.findings
    assert all(message in finding.message for message, finding in zip(messages, result.findings, strict=True))


def test_a_plain_directory_skips_other_files_and_empty_lists(tmp_path: Path) -> None:
    others = {"package.json": '{"name": "x"}', "values.yaml": "kind: fast\nreplicas: 2", "blank.yaml": "# off"}
    empty = {"pods.json": json.dumps(listed("Pod", [])), "jobs.yaml": "{apiVersion: v1, kind: List, items: []}"}
    (finding,) = read_manifests([write_directory(tmp_path, PLAIN | others | empty)]).findings
    assert finding.message == "skipped 3 files that hold no Kubernetes object: blank.yaml, package.json, values.yaml"


def test_several_empty_lists_share_one_note(tmp_path: Path) -> None:
    files = {f"{index}.json": json.dumps(listed("Pod", [])) for index in range(5)}
    write_directory(tmp_path, files)
    assert len(read_manifests(str(tmp_path / name) for name in files).findings) == 1


def test_a_named_file_or_a_whole_directory_without_objects_is_an_error(tmp_path: Path) -> None:
    write_directory(tmp_path, {"version.json": dumps.VERSION})
    with pytest.raises(ManifestError, match="apiVersion: missing"):
        read_manifests([str(tmp_path / "version.json")])
    with pytest.raises(ManifestError, match="contains no objects"):
        read_manifests([str(tmp_path)])


@pytest.mark.parametrize(
    "text",
    [
        DEPLOYMENT.replace("apiVersion: apps/v1", ""),
        DEPLOYMENT.replace("kind: Deployment", ""),
        DEPLOYMENT.replace("apiVersion: apps/v1\nkind: Deployment", ""),
        DEPLOYMENT.replace("apiVersion", "apiversion").replace("kind", "Kind"),
        DEPLOYMENT.replace("  replicas", "\treplicas"),
        f"note: first\n---{DEPLOYMENT}",
        f"{DEPLOYMENT}---\nreplicas: 3",
        "kind: Pod",
        json.dumps({"items": dumps.untyped(PODS)}),
    ],
)
def test_a_broken_manifest_is_an_error(tmp_path: Path, text: str) -> None:
    with pytest.raises(ManifestError, match=r"app\.yaml"):
        read_manifests([write_directory(tmp_path, PLAIN | {"app.yaml": text})])


@pytest.mark.parametrize(
    ("files", "name"),
    [
        (dumps.CLUSTER_INFO, "default/pods.json"),
        (dumps.SUPPORT_BUNDLE, "cluster-resources/pods/default.json"),
        (dumps.OLD_SUPPORT_BUNDLE, "cluster-resources/nodes.json"),
        (dumps.VELERO, "resources/pods/namespaces/default/running.json"),
    ],
)
def test_a_truncated_or_failed_list_is_an_error(tmp_path: Path, files: Files, name: str) -> None:
    write_directory(tmp_path, files)
    for text in (*(files[name][:size] for size in range(0, len(files[name]), 29)), "error: You must be logged in"):
        (tmp_path / name).write_text(text)
        with pytest.raises(ManifestError, match=name):
            read_manifests([str(tmp_path)])


@pytest.mark.parametrize("name", ["pods", "pod-disruption-budgets", "pvcs"])
def test_a_list_that_the_bundle_could_not_collect_is_reported(tmp_path: Path, name: str) -> None:
    errors = {f"cluster-resources/{name}-errors.json": '{"shop": "forbidden"}'}
    findings = read_manifests([write_directory(tmp_path, dumps.SUPPORT_BUNDLE | errors)]).findings
    assert [each.kind for each in findings if "could not list" in each.message] == ["NotSimulated"]


@pytest.mark.parametrize(
    ("text", "is_failure"),
    [(DEPLOYMENT, True), ("apiVersion: v1\nkind: Pod\nspec: {containers: [{}]}", False), ("apiVersion: [", False)],
)
def test_a_manifest_among_the_auxiliary_files_is_reported(tmp_path: Path, text: str, *, is_failure: bool) -> None:
    found = read_manifests([write_directory(tmp_path, dumps.SUPPORT_BUNDLE | {"files/app.yaml": text})])
    assert [each.is_failure for each in found.findings if "not read" in each.message] == [is_failure]
    assert not found.workloads


@pytest.mark.parametrize(("files", "name"), [(dumps.SUPPORT_BUNDLE, "app.yaml"), (dumps.CLUSTER_INFO, "a/b/app.yaml")])
def test_a_manifest_beside_the_dump_is_read(tmp_path: Path, files: Files, name: str) -> None:
    assert len(read_manifests([write_directory(tmp_path, files | {name: DEPLOYMENT})]).workloads) == 1


def test_stored_objects_among_the_auxiliary_files_are_read(tmp_path: Path) -> None:
    extra = {"run/pods.yaml": yaml.dump(listed("Pod", [*PODS, pod("more")]))}
    assert len(read_manifests([write_directory(tmp_path, dumps.SUPPORT_BUNDLE | extra)]).objects) == len(NODES) + 3


@pytest.mark.parametrize(
    "item", [PODS[0], yaml.safe_load(DEPLOYMENT) | {"metadata": {"name": "shop", "uid": "u"}}], ids=["pod", "workload"]
)
def test_only_an_unedited_copy_with_the_same_uid_may_repeat(tmp_path: Path, item: dumps.Json) -> None:
    files = {"a.json": json.dumps({"apiVersion": "v1", "kind": "List", "items": [item]})}
    found = read_manifests([write_directory(tmp_path, files | {"b.yaml": yaml.dump(item)})])
    assert len(found.objects) + len(found.workloads) == 1
    edited = item | {"spec": item["spec"] | {"replicas": 9, "nodeName": "n2"}}
    for other in (edited, item | {"metadata": item["metadata"] | {"uid": "other"}}):
        with pytest.raises(ManifestError, match="defined twice"):
            read_manifests([write_directory(tmp_path, {"b.yaml": yaml.dump(other)})])
