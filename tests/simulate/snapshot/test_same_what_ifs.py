"""A snapshot gives the answers of its source for generated workloads, admission objects and what-if changes."""

from __future__ import annotations

import io
import json
from contextlib import redirect_stderr, redirect_stdout
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import pytest
from hypothesis import Phase, given, settings
from hypothesis import strategies as st

from scheduler.cli.main import main
from scheduler.simulate.snapshot import trimming
from scheduler.simulate.workloads import API_VERSIONS
from tests.builders import NodeBuilder, PodBuilder, node, pod

HOST = "kubernetes.io/hostname"
ROLE = "node-role.kubernetes.io/pay"
FPGA = "acme.com/fpga"
NODES = ["zeta", "n10", "n9"]
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
DEFAULT_CLASS = {"storageclass.kubernetes.io/is-default-class": "true"}


def manifest(version: str, kind: str, name: str, **fields: Any) -> dict[str, Any]:
    return {"apiVersion": version, "kind": kind, **fields, "metadata": {"name": name, **fields.get("metadata", {})}}


def as_manifest(builder: NodeBuilder | PodBuilder) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": type(builder.build()).__name__, **builder.document}


CLUSTER = [
    as_manifest(node("zeta").zone("b").label({ROLE: ""}).capacity(cpu="4", memory="8Gi", pods="9", **{FPGA: "2"})),
    as_manifest(node("n10").zone("a").capacity(cpu="3", memory="8Gi", pods="9")),
    as_manifest(node("n9").zone("a").taint("team", "pay").capacity(cpu="2", memory="8Gi", pods="9")),
    as_manifest(pod("bare").cpu("1").on("zeta")),
    manifest("scheduling.k8s.io/v1", "PriorityClass", "gold", value=10),
    manifest(
        "node.k8s.io/v1",
        "RuntimeClass",
        "kata",
        overhead={"podFixed": {"cpu": "250m"}},
        scheduling={"nodeSelector": {HOST: "n9"}, "tolerations": [{"key": "team", "value": "pay"}]},
    ),
    manifest(
        "storage.k8s.io/v1",
        "StorageClass",
        "fast",
        metadata={"annotations": DEFAULT_CLASS},
        provisioner="disk.acme.com",
        volumeBindingMode="WaitForFirstConsumer",
    ),
]
GOLD = {"matchExpressions": [{"scopeName": "PriorityClass", "operator": "In", "values": ["gold"]}]}
OPTIONAL = [
    manifest("v1", "LimitRange", "l", spec={"limits": [{"type": "Container", "default": {"cpu": "700m"}}]}),
    manifest("v1", "ResourceQuota", "gold", spec={"hard": {"pods": "1"}, "scopeSelector": GOLD}),
    manifest("v1", "ResourceQuota", "fpga", spec={"hard": {f"requests.{FPGA}": "1"}}),
    manifest("v1", "ResourceQuota", "q", spec={"hard": {"fast.storageclass.storage.k8s.io/requests.storage": "2Gi"}}),
    manifest("v1", "PersistentVolumeClaim", "data-web-1", spec={**CLAIM, "storageClassName": "gone"}),
    manifest("policy/v1", "PodDisruptionBudget", "b", spec={"minAvailable": "100%", "selector": {}}),
]
BY_JOB = [{"topologyKey": HOST, "labelSelector": {"matchLabels": {"job-name": "web"}}}]
POD_FIELDS = {
    "runtimeClassName": "kata",
    "priorityClassName": "gold",
    "nodeSelector": {ROLE: ""},
    "initContainers": [{"name": "i", "image": "i", "resources": {"limits": {FPGA: "1"}}}],
    "volumes": [{"name": "tmp", "ephemeral": {"volumeClaimTemplate": {"spec": CLAIM}}}],
    "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": BY_JOB}},
}


def workload(kind: str, name: str, replicas: int, fields: list[str]) -> dict[str, Any]:
    container = {"name": "c", "image": "app", "env": [{"name": "A", "value": "hunter2"}]}
    pod_spec = {"containers": [container], **{field: POD_FIELDS[field] for field in fields}}
    labels = {"app": name}
    spec: dict[str, Any] = {"template": {"metadata": {"labels": labels}, "spec": pod_spec}}
    if kind in ("Job", "CronJob"):
        spec |= {"parallelism": replicas, "completions": 4, "completionMode": "Indexed"}
    else:
        spec["selector"] = labels if kind == "ReplicationController" else {"matchLabels": labels}
        spec |= {} if kind == "DaemonSet" else {"replicas": replicas}
    if kind == "StatefulSet":
        spec["volumeClaimTemplates"] = [{"metadata": {"name": "data"}, "spec": CLAIM}]
    return manifest(API_VERSIONS[kind], kind, name, spec={"jobTemplate": {"spec": spec}} if kind == "CronJob" else spec)


def running(kind: str, name: str, host: str) -> dict[str, Any]:
    made = pod(f"{name}-0").label({"app": name, "pod-template-hash": "5d4f"}).cpu("1").on(host)
    made = made.owned_by("ReplicaSet", f"{name}-5d4f") if kind == "Deployment" else made.owned_by(kind, name)
    return {**as_manifest(made), "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}


@st.composite
def scenarios(draw: st.DrawFn) -> tuple[list[dict[str, Any]], list[str]]:
    """Draw manifests, and flags with `{kind[name]}` for each name."""
    objects = CLUSTER + [item for item in OPTIONAL if draw(st.booleans())]
    changes = ["--reschedule", "--add-nodes=2={node[zeta]}", "--drain={node[n10]}", "--without-node={node[n9]}"]
    for name in ("web", "my-db", "api"):
        kind = draw(st.sampled_from(list(API_VERSIONS)))
        fields = draw(st.lists(st.sampled_from(list(POD_FIELDS)), max_size=2))
        objects.append(workload(kind, name, draw(st.integers(0, 3)), fields))
        if kind != "CronJob" and draw(st.booleans()):
            objects.append(running(kind, name, draw(st.sampled_from(NODES))))
        if kind not in ("DaemonSet", "CronJob"):
            changes.append(f"--scale={kind}/{{{kind.lower()}[{name}]}}={draw(st.integers(0, 4))}")
    return objects, draw(st.lists(st.sampled_from(changes), max_size=3, unique=True))


def simulate(*arguments: str) -> Any:
    with redirect_stdout(io.TextIOWrapper(io.BytesIO(), "utf-8")) as out, redirect_stderr(io.StringIO()) as errors:
        assert main(["simulate", *arguments]) == 0, errors.getvalue()
    out.seek(0)
    return json.loads(out.read() or "null")


def verdicts(answer: dict[str, Any], nodes: dict[str, str]) -> list[Any]:
    """Return the placements, scores, rejections and findings, with the nodes renamed and no other names."""

    def rename(name: str) -> str:
        stem, new, number = name.partition("-new-")
        return nodes.get(stem, stem) + new + number

    return [
        (
            each["status"],
            rename(each["node"] or ""),
            len(each["victims"]),
            {rename(name): scores for name, scores in each["feasible"].items()},
            {rename(name): rejection["plugin"] for name, rejection in each["infeasible"].items()},
        )
        for each in answer["decisions"]
    ] + sorted((each["kind"], each["pods"]) for each in answer.get("findings", ()))


def differing_snapshots(objects: list[dict[str, Any]], changes: list[str]) -> dict[str, Any]:
    with TemporaryDirectory() as directory:
        source, plain, hidden, table = (
            f"{directory}/{name}" for name in ("a.json", "b.tar.zst", "c.tar.zst", "d.json")
        )
        Path(source).write_text(json.dumps(objects))
        simulate("-f", source, "--snapshot", plain)
        simulate("-f", source, "--snapshot", hidden, "--anonymize", "--pseudonyms", table)
        pseudonyms = json.loads(Path(table).read_text())
        real = {kind: {name: name for name in names} for kind, names in pseudonyms.items()}
        expected, loaded, anonymous = (
            simulate("-f", path, "-o", "json", *(change.format(**names) for change in changes))
            for path, names in ((source, real), (plain, real), (hidden, pseudonyms))
        )
    pairs = {
        "plain": (expected, loaded),
        "anonymized": (verdicts(expected, pseudonyms["node"]), verdicts(anonymous, {})),
    }
    return {name: pair for name, pair in pairs.items() if pair[0] != pair[1]}


@settings(max_examples=12, deadline=None, derandomize=True, phases=[Phase.generate])
@given(scenarios())
def test_snapshots_answer_like_their_source(scenario: tuple[list[dict[str, Any]], list[str]]) -> None:
    assert differing_snapshots(*scenario) == {}


def test_a_lost_annotation_is_detected(monkeypatch: pytest.MonkeyPatch) -> None:
    objects = [*CLUSTER, workload("StatefulSet", "web", 2, [])]
    assert differing_snapshots(objects, []) == {}
    monkeypatch.setattr(trimming, "ANNOTATIONS", trimming.ANNOTATIONS - DEFAULT_CLASS.keys())
    assert list(differing_snapshots(objects, [])) == ["plain", "anonymized"]


@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet", "DaemonSet"])
def test_a_rollout_is_the_same_over_a_snapshot_and_within_one(
    kind: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("old.json").write_text(json.dumps([*CLUSTER, workload(kind, "web", 1, []), running(kind, "web", "zeta")]))
    Path("new.json").write_text(json.dumps(workload(kind, "web", 1, ["initContainers"])))
    simulate("-f=old.json", "--snapshot=old.tar.zst")
    simulate("-f=old.json", "-f=new.json", "--snapshot=both.tar.zst", "--anonymize", "--pseudonyms=names.json")
    expected = simulate("-f=old.json", "-f=new.json", "-o=json")
    assert expected["decisions"] != simulate("-f=old.json", "-o=json")["decisions"]
    assert simulate("-f=old.tar.zst", "-f=new.json", "-o=json") == expected
    nodes = json.loads(Path("names.json").read_text())["node"]
    assert verdicts(simulate("-f=both.tar.zst", "-o=json"), {}) == verdicts(expected, nodes)
